"""The one transaction of the check. Its effect depends only on its name and on the rows, so it can be replayed."""
import random
import sqlite3
import zlib
from typing import Any, NamedTuple, Optional

ACCOUNTS = 8
QUEUE = 20
BULK_ROWS = 200
SCHEMA = f"""
CREATE TABLE ledger(id INTEGER PRIMARY KEY AUTOINCREMENT, uid TEXT NOT NULL UNIQUE);
CREATE TABLE account(id INTEGER PRIMARY KEY, balance INTEGER NOT NULL CHECK(balance >= 0), uid TEXT NOT NULL);
CREATE TABLE ticket(id INTEGER PRIMARY KEY, number INTEGER NOT NULL UNIQUE, uid TEXT NOT NULL);
CREATE TABLE bulk(id INTEGER PRIMARY KEY, uid TEXT NOT NULL, pad BLOB);
CREATE INDEX bulk_uid ON bulk(uid);
INSERT INTO account VALUES {", ".join(f"({number}, 100, '')" for number in range(ACCOUNTS))};
"""
TABLES = ("ledger", "account", "ticket", "bulk")
Contents = dict[str, list[tuple[Any, ...]]]


class State(NamedTuple):
    """What a read transaction saw: the newest transaction, empty at first, and a checksum of the rows."""

    head: str
    digest: int


def read_state(db: sqlite3.Connection) -> State:
    """Call inside a transaction. Of the ledger it covers the newest rows."""
    rows = [db.execute(query).fetchall() for query in (
        "SELECT * FROM ledger ORDER BY id DESC LIMIT 16", "SELECT * FROM account ORDER BY id",
        "SELECT * FROM ticket ORDER BY id", "SELECT uid, count(*) FROM bulk GROUP BY uid")]
    return State(rows[0][0][1] if rows[0] else "", zlib.crc32(repr(rows).encode()))


def write(db: sqlite3.Connection, uid: str, key: Optional[int] = None) -> None:
    """Appends to the ledger, moves money, draws the largest number plus one, and claims the oldest ticket.

    One transaction in a hundred also replaces rows that fill several chunks. SQLite chooses the key unless it is given.
    """
    chance = random.Random(uid)
    db.execute("INSERT INTO ledger VALUES(?, ?)", (key, uid))
    source, target = chance.sample(range(ACCOUNTS), 2)
    balances = dict(db.execute("SELECT id, balance FROM account"))
    amount = chance.randint(0, balances[source])
    db.executemany("UPDATE account SET balance=?, uid=? WHERE id=?",
                   [(balances[source] - amount, uid, source), (balances[target] + amount, uid, target)])
    (number,) = db.execute("SELECT ifnull(max(number), 0) + 1 FROM ticket").fetchone()
    db.execute("INSERT INTO ticket(number, uid) VALUES(?, ?)", (number, uid))
    db.execute("DELETE FROM ticket WHERE number <= ?", (number - QUEUE,))
    if chance.random() < 0.01:
        db.execute("DELETE FROM bulk")
        db.executemany("INSERT INTO bulk(uid, pad) VALUES(?, ?)",
                       [(uid, chance.randbytes(2000)) for _ in range(BULK_ROWS)])


def contents(db: sqlite3.Connection) -> Contents:
    """All rows, in the order of their keys."""
    return {table: db.execute(f"SELECT * FROM {table} ORDER BY id").fetchall() for table in TABLES}


def plain_database() -> sqlite3.Connection:
    """The first state, in a database that Marmot has never seen."""
    db = sqlite3.connect(":memory:", isolation_level=None)
    db.executescript(SCHEMA)
    return db
