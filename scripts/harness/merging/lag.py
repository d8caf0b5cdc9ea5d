"""A conflict ends the same way, however many rows were written while its node lagged."""
import sqlite3
import time
from typing import Any, Callable

from .trial import Outcome, Trial, application, values

ROWS = 3_000_000
WINDOW = 100_000  # row writes that a node remembers in any case
SMALL = 100
BATCH = 10_000  # rows in a transaction
EVENTS_PER_NOTE = 100  # the notes are in a table of the conflicts
SCHEMA = """
CREATE TABLE account(email TEXT UNIQUE, name TEXT PRIMARY KEY NOT NULL, lag INT);
CREATE TABLE page(slug TEXT PRIMARY KEY NOT NULL, body TEXT, lag INT);
CREATE TABLE note(id INTEGER PRIMARY KEY, owner TEXT NOT NULL REFERENCES account(email), lag INT);
CREATE TABLE event(id INTEGER PRIMARY KEY);
INSERT INTO account VALUES('filler', 'filler', NULL);
"""
# In these statements, # stands for the number of the lag.
BEFORE = """
INSERT INTO account VALUES('gone #', 'gone #', #), ('used #', 'used #', #);
INSERT INTO page VALUES('a #', 'of a', #), ('b #', 'of b', #), ('c #', 'of c', #), ('d #', 'of d', #);
"""
HEALTHY = ("DELETE FROM account WHERE lag=#", "UPDATE page SET slug='home #' WHERE slug='a #'",
           "DELETE FROM page WHERE slug IN ('c #', 'd #')", "INSERT INTO page VALUES('c #', 'another c', #)")
UNCOMMITTED = """
BEGIN IMMEDIATE;
UPDATE account SET email='new #' WHERE name='gone #';
INSERT INTO note VALUES(-#, 'used #', #);
UPDATE page SET body='edited' WHERE slug='c #';
"""
STOPPED = "UPDATE page SET slug='home #' WHERE slug='b #'; UPDATE page SET body='edited' WHERE slug='d #'"
ROWS_AFTER = ("SELECT name FROM account WHERE lag=#", "SELECT slug||': '||body FROM page WHERE lag=#",
              "SELECT 'note of '||owner FROM note WHERE id=-#")
EXPECTED = ["b #: of b", "c #: another c", "home #: of a", "note of used #", "used #"]

Filler = Callable[[sqlite3.Connection, int], None]


def _append(db: sqlite3.Connection, rows: int) -> None:
    for first in range(0, rows, BATCH):
        db.execute("WITH s(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM s LIMIT ?) INSERT INTO event SELECT -?-i FROM s",
                   (min(BATCH, rows - first), first))
        time.sleep(0.2)


def _insert(db: sqlite3.Connection, rows: int) -> None:
    db.executescript(f"""
        BEGIN IMMEDIATE;
        WITH s(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM s LIMIT {rows}) INSERT INTO event SELECT i FROM s;
        INSERT INTO note SELECT id, 'filler', NULL FROM event WHERE id%{EVENTS_PER_NOTE}=0;
        COMMIT""")


def _delete(db: sqlite3.Connection, rows: int) -> None:
    """The mirror's history has each of these rows."""
    for first in range(0, rows, BATCH):
        for table in ("event", "note"):
            db.execute(f"DELETE FROM {table} WHERE id>?1 AND id<=?1+?2", (first, BATCH))
        time.sleep(0.05)


def _results(trial: Trial, number: str) -> list[str]:
    """The rows and the conflict entries of one lag, without its number."""
    rows = sorted(row[0] for query in ROWS_AFTER for row in trial.read(query.replace("#", number)))
    entries: list[dict[str, Any]] = trial.lost("account") + trial.lost("page") + trial.lost("note")
    keys = {(it["reason"], it["table"], values(it)[it["key"][0]["column"]], it.get("losingOrigin", 0))
            for it in entries}
    lost = sorted(f"{reason} {table} {key} of node {node}" for reason, table, key, node in keys if number in key)
    return [text.replace(number, "#") for text in rows + lost]


def _lag(trial: Trial, number: str, filler: Filler, rows: int) -> str:
    """Node 2 lags behind an open transaction, and node 3 is stopped. Returns what the lag took."""
    healthy, blocked, away = trial.nodes
    with application(healthy) as first, application(blocked) as second, application(away) as third:
        first.executescript(BEFORE.replace("#", number))
        trial.settle()
        away.stop()
        third.executescript(STOPPED.replace("#", number))
        second.executescript(UNCOMMITTED.replace("#", number))
        for statement in HEALTHY:
            first.execute(statement.replace("#", number))
            trial.await_sent(healthy)
        begun = time.monotonic()
        filler(first, rows)
        trial.await_sent(healthy)
        first.execute("UPDATE account SET lag=? WHERE name='filler'", (-int(number),))  # ends the bulk's position
        trial.await_sent(healthy)
        written = time.monotonic()
        second.execute("COMMIT")
    away.start()
    trial.await_applied(f"a lag of {rows:,} rows")
    return (f"{written - begun:.0f} s, then {time.monotonic() - written:.0f} s to catch up, at most"
            f" {max(node.memory('VmHWM') for node in trial.nodes):.0f} MiB")


def lag(trial: Trial) -> Outcome:
    """The filler is one transaction of inserts, and then deletes in many. A short run only inserts, in many."""
    trial.begin(SCHEMA)
    most = trial.options.rows
    lags: list[tuple[Filler, int]] = [(_delete, SMALL)]
    if most // 10 > WINDOW:
        lags += [(filler, rows) for rows in (most // 10, most) for filler in (_insert, _delete)]
    else:
        lags.append((_append, most))
    problems, small = [], []
    for number, (filler, rows) in enumerate(lags, 1001):
        name = f"{rows:,} {'deletes' if filler is _delete else 'inserts'}"
        took = _lag(trial, str(number), filler, rows)
        results = _results(trial, str(number))
        if rows == SMALL:
            small = results
            if small[:len(EXPECTED)] != EXPECTED or len(small) == len(EXPECTED):
                problems.append(f"a small lag ends with {small}")
        else:
            print(f"  {name}: {took}", flush=True)
            if results != small:
                problems.append(f"a lag of {name} ends with {results}, but a small one with {small}")
    return trial.outcome(f"a small lag ends with {len(small)} rows and entries", problems)
