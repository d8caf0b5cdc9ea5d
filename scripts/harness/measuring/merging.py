"""What merging costs: a new cluster of this build takes turns with one of another build."""
import argparse
import contextlib
import os
import statistics
import time
from functools import partial
from sqlite3 import Connection
from typing import Callable

from ..cluster import Cluster, three_nodes
from ..node import Node, wait
from . import report, speed
from .schema import launcher_of

PAUSE = 0.01  # seconds between two commits whose latency is measured


def _has(db: Connection, key: int, value: int) -> bool:
    return bool(db.execute("SELECT n FROM bulk WHERE id=?", (key,)).fetchone()[0] == value)


def _replicated(nodes: list[Node], change: Callable[[Connection], tuple[int, int]]) -> float:
    """Seconds until all nodes have a change, which returns its last key and that row's new value."""
    with contextlib.ExitStack() as files:
        origin, *others = (files.enter_context(contextlib.closing(node.connect())) for node in nodes)
        for db in others:
            _has(db, 1, 0)  # reads the schema
        begun = time.perf_counter()
        key, value = change(origin)
        for db in others:
            wait(partial(_has, db, key, value), "an update", pause=speed.OFTEN)
        took = time.perf_counter() - begun
    return took


def _update(rows: int, db: Connection) -> tuple[int, int]:
    value = time.time_ns()
    for first in range(1, rows + 1, 1000):
        db.execute("BEGIN IMMEDIATE")
        db.executemany("UPDATE bulk SET n=? WHERE id=?",
                       ((value, key) for key in range(first, min(first + 1000, rows + 1))))
        db.execute("COMMIT")
    return rows, value


def _update_latency(nodes: list[Node], commits: int) -> float:
    seconds = []
    for _ in range(commits):
        seconds.append(_replicated(nodes, partial(_update, 1)))
        time.sleep(PAUSE)
    return 1000 * statistics.median(seconds)


def _report(name: str, this: list[float], other: list[float], target: float) -> None:
    """target: above 1 the highest ratio, else the lowest."""
    ratios = [one / two for one, two in zip(this, other)]
    ratio = statistics.median(ratios)
    report(f"{name}: {statistics.median(this):,.1f} against {statistics.median(other):,.1f}",
           f"{ratio:.2f} ({min(ratios):.2f} to {max(ratios):.2f})", f"{'<=' if target > 1 else '>='} {target}",
           ratio <= target if target > 1 else ratio >= target)


def run(home: str, options: argparse.Namespace) -> None:
    """Each figure is the median of the rounds' ratios; a first round only warms the JVMs up."""
    loads: dict[str, tuple[Callable[[list[Node]], float], float]] = {
        "bulk inserts, rows/s": (lambda nodes: options.rows / speed.load(nodes, options.rows)[1], 0.95),
        "bulk updates, rows/s": (lambda nodes: options.rows / _replicated(nodes, partial(_update, options.rows)), 0.8),
        "latency of an insert, ms": (lambda nodes: statistics.median(speed.delays(nodes, options.commits, PAUSE)), 1.1),
        "latency of an update, ms": (lambda nodes: _update_latency(nodes, options.commits), 1.1)}
    builds = [three_nodes(os.path.join(home, name), speed.SCHEMA) for name in ("this", "other")]
    launcher = launcher_of(options.against, os.path.join(home, "package"))
    for node in builds[1]:
        node.launcher = launcher
    figures: dict[str, list[list[float]]] = {name: [[], []] for name in loads}
    with Cluster(builds[0] + builds[1]) as both:
        both.start()
        for number in range(options.rounds + 1):
            for name, (load, _) in loads.items():
                for build in sorted((0, 1), reverse=number % 2 == 1):
                    figures[name][build].append(load(builds[build]))
                    builds[build][0].barrier(60)
    for name, (_, target) in loads.items():
        _report(name, figures[name][0][1:], figures[name][1][1:], target)
