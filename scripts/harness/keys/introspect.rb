# Prints what Active Record reads from a file. Arguments: the file and the tables.
require "active_record"
require "json"

ActiveRecord::Base.establish_connection(adapter: "sqlite3", database: ARGV[0])
reader = ActiveRecord::Base.connection
ActiveRecord::SchemaDumper.ignore_tables = [/^__marmot_/]
dump = ActiveRecord::SchemaDumper.dump(reader, StringIO.new).string
puts JSON.generate(ARGV.drop(1).to_h { |table| ["rails #{table}", reader.primary_key(table)] }.merge("rails dump" => dump))
