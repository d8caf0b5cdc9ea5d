"""Applications that write one row throughout an upgrade of killed nodes, each in a column of its own."""
import contextlib
import json
import os
import sqlite3
from pathlib import Path

from ..cluster import Cluster, new_nodes
from ..command import expect
from ..node import LAUNCHER, Node, wait
from .load import Load
from .oracle import rows

SCHEMA = """
CREATE TABLE score(id INTEGER PRIMARY KEY, c1 INTEGER, c2 INTEGER, c3 INTEGER);
CREATE TABLE parent(id INTEGER PRIMARY KEY);
CREATE TABLE child(id INTEGER PRIMARY KEY, parent INTEGER REFERENCES parent);
INSERT INTO score VALUES(1, 0, 0, 0);
INSERT INTO parent VALUES(1), (2), (3), (4);
INSERT INTO child VALUES(1, 1), (2, 1), (3, 1);
"""


class Counting(Load):
    """Counts up the column of its node."""

    def _commit(self, db: sqlite3.Connection) -> str:
        db.execute(f"UPDATE score SET c{self.node.number}=c{self.node.number}+1")
        return str(len(self.commits))


def _await_updates(loads: list[Load], more: int) -> None:
    for load in loads:
        load.await_commits(more)


def _move_children(nodes: list[Node]) -> None:
    """Each stopped node moves a child to the parent that the next one deletes."""
    for node, deleter in zip(nodes, nodes[1:] + nodes[:1]):
        node.create(f"UPDATE child SET parent={node.number + 1} WHERE id={node.number}")
        deleter.create(f"DELETE FROM parent WHERE id={node.number + 1}")


def _expect_feed(folder: str, last: tuple[int, ...]) -> None:
    """Each update in the sink's files must begin with the row that the one before has left."""
    def updates() -> list[tuple[tuple[int, ...], tuple[int, ...]]]:
        lines = [line for file in Path(folder).glob("*.jsonl") for line in file.read_text("utf-8").split("\n")[:-1]]
        events = {event["id"]: event for event in map(json.loads, lines) if event.get("op") == "u"}
        ordered = sorted(events.values(), key=lambda event: [int(part) for part in event["id"].split(":")])
        return [(tuple(event["before"].values()), tuple(event["after"].values())) for event in ordered]

    wait(lambda: any(after == last for _, after in updates()), "the sink to have the last update", 60)
    found = updates()
    gaps = [(after, before) for (_, after), (before, _) in zip(found, found[1:]) if after != before]
    expect("the sink has continued", f"gaps {gaps}", "gaps []")


def check(home: str, old: str, has_sink: bool = False) -> None:
    """old: the launcher of a release that merges columns. A sink gives a node of format 4 a mirror."""
    sink = os.path.join(home, "sink")
    nodes = new_nodes(home, 3, "--shards=2", *([f"--sink=audit file:{sink} tables=score"] if has_sink else []))
    for node in nodes:
        node.launcher = old
        node.create(SCHEMA)
    with Cluster(nodes) as cluster:
        cluster.start()
        with contextlib.ExitStack() as running:
            loads = [running.enter_context(Counting(node, has_primary=False)) for node in nodes]
            _await_updates(loads, 20)
            cluster.kill_all()
            _move_children(nodes)
            for node in nodes:
                node.launcher = LAUNCHER
            cluster.start()
            _await_updates(loads, 5)
        cluster.await_barriers()
        wanted = [(1, *(len(load.commits) for load in loads))]
        for node in nodes:
            expect(f"{node.name} has every update", str(rows(node.db, "score")), str(wanted))
            expect(f"{node.name} has kept the moves", str(rows(node.db, "child")), "[(1, 2), (2, 3), (3, 4)]")
            expect(f"{node.name} has undone the deletes", str(rows(node.db, "parent")), "[(1,), (2,), (3,), (4,)]")
        if has_sink:
            _expect_feed(sink, wanted[0])


def check_alone(home: str, old: str) -> None:
    """The only node of a cluster has nobody to wait for."""
    nodes = new_nodes(home, 1)
    node = nodes[0]
    node.launcher = old
    node.create(SCHEMA)
    with Cluster(nodes) as cluster:
        cluster.start()
        with Counting(node, has_primary=False) as load:
            load.await_commits(20)
            cluster.kill_all()
            node.launcher = LAUNCHER
            cluster.start()
        cluster.await_barriers()
        expect(f"{node.name} has every update", str(rows(node.db, "score")), str([(1, len(load.commits), 0, 0)]))
