"""A second application on each node, which writes as ORMs do and lets SQLite choose keys. Its argument is JSON."""
import contextlib
import json
import os
import random
import sqlite3
import sys
import time

from .history import Anomaly
from .journal import Journal

TRIGGERS = """
CREATE TRIGGER post_new AFTER INSERT ON post BEGIN INSERT INTO words(rowid, uid) VALUES(new.id, new.uid); END;
CREATE TRIGGER post_gone AFTER DELETE ON post BEGIN DELETE FROM words WHERE rowid = old.id; END;
"""
COLUMNS = "id INTEGER PRIMARY KEY AUTOINCREMENT, uid TEXT NOT NULL, picture BLOB"
SCHEMA = f"CREATE TABLE post({COLUMNS}); CREATE VIRTUAL TABLE words USING fts5(uid); {TRIGGERS}"
WAYS = {"autocommit": [], "deferred": ["BEGIN", "SELECT max(id) FROM post"], "large row": ["BEGIN IMMEDIATE"],
        "savepoint": ["BEGIN", "SAVEPOINT s", "INSERT INTO post(uid) VALUES('undone')", "ROLLBACK TO s"]}


@contextlib.contextmanager
def bearing(db, full, busy=False):
    """Undoes what fails for a good reason. full: a file that is there while the disk is full; busy: deferred."""
    excused = os.path.exists(full)
    try:
        yield
    except sqlite3.OperationalError as e:
        if not ((busy and "locked" in str(e)) or ("disk" in str(e) and (excused or os.path.exists(full)))):
            raise
        db.rollback()


def migration(db, chance):
    """Statements that change the table, whatever was done to it before."""
    more = [name for (name,) in db.execute("SELECT name FROM pragma_table_info('post') WHERE cid > 2")]
    new = f"c{chance.randrange(10**6)}"
    return chance.choice([
        f"ALTER TABLE post ADD COLUMN {new} DEFAULT 7", "DROP INDEX IF EXISTS by_uid; CREATE INDEX by_uid ON post(uid)",
        f"CREATE TABLE new__post({COLUMNS}, {new}); INSERT INTO new__post SELECT id, uid, picture, NULL FROM post;"
        " DELETE FROM sqlite_sequence WHERE name='new__post'; UPDATE sqlite_sequence SET name='new__post';"
        f" DROP TABLE post; ALTER TABLE new__post RENAME TO post; {TRIGGERS}",
        *(f"ALTER TABLE post {what}" for old in more[:1] for what in (f"RENAME {old} TO {new}", f"DROP {old}"))])


def judge(node, lines):
    """Every post is there under the key that its writer was told, and can be searched for."""
    with contextlib.closing(node.connect()) as db:
        posts = set(db.execute("SELECT id, uid FROM post"))
        wrong = {"key": {(line["id"], line["uid"]) for line in lines} - posts,
                 "invented": {post for post in posts if post[1] == "undone"},
                 "search index": posts ^ set(db.execute("SELECT rowid, uid FROM words('by')"))}
    return [Anomaly(kind, f"{node.name}: {len(found)} posts: {sorted(found)[:5]}")
            for kind, found in wrong.items() if found]


def main(task):
    """One post after the other; only the newest has its picture."""
    db = sqlite3.connect(task["db"], timeout=120, isolation_level=None)
    db.execute(f"PRAGMA synchronous={task['synchronous']}")
    out, chance, number = Journal(task["journal"]), random.Random(task["name"]), 0
    while not os.path.exists(task["stop"]):
        number += 1
        (way,) = chance.choices(list(WAYS), (40, 40, 1, 20))
        uid, picture = f"{number} by {task['name']}", chance.randbytes(1_500_000) if way == "large row" else None
        with bearing(db, task["db"] + "-is-full", "BEGIN" in WAYS[way]):
            for statement in WAYS[way]:
                db.execute(statement).fetchall()
            key = db.execute("INSERT INTO post(uid, picture) VALUES(?, ?)", (uid, picture)).lastrowid
            if picture:
                db.execute("UPDATE post SET picture=NULL WHERE picture NOT NULL AND id <> ?", (key,))
            db.commit()
            out.add(id=key, uid=uid, way=way)
        time.sleep(chance.expovariate(task["rate"]))


if __name__ == "__main__":
    main(json.loads(sys.argv[1]))
