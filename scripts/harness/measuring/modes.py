"""The table of docs/reference/performance.md#latency-and-throughput: both modes beside peers and another build."""
import argparse
import contextlib
import multiprocessing
import os
import random
import sqlite3
import statistics
import time
from multiprocessing.synchronize import Event
from typing import Callable, Sequence

from ..applications import Applications
from ..cluster import Cluster, new_nodes
from ..node import Node, wait
from . import peers
from .postgres import Postgres, Server
from .schema import launcher_of
from .turns import PRIMARY, Database, Figures, alternate, connect, cpu_seconds, make_primary

MODES: dict[str, list[str]] = {"default options": [], "one primary": [PRIMARY]}
SCHEMA = """
CREATE TABLE single(id INTEGER PRIMARY KEY, origin INTEGER, began REAL, body TEXT);
CREATE INDEX single_by_origin ON single(origin, began);
CREATE TABLE bulk(id INTEGER PRIMARY KEY, name TEXT, n INTEGER, body TEXT);
CREATE TABLE indexed(id INTEGER PRIMARY KEY, name TEXT, body TEXT);
"""
INDEXED_ROWS = """
WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n LIMIT 100000)
INSERT INTO indexed SELECT i, printf('name %x', i*2654435761%4294967296), printf('%.100c', 'x') FROM n;
"""
BODY = "x" * 100
COMMITS_PER_SECOND = 100
ROWS_PER_TRANSACTION = 1000
POLL_SECONDS = 0.0005
IDLE_SECONDS = 60  # a heap shrinks 30 s after its last collection
CPU_SAMPLE_SECONDS = 10

Member = Node | Server


def _commit_at_random(address: str, origin: int, stop: Event, commits: int, rate: float) -> None:
    with connect(address) as db:
        due = time.monotonic()
        for _ in range(commits):
            due += random.expovariate(rate)
            if stop.wait(max(0, due - time.monotonic())):
                return
            db.execute("INSERT INTO single(origin, began, body) VALUES(?, ?, ?)", (origin, time.monotonic(), BODY))


def _latencies(members: Sequence[Member], writers: Sequence[Member], commits: int) -> list[float]:
    """Milliseconds from the start of each write until both other members show its row."""
    each = commits // len(writers)
    newest = {(writer, reader): time.monotonic() for writer in writers for reader in members if reader.db != writer.db}
    arrivals: list[tuple[float, float]] = []
    with Applications(writers, _commit_at_random, each, COMMITS_PER_SECOND / len(writers)), \
            contextlib.ExitStack() as stack:
        files = {member: stack.enter_context(connect(member.db)) for member in members}

        def all_arrived() -> bool:
            for (writer, reader), after in newest.items():
                for began, in files[reader].execute("SELECT began FROM single WHERE origin=? AND began>? ORDER BY 1",
                                                    (writer.number, after)).fetchall():
                    newest[writer, reader] = began
                    arrivals.append((began, 1000 * (time.monotonic() - began)))
            return len(arrivals) == each * len(newest)

        wait(all_arrived, "the single rows", 120 + commits / COMMITS_PER_SECOND, POLL_SECONDS)
    return list(dict(arrivals).values())  # Keeps the later of each row's two arrivals.


def _own_costs(member: Member, commits: int) -> Figures:
    """What the application waits for: a commit, and a read by key."""
    figures = {}
    with connect(member.db) as db:
        for name, sql in (("a commit returns", "INSERT INTO single(origin, began, body) VALUES(0, 0, ?)"),
                          ("a read by key",
                           "SELECT began FROM single WHERE id=(SELECT max(id) FROM single) AND body=?")):
            samples = []
            for _ in range(commits):
                began = time.perf_counter()
                db.execute(sql, (BODY,))
                samples.append(1e6 * (time.perf_counter() - began))
            figures[f"{name}, p50, us"] = statistics.median(samples)
    return figures


def _cpu_per_commit(nodes: Sequence[Node], commits: int, case: str = "") -> Figures:
    """At half the usual rate."""
    groups = {f"CPU time per commit and node{case}, ms": nodes,
              f"CPU time per commit and receiver{case}, ms": nodes[1:]}
    before = {name: cpu_seconds(group) for name, group in groups.items()}
    _commit_at_random(nodes[0].db, 0, multiprocessing.Event(), commits, COMMITS_PER_SECOND / 2)
    return {name: 1000 * (cpu_seconds(group) - before[name]) / commits for name, group in groups.items()}


def _percentiles(name: str, samples: list[float]) -> Figures:
    return {f"{name}, p50, ms": statistics.median(samples),
            f"{name}, p99, ms": statistics.quantiles(samples, n=100, method="inclusive")[98]}


def _from_leader(nodes: Sequence[Node], commits: int) -> Figures:
    """A primary leads the order log. Any other writer may not: that costs a hop, and a receiver the leader's work."""
    leader = nodes[0].leaders()[0]
    members = sorted(nodes, key=lambda node: node.number != leader)
    case = ", the writer leads the order log"
    return (_percentiles("latency" + case, _latencies(members, members[:1], commits))
            | _cpu_per_commit(members, commits // 2, case))


def _insert(db: Database, numbers: Sequence[int]) -> None:
    rows = [(f"name {number}", 0, BODY) for number in numbers]
    if not isinstance(db, sqlite3.Connection):
        db.copy("bulk(name, n, body)", rows)
    else:
        db.execute("BEGIN IMMEDIATE")
        db.executemany("INSERT INTO bulk(name, n, body) VALUES(?, ?, ?)", rows)
        db.execute("COMMIT")


def _update(db: Database, keys: Sequence[int]) -> None:
    db.execute("UPDATE bulk SET n=1 WHERE id BETWEEN ? AND ?", (keys[0], keys[-1]))


def _rows_per_second(members: Sequence[Member], write: Callable[[Database, Sequence[int]], None],
                     rows: Sequence[int]) -> float:
    """Writes on the first member. The last transaction must write the row with the largest key."""
    with contextlib.ExitStack() as stack:
        origin, *others = (stack.enter_context(connect(member.db)) for member in members)
        began = time.monotonic()
        for first in range(0, len(rows), ROWS_PER_TRANSACTION):
            write(origin, rows[first:first + ROWS_PER_TRANSACTION])
        query = "SELECT * FROM bulk ORDER BY id DESC LIMIT 1"
        last = origin.execute(query).fetchall()
        wait(lambda: all(db.execute(query).fetchall() == last for db in others), "the bulk rows", pause=0.005)
        took = time.monotonic() - began
    if isinstance(members[0], Node):
        members[0].ask("/api/v1/barrier", 60, "POST")
    return len(rows) / took


def _loads(members: Sequence[Member], options: argparse.Namespace) -> Figures:
    nodes = [member for member in members if isinstance(member, Node)]
    figures = _percentiles("latency, one writer", _latencies(members, members[:1], options.commits))
    if nodes:
        figures |= _cpu_per_commit(nodes, options.commits // 2)
        if PRIMARY not in nodes[0].options:
            figures |= _from_leader(nodes, options.commits)
    writers: Sequence[Member] = nodes
    if not nodes or PRIMARY in nodes[0].options:
        writers = [Server(members[0].db, number) for number in (1, 2, 3)]
    figures |= _percentiles("latency, three writers", _latencies(members, writers, options.commits))
    figures |= _own_costs(members[0], options.commits)
    figures["inserts/s"] = _rows_per_second(members, _insert, range(options.rows))
    with connect(members[0].db) as db:
        keys = [key for key, in db.execute("SELECT id FROM bulk WHERE n=0 ORDER BY id")]
    figures["updates/s"] = _rows_per_second(members, _update, keys)
    return figures


def _index(nodes: list[Node]) -> Figures:
    """The writer's own CPU time is that of a plain file: no trigger runs."""
    with connect(nodes[0].db) as db, connect(nodes[1].db) as second, connect(nodes[2].db) as third:

        def change(sql: str, indexes: int) -> float:
            began = time.process_time()
            db.execute(sql)
            took = time.process_time() - began
            wait(lambda: all(len(it.execute("SELECT 1 FROM sqlite_schema WHERE name='by_name'").fetchall()) == indexes
                             for it in (second, third)), "the schema change")
            nodes[0].ask("/api/v1/barrier", 60, "POST")
            return took

        before = cpu_seconds(nodes[1:])
        plain = change("CREATE INDEX by_name ON indexed(name)", 1)
        receiver = cpu_seconds(nodes[1:]) - before
        change("DROP INDEX by_name", 0)
    return {"CREATE INDEX, CPU time of another node, s": receiver, "the same, times a plain file": receiver / plain}


def _idle(nodes: list[Node]) -> Figures:
    cpu_before = cpu_seconds(nodes)
    time.sleep(CPU_SAMPLE_SECONDS)
    return {"idle CPU per node, % of a core": 100 * (cpu_seconds(nodes) - cpu_before) / CPU_SAMPLE_SECONDS,
            "idle memory of the largest node, MiB": max(node.memory() for node in nodes),
            "the same without mapped files, MiB": max(node.memory("RssAnon") for node in nodes)}


def _restart(nodes: list[Node]) -> Figures:
    nodes[-1].kill()
    began = time.monotonic()
    nodes[-1].start()
    Cluster(nodes).await_ready(nodes[-1])
    return {"ready after kill -9, s": time.monotonic() - began}


def _clusters(home: str, options: argparse.Namespace) -> dict[str, list[Node]]:
    clusters = {mode: new_nodes(os.path.join(home, mode.replace(" ", "-")), 3, *flags) for mode, flags in MODES.items()}
    if options.against:
        launcher = launcher_of(options.against, os.path.join(home, "package"))
        clusters["other build"] = new_nodes(os.path.join(home, "other"), 3)
        for node in clusters["other build"]:
            node.launcher = launcher
    return clusters


def run(home: str, options: argparse.Namespace) -> None:
    """All systems but one are idle at any time. A first round warms them up and is not reported."""
    clusters = _clusters(home, options)
    with contextlib.ExitStack() as stack:
        everything = stack.enter_context(Cluster([node for nodes in clusters.values() for node in nodes]))
        for node in everything.nodes:
            node.create(SCHEMA + INDEXED_ROWS)
        everything.start()
        make_primary(clusters["one primary"][0])
        systems: dict[str, Sequence[Member]] = dict(clusters)
        if options.postgres:
            systems["PostgreSQL"] = stack.enter_context(Postgres(SCHEMA)).servers
        for name, program, peer in ("LiteFS", options.litefs, peers.litefs), ("dqlite", options.dqlite, peers.dqlite):
            if program:
                systems[name] = stack.enter_context(peer(program, os.path.join(home, name), SCHEMA))
        for members in systems.values():
            _loads(members, options)
        alternate(systems, options.rounds, lambda members: _loads(members, options))
        alternate(clusters, options.rounds, _index)
        time.sleep(IDLE_SECONDS)
        alternate(clusters, 1, _idle)
        alternate(clusters, options.rounds, _restart)
        for nodes in clusters.values():
            nodes[0].tell("verify")
