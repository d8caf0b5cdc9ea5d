"""A load that is hard on a feed: conflicts, unique values that change hands, odd values, schema changes."""
import contextlib
import random
import sqlite3

from ..guarantees import rows

SCHEMA = """
CREATE TABLE IF NOT EXISTS ledger(node INTEGER, n INTEGER, amount INTEGER, PRIMARY KEY(node, n)) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS item(id INTEGER PRIMARY KEY, code INTEGER UNIQUE, odd);
CREATE TABLE IF NOT EXISTS note(body);
"""
ODD = ["9223372036854775807", "-9007199254740993", "9e999", "-9e999", "-0.0", "1.0", "0.1", "x''", "x'00ff'", "''",
       "CAST(x'c328' AS TEXT)", "'a' || char(0, 10, 128512)", "NULL", "randomblob(20000)", "'{}'"]
MIGRATIONS = ["ALTER TABLE item ADD COLUMN price REAL NOT NULL DEFAULT 1.5", "CREATE INDEX by_price ON item(price)",
              "CREATE TABLE later(id INTEGER PRIMARY KEY, v); INSERT INTO later VALUES(1, 'one'), (2, 'two')",
              "ALTER TABLE item RENAME COLUMN price TO cost", "ALTER TABLE later RENAME TO latest",
              "ALTER TABLE note ADD COLUMN seen", "ALTER TABLE latest DROP COLUMN v"]


def write(path, node, stop):
    """An application; returns how many transactions it has committed."""
    db, count = sqlite3.connect(path, timeout=60, isolation_level=None), 0
    while not stop.wait(0.03):
        db.execute("BEGIN IMMEDIATE")
        for amount in (count, -count):
            db.execute("INSERT INTO ledger SELECT ?1, ifnull(max(n), 0) + 1, ?2 FROM ledger WHERE node=?1",
                       (node, amount))
        for _ in range(3):
            db.execute(f"REPLACE INTO item(id, code, odd) VALUES(?, ?, {random.choice(ODD)})",
                       (random.randrange(30), random.randrange(30)))
        db.execute(f"INSERT INTO note(body) VALUES({random.choice(ODD)})")
        db.execute("DELETE FROM note WHERE length(body) > 1000 AND random() % 3 = 0")
        db.execute("COMMIT")
        count += 1
    return count


def contents(path):
    """All rows of a file, so that they are equal only with the same storage classes and bits."""
    return {table: sorted(map(repr, found)) for table, found in rows.read_contents(path).items()}


def balance(path):
    """0, unless a transaction is torn."""
    with contextlib.closing(sqlite3.connect(path, timeout=60)) as db:
        there = db.execute("SELECT 1 FROM sqlite_schema WHERE name='ledger'").fetchone()
        return db.execute("SELECT total(amount) FROM ledger").fetchone()[0] if there else 0


def expect_equal(what, path, wanted):
    """An error unless a file has these contents."""
    found = contents(path)
    if found != wanted:
        raise RuntimeError(f"{what}: {path} differs in {[t for t in found | wanted if found.get(t) != wanted.get(t)]}")
    print(f"  {what}: {sum(map(len, found.values()))} rows in {len(found)} tables are equal", flush=True)
