"""A consumer of the feed that enforces the application's constraints in PostgreSQL, at the end of each transaction."""
import contextlib
import importlib
import json
import re
import sqlite3
import urllib.error
import urllib.request
from collections import Counter
from typing import Any, Iterator, Sequence

from .. import pins
from ..checks import packages
from ..measuring.postgres import Session
from ..node import Node, wait
from .follower import quote

DEFERRED = "DEFERRABLE INITIALLY DEFERRED"
LIMIT = 90  # seconds
SILENCE = 0.3  # seconds after which a subscription counts as drained


def install() -> None:
    """PostgreSQL and its driver; call while there is a network."""
    packages.install([packages.Debian("postgresql", "ls /usr/lib/postgresql/*/bin/initdb"), packages.Pip(pins.PSYCOPG)])


def listed(names: Sequence[str]) -> str:
    """Names in SQL."""
    return ",".join(map(quote, names))


def declaration(db: sqlite3.Connection, table: str) -> dict[str, str]:
    """The stored columns with their types in PostgreSQL."""
    info = db.execute("SELECT name, type, [notnull], pk FROM pragma_table_info(?)", (table,)).fetchall()
    columns = {name: ("BIGINT" if "INT" in kind else "TEXT") + " NOT NULL" * needed for name, kind, needed, _ in info}
    return columns if any(key for *_, key in info) else {"rowid": "BIGINT"} | columns


def constraints(db: sqlite3.Connection, table: str) -> Iterator[str]:
    """All but its foreign keys. The condition of a partial index must be an integer column."""
    def column(sql: str, name: str) -> list[str]:
        return [value for value, in db.execute(sql, (name,))]

    text = "SELECT sql FROM sqlite_schema WHERE name=?"
    key = column("SELECT name FROM pragma_table_info(?) WHERE pk ORDER BY pk", table)
    yield f"PRIMARY KEY({listed(key or ['rowid'])})"
    yield from re.findall(r"CHECK\([^()]*\)", column(text, table)[0])
    for index in column("SELECT name FROM pragma_index_list(?) WHERE [unique] AND origin<>'pk'", table):
        equal = ",".join(f"{quote(name)} WITH =" for name in column("SELECT name FROM pragma_index_info(?)", index))
        condition = (column(text, index)[0] or "").partition(" WHERE ")[2] or "1"
        yield f"EXCLUDE({equal}) WHERE({condition}<>0) {DEFERRED}"


def as_text(row: Sequence[Any]) -> tuple[str | None, ...]:
    """A column without a type in SQLite has text in PostgreSQL."""
    return tuple(None if value is None else str(value) for value in row)


class StrictConsumer:
    """Keeps the tables and columns that the nodes have at its start."""

    def __init__(self, address: str, nodes: Sequence[Node]) -> None:
        self.session, self.nodes = Session(address), list(nodes)
        self.position = "snapshot"
        self.counts: Counter[str] = Counter()
        self.session.execute("SET synchronous_commit=off")
        with contextlib.closing(nodes[0].connect()) as db:
            self.tables = {name: declaration(db, name) for name, in db.execute(
                "SELECT name FROM sqlite_schema WHERE type='table' AND name NOT GLOB '__marmot*'"
                " AND name NOT GLOB 'sqlite_*'")}
            for table, columns in self.tables.items():
                parts = [*(f"{quote(name)} {kind}" for name, kind in columns.items()), *constraints(db, table)]
                self.session.execute(f"CREATE TABLE {quote(table)}({','.join(parts)})")
            for table in self.tables:
                for parent, names in db.execute("SELECT [table], json_group_array([from])"
                                                " FROM pragma_foreign_key_list(?) GROUP BY id", (table,)):
                    self.session.execute(f"ALTER TABLE {quote(table)} ADD FOREIGN KEY({listed(json.loads(names))})"
                                         f" REFERENCES {quote(parent)} {DEFERRED}")

    def catch_up(self) -> None:
        """Reads from the nodes in turn until it has their rows. An error if PostgreSQL refuses a transaction."""
        def step() -> bool:
            self.nodes.append(self.nodes.pop(0))
            if not any(self._read(node) for node in self.nodes):
                self.position = "snapshot"
            return self._is_equal()

        try:
            wait(step, "PostgreSQL to have the rows of the nodes", LIMIT)
        except importlib.import_module("psycopg").IntegrityError as e:
            raise RuntimeError(f"PostgreSQL refuses the feed after position {self.position}: {e}") from e

    def _is_equal(self) -> bool:
        with contextlib.closing(self.nodes[0].connect()) as db:
            return all(Counter(map(as_text, db.execute(sql))) == Counter(map(as_text, self.session.execute(sql)))
                       for sql in (f"SELECT {listed(list(columns))} FROM {quote(table)}"
                                   for table, columns in self.tables.items()))

    def _read(self, node: Node) -> bool:
        """False if the node no longer has the position."""
        url = f"http://127.0.0.1:{node.pane}/api/v1/changes?from={self.position}"
        try:
            with node.nearby(), urllib.request.urlopen(url, timeout=SILENCE) as stream:
                for line in filter(bytes.strip, stream):
                    self._take(json.loads(line))
        except urllib.error.HTTPError as e:
            return e.code != 410
        except TimeoutError:
            pass  # drained
        self.session.connection.rollback()
        return True

    def _take(self, event: dict[str, Any]) -> None:
        if event.get("status") == "BEGIN":
            self.session.execute("BEGIN")
            for table in self.tables if event["source"]["snapshot"] else ():
                self.session.execute(f"DELETE FROM {quote(table)}")
        elif event.get("status") == "END":
            self.session.execute("COMMIT")
            self.position = event["source"]["position"]
            self.counts["feed: snapshots" if event["source"]["snapshot"] else "feed: transactions"] += 1
        elif "key" in event and (table := event["source"]["table"]) in self.tables:
            key = event["key"]
            self.session.execute(f"DELETE FROM {quote(table)} WHERE ({listed(list(key))})=({','.join('?' * len(key))})",
                                 as_text(key.values()))
            if event["op"] != "d":
                row = [(key | event["after"])[name] for name in self.tables[table]]
                self.session.execute(f"INSERT INTO {quote(table)} VALUES({','.join('?' * len(row))})", as_text(row))
