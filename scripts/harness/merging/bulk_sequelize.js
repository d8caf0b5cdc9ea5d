// Items, then their notes, with bulkCreate. Arguments: the file, a prefix for names, and how many items.
const { setTimeout: sleep } = require("node:timers/promises");
const { DataTypes, Sequelize } = require("sequelize");

const MOST_ROWS = 1000;
const ROWS_PER_SECOND = 1000; // so that the load lasts through many faults
const [storage, prefix, count] = process.argv.slice(2);
const sequelize = new Sequelize({
  dialect: "sqlite",
  storage,
  logging: false,
  define: { freezeTableName: true, timestamps: false },
});
const Item = sequelize.define("item", { name: DataTypes.TEXT });
const Note = sequelize.define("note", { name: DataTypes.TEXT, item_id: DataTypes.INTEGER });

// Sequelize counts the keys back from the last one.
async function create(table, rows) {
  const created = await table.bulkCreate(rows);
  console.log(JSON.stringify(created.map((row) => [table.name, row.name, row.id])));
  await sleep((1000 * rows.length) / ROWS_PER_SECOND);
  return created;
}

async function run() {
  await sequelize.query("PRAGMA busy_timeout=120000");
  let earlier = [];
  for (let done = 0, batch = 0; earlier.length > 0 || done < Number(count); batch++) {
    const size = [1, MOST_ROWS, 1 + ((batch * 7919) % MOST_ROWS)][batch % 3];
    const length = Math.min(size, Number(count) - done);
    const items = await create(Item, Array.from({ length }, (_, i) => ({ name: `${prefix}.${done + i}` })));
    await create(Note, earlier.map((row) => ({ name: row.name, item_id: row.id })));
    earlier = items;
    done += length;
  }
}

run();
