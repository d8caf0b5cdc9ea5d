"""scripts/check keys: three nodes with default options insert into tables whose keys SQLite chooses.

main          options and the table of results
trial         one cluster, and the comparison of its files with what was acknowledged
judge         what may and may not happen to an acknowledged row
applications  JupyterHub, Datasette and a Sequelize service (shop.js)
shop          orders, lines and tags, written in SQL
outages       inserts while Marmot is stopped, killed or waiting for its first start
collisions    inserts that can collide: around a rebuild, and beyond a block
growth        how many keys a row uses up
seeds         a migration's first rows, and start values
"""
