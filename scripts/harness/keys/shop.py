"""Orders with lines and tags. Every row has a unique name, by which it is found whatever its key is."""
import contextlib
import itertools
import sqlite3
import threading
from concurrent.futures import ThreadPoolExecutor
from typing import Callable, Iterator

from ..failover.judge import Write
from ..node import Node

ORDERS = "id INTEGER PRIMARY KEY, name TEXT, customer TEXT"
LINES = "id INTEGER NOT NULL, name TEXT, order_id INTEGER REFERENCES orders(id), PRIMARY KEY (id)"
SCHEMA = f"""CREATE TABLE orders({ORDERS}); CREATE TABLE lines({LINES});
CREATE TABLE tags(id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT);
CREATE TABLE tagged(order_id INTEGER REFERENCES orders, tag_id INTEGER REFERENCES tags, name TEXT,
                    PRIMARY KEY(order_id, tag_id));"""
ORDER_ROWS = """SELECT name, id, customer FROM orders UNION ALL
SELECT lines.name, lines.id, orders.name FROM lines LEFT JOIN orders ON orders.id = order_id"""
ROWS = f"""{ORDER_ROWS} UNION ALL SELECT name, id, name FROM tags UNION ALL
SELECT tagged.name, 'a link', orders.name || ' and ' || tags.name
FROM tagged LEFT JOIN orders ON orders.id = order_id LEFT JOIN tags ON tags.id = tag_id"""
LINES_PER_ORDER = 2
BULK = 4_000  # rows of one statement, more than a block has
PAUSE = 0.01  # seconds between two writes in the background


class Clerk:
    """Writes to the file of one node, from one thread at a time."""

    def __init__(self, node: Node) -> None:
        self.db = sqlite3.connect(node.db, timeout=60, isolation_level=None, check_same_thread=False)
        self.db.execute("PRAGMA synchronous=NORMAL")
        self.customer = f"customer{node.number}"
        self.names = (f"{node.number}.{count}" for count in itertools.count())
        self.acknowledged: list[Write] = []

    def order(self) -> None:
        """An order and its lines, one statement for each row."""
        name = f"order{next(self.names)}"
        key = self.db.execute("INSERT INTO orders(name, customer) VALUES(?, ?)", (name, self.customer)).lastrowid
        self.acknowledged.append(Write(name, str(key), self.customer))
        for _ in range(LINES_PER_ORDER):
            line = f"line{next(self.names)}"
            cursor = self.db.execute("INSERT INTO lines(name, order_id) VALUES(?, ?)", (line, key))
            self.acknowledged.append(Write(line, str(cursor.lastrowid), name))

    def atomic_order(self) -> None:
        """The same in one transaction."""
        with self.db:
            self.db.execute("BEGIN IMMEDIATE")
            self.order()

    def bulk_order(self) -> None:
        """Orders, lines, tags and their links in one transaction, one statement for each table."""
        with self.db:
            self.db.execute("BEGIN IMMEDIATE")
            orders = self._insert("orders(name, customer)", [(f"order{next(self.names)}", self.customer)
                                                             for _ in range(BULK)])
            tags = self._insert("tags(name)", [(f"tag{next(self.names)}",) for _ in range(BULK)])
            lines = self._insert("lines(name, order_id)", [(f"line of {name}", key) for name, key in orders.items()])
            links = {f"link{next(self.names)}": pair for pair in zip(orders, reversed(tags))}
            self._insert("tagged(name, order_id, tag_id)",
                         [(name, orders[order], tags[tag]) for name, (order, tag) in links.items()])
        self.acknowledged += [Write(name, str(key), self.customer) for name, key in orders.items()]
        self.acknowledged += [Write(name, str(key), name) for name, key in tags.items()]
        self.acknowledged += [Write(name, str(key), name.removeprefix("line of ")) for name, key in lines.items()]
        self.acknowledged += [Write(name, "a link", " and ".join(pair)) for name, pair in links.items()]

    def _insert(self, target: str, rows: list[tuple[object, ...]]) -> dict[str, int]:
        values = ", ".join(f"({', '.join('?' * len(row))})" for row in rows)
        return dict(self.db.execute(f"INSERT INTO {target} VALUES {values} RETURNING name, rowid",
                                    [value for row in rows for value in row]).fetchall())


class Shop:
    """A context with a clerk on each node. Their connections stay open, as an application's do."""

    def __init__(self, nodes: list[Node]) -> None:
        self.clerks = [Clerk(node) for node in nodes]

    def __enter__(self) -> "Shop":
        return self

    def __exit__(self, *_: object) -> None:
        for clerk in self.clerks:
            clerk.db.close()

    def acknowledged(self) -> list[Write]:
        """So far."""
        return [write for clerk in self.clerks for write in clerk.acknowledged]

    def repeat(self, write: Callable[[Clerk], None], count: int, clerks: int | None = None) -> None:
        """All clerks, or the first ones, write at the same time without a pause."""
        def work(clerk: Clerk) -> None:
            for _ in range(count):
                write(clerk)

        with ThreadPoolExecutor(len(self.clerks)) as pool:
            list(pool.map(work, self.clerks[:clerks]))

    @contextlib.contextmanager
    def writing(self, write: Callable[[Clerk], None], clerks: int | None = None) -> Iterator[None]:
        """A context in which they write in the background."""
        stop = threading.Event()

        def work(clerk: Clerk) -> None:
            while not stop.wait(PAUSE):
                write(clerk)

        with ThreadPoolExecutor(len(self.clerks)) as pool:
            results = pool.map(work, self.clerks[:clerks])
            try:
                yield
            finally:
                stop.set()
            list(results)
