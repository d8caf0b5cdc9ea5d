// An order service: POST /CUSTOMER/NAME creates an order with two lines and answers with their keys.
const http = require("node:http");
const { DataTypes, Sequelize, Transaction } = require("sequelize");

const sequelize = new Sequelize({
  dialect: "sqlite",
  storage: process.env.DATABASE,
  logging: false,
  transactionType: Transaction.TYPES.IMMEDIATE,
  define: { underscored: true },
});
const Order = sequelize.define("order", { name: DataTypes.STRING, customer: DataTypes.STRING });
const Line = sequelize.define("line", { name: DataTypes.STRING });
Order.hasMany(Line);

const server = http.createServer(async (request, response) => {
  const [, customer, name] = request.url.split("/");
  const lines = [{ name: `first of ${name}` }, { name: `second of ${name}` }];
  try {
    const order = await sequelize.transaction((transaction) =>
      Order.create({ name, customer, lines }, { include: Line, transaction }));
    response.writeHead(201).end(JSON.stringify(order));
  } catch (error) {
    response.writeHead(500).end(String(error));
  }
});

sequelize.sync().then(() => server.listen(Number(process.argv[2]), "127.0.0.1"));
