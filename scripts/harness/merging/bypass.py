"""The scenarios bypass and search: writes that no trigger of Marmot sees. A plain file is the oracle."""
import contextlib
import json
import random
import sqlite3
from collections.abc import Callable
from pathlib import Path

from ..network import CabledNode
from ..node import wait
from .trial import BULK_LIMIT, Outcome, Trial, application

ROWS = 40
SIZE = 20_000
LIMIT = 120  # seconds
SCHEMA = f"""CREATE TABLE uploads(id INTEGER PRIMARY KEY, name TEXT, content BLOB);
WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM s WHERE i<{ROWS})
INSERT INTO uploads SELECT i, 'file ' || i, zeroblob({SIZE}) FROM s"""
ALL = "SELECT * FROM uploads ORDER BY id"

type Way = Callable[[sqlite3.Connection, int], None]


def _blob(db: sqlite3.Connection, row: int) -> None:
    with db.blobopen("uploads", "content", row) as blob:
        blob.write(random.Random(row).randbytes(SIZE))


def _upload(db: sqlite3.Connection, row: int) -> None:
    """The row is on its way while it is filled."""
    db.execute("INSERT INTO uploads VALUES(?, 'new', zeroblob(?))", (ROWS + row, SIZE))
    _blob(db, ROWS + row)


def _failing(trigger: str) -> Way:
    def write(db: sqlite3.Connection, row: int) -> None:
        db.execute("BEGIN IMMEDIATE")
        db.execute(f"CREATE {trigger} stop AFTER UPDATE ON main.uploads BEGIN SELECT RAISE(FAIL, 'stop'); END")
        with contextlib.suppress(sqlite3.IntegrityError):
            db.execute("UPDATE uploads SET name='failed' WHERE id=?", (row,))
        db.execute("DROP TRIGGER stop")
        db.execute("COMMIT")
    return write


def _ignored(db: sqlite3.Connection, row: int) -> None:
    db.set_authorizer(lambda action, _table, _column, _database, trigger: sqlite3.SQLITE_IGNORE
                      if trigger and action == sqlite3.SQLITE_INSERT else sqlite3.SQLITE_OK)
    db.execute("UPDATE uploads SET name='ignored' WHERE id=?", (row,))
    db.set_authorizer(None)


def _without_triggers(sql: str) -> Way:
    def write(db: sqlite3.Connection, row: int) -> None:
        db.setconfig(sqlite3.SQLITE_DBCONFIG_ENABLE_TRIGGER, False)
        db.execute(sql, (row,))
        db.setconfig(sqlite3.SQLITE_DBCONFIG_ENABLE_TRIGGER, True)
    return write


WAYS: dict[str, Way] = {
    "a blob write": _blob, "an upload": _upload, "SQLITE_IGNORE": _ignored,
    "RAISE(FAIL) in a TEMP trigger": _failing("TEMP TRIGGER"), "RAISE(FAIL) in a new trigger": _failing("TRIGGER"),
    "an update without triggers": _without_triggers("UPDATE uploads SET name='off' WHERE id=?"),
    "an insert without triggers": _without_triggers(f"INSERT INTO uploads VALUES(? + {ROWS}, 'off', x'00')"),
    "a delete without triggers": _without_triggers("DELETE FROM uploads WHERE id=?")}


def _await_rows(trial: Trial, plain: sqlite3.Connection, what: str) -> None:
    def has_rows(node: CabledNode) -> bool:
        with application(node) as db:
            return db.execute(ALL).fetchall() == plain.execute(ALL).fetchall()
    wait(lambda: all(map(has_rows, trial.nodes)), f"{what} on all nodes", LIMIT)


def _plant(trial: Trial, plain: sqlite3.Connection, writers: list[CabledNode], rows: list[int],
           chance: random.Random) -> None:
    """A write must survive whichever comes first: a repair, a barrier, or the search in the background."""
    for name, way in WAYS.items():
        row = rows.pop()
        way(plain, row)
        with application(chance.choice(writers)) as db:
            way(db, row)
        if command := chance.choice([("verify", "--repair"), ("barrier",), ()]):
            chance.choice(trial.nodes).tell(*command)
        _await_rows(trial, plain, name)


def _race(trial: Trial, plain: sqlite3.Connection, row: int) -> None:
    """Another node renames the row before its content is found."""
    with application(trial.nodes[0]) as first, application(trial.nodes[1]) as second:
        for filling, renaming in ((plain, plain), (first, second)):
            _blob(filling, row)
            renaming.execute("UPDATE uploads SET name='renamed' WHERE id=?", (row,))
    _await_rows(trial, plain, "a blob write and a rename")


def _crash(trial: Trial, plain: sqlite3.Connection, node: CabledNode) -> list[str]:
    """The node's directory names another boot, and its file has lost pages."""
    trial.faults["kill"] += 1
    node.kill()
    next(Path(node.db).parent.rglob("boot")).write_text("another boot")
    with application(node) as db:
        _without_triggers("UPDATE uploads SET name='stale' WHERE id>?")(db, 0)
        _without_triggers("DELETE FROM uploads WHERE id%4=?")(db, 0)
    node.start()
    trial.await_ready(node)
    _await_rows(trial, plain, "the rows from before the crash")
    logged = [entry for entry in node.conflicts() if entry["reason"] == "ROLLED_BACK"]
    stale = plain.execute("SELECT count(*) FROM uploads WHERE id%4<>0").fetchone()[0]
    return [] if len(logged) == stale else [f"{len(logged)} of the file's {stale} rows are logged"]


def bypass(trial: Trial) -> Outcome:
    """First all nodes write, and then a primary."""
    chance = random.Random(trial.options.seed)
    rows = chance.sample(range(1, ROWS + 1), ROWS)
    trial.begin(SCHEMA)
    with contextlib.closing(sqlite3.connect(":memory:", autocommit=True)) as plain:
        plain.executescript(SCHEMA)
        _race(trial, plain, rows.pop())
        _plant(trial, plain, trial.nodes, rows, chance)
        problems = _crash(trial, plain, chance.choice(trial.nodes))
        trial.nodes[0].tell("writers", "primary")
        trial.nodes[0].tell("primary", "move", "1")
        trial.settle()
        _plant(trial, plain, trial.nodes[:1], rows, chance)
    return trial.outcome(f"seed {trial.options.seed}", problems, bypassed=True)


def search(trial: Trial) -> Outcome:
    """How long one node compares a large file with its mirror, as it does after each start."""
    trial.begin(f"""CREATE TABLE notes(id INTEGER PRIMARY KEY, author INT, title TEXT, body BLOB);
    WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM s WHERE i<{trial.options.rows})
    INSERT INTO notes SELECT i, i % 1000, 'note ' || i, CAST(printf('%0640d', i) AS BLOB) FROM s""")

    def age(node: CabledNode) -> int:
        return int(json.loads(node.ask("/api/v1/status", 30)).get("comparisonAgeMillis", 0))
    wait(lambda: all(map(age, trial.nodes)), "the first comparisons", BULK_LIMIT)
    node = trial.nodes[0]
    node.kill()
    node.start()
    trial.await_ready(node)
    wait(lambda: age(node), "the comparison", BULK_LIMIT, 0.05)
    return Outcome(f"{Path(node.db).stat().st_size / 1e9:.1f} GB in {age(node) / 1000:.1f} s", [])
