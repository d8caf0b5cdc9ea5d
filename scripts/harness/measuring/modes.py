"""The table of docs/reference/performance.md#latency-and-throughput: default options beside one primary."""
import argparse
import contextlib
import os
import random
import sqlite3
import statistics
import time
import urllib.error
from multiprocessing.synchronize import Event
from typing import Callable

from ..applications import Applications
from ..cluster import Cluster, new_nodes
from ..node import Node, wait
from . import report

MODES: dict[str, list[str]] = {"default options": [], "one primary": ["--writers=primary"]}
SCHEMA = """
CREATE TABLE single(id INTEGER PRIMARY KEY, origin INTEGER, began REAL, body TEXT);
CREATE INDEX single_by_origin ON single(origin, began);
CREATE TABLE bulk(id INTEGER PRIMARY KEY, name TEXT, n INTEGER, body TEXT);
"""
BODY = "x" * 100
COMMITS_PER_SECOND = 100
ROWS_PER_TRANSACTION = 1000
POLL_SECONDS = 0.0005
IDLE_SECONDS = 45  # A node returns memory only after an idle period.
CPU_SAMPLE_SECONDS = 10

Figures = dict[str, float]


def _connect(path: str) -> contextlib.closing[sqlite3.Connection]:
    db = sqlite3.connect(path, timeout=60, isolation_level=None)
    db.execute("PRAGMA synchronous=NORMAL")
    return contextlib.closing(db)


def _cpu_seconds(nodes: list[Node]) -> float:
    """The mean CPU time that the nodes have used since they started."""
    ticks = 0
    for node in nodes:
        with open(f"/proc/{node.process.pid}/stat", encoding="utf-8") as stat:
            ticks += sum(map(int, stat.read().rpartition(")")[2].split()[11:13]))
    return ticks / os.sysconf("SC_CLK_TCK") / len(nodes)


def _commit_at_random(path: str, origin: int, stop: Event, commits: int, rate: float) -> None:
    with _connect(path) as db:
        due = time.monotonic()
        for _ in range(commits):
            due += random.expovariate(rate)
            if stop.wait(max(0, due - time.monotonic())):
                return
            db.execute("INSERT INTO single(origin, began, body) VALUES(?, ?, ?)", (origin, time.monotonic(), BODY))


def _latencies(nodes: list[Node], writers: list[Node], commits: int) -> list[float]:
    """Milliseconds from the start of each write until both other nodes show its row."""
    each = commits // len(writers)
    newest = {(writer, reader): time.monotonic() for writer in writers for reader in nodes if reader is not writer}
    arrivals: list[tuple[float, float]] = []
    with Applications(writers, _commit_at_random, each, COMMITS_PER_SECOND / len(writers)), \
            contextlib.ExitStack() as stack:
        files = {node: stack.enter_context(_connect(node.db)) for node in nodes}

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


def _rows_per_second(nodes: list[Node], sql: str, parameters: list[int]) -> float:
    """Runs the statement once per parameter on the first node. The last one must write the row with the largest key."""
    with contextlib.ExitStack() as stack:
        origin, *others = (stack.enter_context(_connect(node.db)) for node in nodes)
        began = time.monotonic()
        for first in range(0, len(parameters), ROWS_PER_TRANSACTION):
            origin.execute("BEGIN IMMEDIATE")
            origin.executemany(sql, zip(parameters[first:first + ROWS_PER_TRANSACTION]))
            origin.execute("COMMIT")
        query = "SELECT * FROM bulk ORDER BY id DESC LIMIT 1"
        last = origin.execute(query).fetchall()
        wait(lambda: all(db.execute(query).fetchall() == last for db in others), "the bulk rows", pause=0.005)
        took = time.monotonic() - began
    return len(parameters) / took


def _loads(nodes: list[Node], options: argparse.Namespace) -> Figures:
    cpu_before = _cpu_seconds(nodes)
    figures = _percentiles("latency, one writer", _latencies(nodes, nodes[:1], options.commits))
    figures["CPU time per commit and node, ms"] = 1000 * (_cpu_seconds(nodes) - cpu_before) / options.commits
    if not _is_primary(nodes[0]):
        figures |= _percentiles("latency, three writers", _latencies(nodes, nodes, options.commits))
    figures["inserts/s"] = _rows_per_second(
        nodes, f"INSERT INTO bulk(name, n, body) VALUES('name ' || ?, 0, '{BODY}')", list(range(options.rows)))
    nodes[0].ask("/api/v1/barrier", 60, "POST")
    with _connect(nodes[0].db) as db:
        keys = [key for key, in db.execute("SELECT id FROM bulk WHERE n=0 ORDER BY id")]
    figures["updates/s"] = _rows_per_second(nodes, "UPDATE bulk SET n=1 WHERE id=?", keys)
    nodes[0].ask("/api/v1/barrier", 60, "POST")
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


def _alternate(clusters: dict[str, list[Node]], rounds: int, measure: Callable[[list[Node]], Figures]) -> None:
    """Measures the clusters in turn, and reports the median and the range of each figure."""
    results = [{mode: measure(nodes) for mode, nodes in clusters.items()} for _ in range(rounds)]
    for mode, figures in results[0].items():
        for name in figures:
            values = [result[mode][name] for result in results]
            report(f"{mode}: {name}", f"{statistics.median(values):,.1f} ({min(values):,.1f} to {max(values):,.1f})")


def run(home: str, options: argparse.Namespace) -> None:
    """One cluster is idle while the other is under load. A first round warms the JVMs up and is not reported."""
    clusters = {mode: new_nodes(os.path.join(home, mode.replace(" ", "-")), 3, *flags) for mode, flags in MODES.items()}
    with Cluster([node for nodes in clusters.values() for node in nodes]) as both:
        for node in both.nodes:
            node.create(SCHEMA)
        both.start()
        primary = clusters["one primary"][0]
        primary.tell("primary", "move", str(primary.number))
        wait(lambda: _is_primary(primary), "node 1 to be the primary")
        for nodes in clusters.values():
            _loads(nodes, options)
        _alternate(clusters, options.rounds, lambda nodes: _loads(nodes, options))
        time.sleep(IDLE_SECONDS)
        _alternate(clusters, 1, _idle)
        _alternate(clusters, options.rounds, _restart)
        for nodes in clusters.values():
            nodes[0].tell("verify")
