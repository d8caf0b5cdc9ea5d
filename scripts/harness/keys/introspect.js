// Prints what Sequelize, Knex and TypeORM read from a file. Arguments: the file and the tables.
const fs = require("node:fs");
const { Sequelize } = require("sequelize");
const { DataSource } = require("typeorm");
const knex = require("knex");

const [file, ...tables] = process.argv.slice(2);

async function run() {
  const sequelize = new Sequelize({ dialect: "sqlite", storage: file, logging: false });
  const builder = knex({ client: "sqlite3", connection: { filename: file }, useNullAsDefault: true });
  const source = await new DataSource({ type: "sqljs", database: fs.readFileSync(file) }).initialize();
  const readers = {
    sequelize: (table) => sequelize.getQueryInterface().describeTable(table),
    knex: (table) => builder(table).columnInfo(),
    // Knex parses the table's text to write that of its copy, which keeps what Marmot has added.
    "knex alters": async (table) => {
      const { sql } = await builder.schema.alterTable(table, (it) => it.text("v").alter()).generateDdlCommands();
      return sql[0].replace(/_knex_temp_alter\d+/, "copy")
        .replace(/\(([^(]+) CoLlAtE '.*?'\)/, "$1").replace(/ AUTOINCREMENT|["`]/gi, "");
    },
    typeorm: async (table) => {
      const { columns, uniques, checks, foreignKeys } = await source.createQueryRunner().getTable(table);
      return [columns.map(({ name, type, isPrimary, isNullable }) => [name, type, isPrimary, isNullable]),
        uniques, checks, foreignKeys];
    },
    "typeorm generates": async (table) =>
      (await source.createQueryRunner().getTable(table)).columns.filter((it) => it.isGenerated).map((it) => it.name),
  };
  const read = {};
  for (const [name, reader] of Object.entries(readers)) {
    for (const table of tables) {
      read[`${name} ${table}`] = await reader(table).catch((error) => `error: ${error.message}`);
    }
  }
  console.log(JSON.stringify(read));
  await Promise.all([sequelize.close(), builder.destroy(), source.destroy()]);
}

run();
