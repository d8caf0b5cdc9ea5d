"""The table of docs/reference/performance.md#latency-and-throughput: both modes beside PostgreSQL and another build."""
import argparse
import contextlib
import os
import random
import sqlite3
import statistics
import time
import urllib.error
from multiprocessing.synchronize import Event
from typing import Callable, Mapping, Sequence, TypeVar

from ..applications import Applications
from ..cluster import Cluster, new_nodes
from ..node import Node, wait
from . import report
from .postgres import Postgres, Server, Session
from .schema import launcher_of

PRIMARY = "--writers=primary"
MODES: dict[str, list[str]] = {"default options": [], "one primary": [PRIMARY]}
SCHEMA = """
CREATE TABLE single(id INTEGER PRIMARY KEY, origin INTEGER, began REAL, body TEXT);
CREATE INDEX single_by_origin ON single(origin, began);
CREATE TABLE bulk(id INTEGER PRIMARY KEY, name TEXT, n INTEGER, body TEXT);
"""
BODY = "x" * 100
COMMITS_PER_SECOND = 100
ROWS_PER_TRANSACTION = 1000
POLL_SECONDS = 0.0005
IDLE_SECONDS = 30
CPU_SAMPLE_SECONDS = 10

Figures = dict[str, float]
Member = Node | Server
Database = sqlite3.Connection | Session
T = TypeVar("T")


def _connect(address: str) -> contextlib.closing[Database]:
    db: Database
    if address.startswith("host="):
        db = Session(address)
    else:
        db = sqlite3.connect(address, timeout=60, isolation_level=None)
        db.execute("PRAGMA synchronous=NORMAL")
    return contextlib.closing(db)


def _cpu_seconds(nodes: Sequence[Node]) -> float:
    """The mean CPU time that the nodes have used since they started."""
    ticks = 0
    for node in nodes:
        with open(f"/proc/{node.process.pid}/stat", encoding="utf-8") as stat:
            ticks += sum(map(int, stat.read().rpartition(")")[2].split()[11:13]))
    return ticks / os.sysconf("SC_CLK_TCK") / len(nodes)


def _commit_at_random(address: str, origin: int, stop: Event, commits: int, rate: float) -> None:
    with _connect(address) as db:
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
        files = {member: stack.enter_context(_connect(member.db)) for member in members}

        def all_arrived() -> bool:
            for (writer, reader), after in newest.items():
                for began, in files[reader].execute("SELECT began FROM single WHERE origin=? AND began>? ORDER BY 1",
                                                    (writer.number, after)).fetchall():
                    newest[writer, reader] = began
                    arrivals.append((began, 1000 * (time.monotonic() - began)))
            return len(arrivals) == each * len(newest)

        wait(all_arrived, "the single rows", 120 + commits / COMMITS_PER_SECOND, POLL_SECONDS)
    return list(dict(arrivals).values())  # Keeps the later of each row's two arrivals.


def _percentiles(name: str, samples: list[float]) -> Figures:
    return {f"{name}, p50, ms": statistics.median(samples),
            f"{name}, p99, ms": statistics.quantiles(samples, n=100, method="inclusive")[98]}


def _insert(db: Database, numbers: Sequence[int]) -> None:
    rows = [(f"name {number}", 0, BODY) for number in numbers]
    if isinstance(db, Session):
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
        origin, *others = (stack.enter_context(_connect(member.db)) for member in members)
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
    cpu_before = _cpu_seconds(nodes) if nodes else 0
    figures = _percentiles("latency, one writer", _latencies(members, members[:1], options.commits))
    if nodes:
        figures["CPU time per commit and node, ms"] = 1000 * (_cpu_seconds(nodes) - cpu_before) / options.commits
    writers: Sequence[Member] = nodes
    if not nodes or PRIMARY in nodes[0].options:
        writers = [Server(members[0].db, number) for number in (1, 2, 3)]
    figures |= _percentiles("latency, three writers", _latencies(members, writers, options.commits))
    figures["inserts/s"] = _rows_per_second(members, _insert, range(options.rows))
    with _connect(members[0].db) as db:
        keys = [key for key, in db.execute("SELECT id FROM bulk WHERE n=0 ORDER BY id")]
    figures["updates/s"] = _rows_per_second(members, _update, keys)
    return figures


def _idle(nodes: list[Node]) -> Figures:
    cpu_before = _cpu_seconds(nodes)
    time.sleep(CPU_SAMPLE_SECONDS)
    return {"idle CPU per node, % of a core": 100 * (_cpu_seconds(nodes) - cpu_before) / CPU_SAMPLE_SECONDS,
            "idle memory of the largest node, MiB": max(node.memory() for node in nodes)}


def _restart(nodes: list[Node]) -> Figures:
    nodes[-1].kill()
    began = time.monotonic()
    nodes[-1].start()
    Cluster(nodes).await_ready(nodes[-1])
    return {"ready after kill -9, s": time.monotonic() - began}


def _is_primary(node: Node) -> bool:
    try:
        node.ask("/primary")
    except urllib.error.HTTPError as refusal:
        if refusal.code != 503:
            raise
        return False
    return True


def _alternate(systems: Mapping[str, T], rounds: int, measure: Callable[[T], Figures]) -> None:
    """Measures the systems in turn, and reports the median and the range of each figure."""
    results = [{name: measure(systems[name]) for name in list(systems)[::-1 if number % 2 else 1]}
               for number in range(rounds)]
    for figure in next(iter(results[0].values())):
        for name in systems:
            if values := [result[name][figure] for result in results if figure in result[name]]:
                report(f"{figure}: {name}",
                       f"{statistics.median(values):,.1f} ({min(values):,.1f} to {max(values):,.1f})")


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
            node.create(SCHEMA)
        everything.start()
        primary = clusters["one primary"][0]
        primary.tell("primary", "move", str(primary.number))
        wait(lambda: _is_primary(primary), "node 1 to be the primary")
        systems: dict[str, Sequence[Member]] = dict(clusters)
        if options.postgres:
            systems["PostgreSQL"] = stack.enter_context(Postgres(SCHEMA)).servers
        for members in systems.values():
            _loads(members, options)
        _alternate(systems, options.rounds, lambda members: _loads(members, options))
        time.sleep(IDLE_SECONDS)
        _alternate(clusters, 1, _idle)
        _alternate(clusters, options.rounds, _restart)
        for nodes in clusters.values():
            nodes[0].tell("verify")
