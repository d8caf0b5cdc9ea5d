"""One new cluster with default options in a network of its own, and its faults."""
import argparse
import contextlib
import itertools
import os
import sqlite3
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor, wait
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Callable, Iterator, TypeVar

from ..cluster import Cluster, introduce
from ..migrating import contents, single_writer
from ..network import CabledNode, ip
from ..node import wait as wait_until

SETTLE_LIMIT = 180  # seconds
BULK_LIMIT = 1_800  # seconds for millions of rows
FAULT = 3  # seconds of each fault
CALM = 4  # seconds after it

T = TypeVar("T")


@dataclass
class Outcome:
    """The result of a scenario."""
    remark: str
    problems: list[str]


def paced(count: int, per_second: float) -> Iterator[int]:
    """Counts from 1, no faster than this."""
    begun = time.monotonic()
    for number in range(1, count + 1):
        time.sleep(max(0.0, begun + number / per_second - time.monotonic()))
        yield number


def values(entry: dict[str, Any]) -> dict[str, str]:
    """The losing row of a conflict entry."""
    return {one["column"]: one.get("value", "") for one in entry["key"] + entry.get("losing", [])}


@contextlib.contextmanager
def application(node: CabledNode) -> Iterator[sqlite3.Connection]:
    """A connection with the usual settings of a web application."""
    with contextlib.closing(node.connect()) as db:
        db.executescript("PRAGMA foreign_keys=ON; PRAGMA synchronous=NORMAL")
        yield db


class Trial(Cluster):
    """Its nodes have not started yet."""

    def __init__(self, home: Path, options: argparse.Namespace) -> None:
        self.home, self.options = home, options
        self.faults: Counter[str] = Counter()
        self.cables = contextlib.ExitStack()
        super().__init__([self.cables.enter_context(CabledNode(number, str(home / f"n{number}")))
                          for number in (1, 2, 3)])
        introduce(self.nodes)
        secret = os.urandom(24).hex()
        for node in self.nodes:
            node.variables["MARMOT_CLUSTER_SECRET"] = secret

    def __exit__(self, *_: object) -> None:
        self.cables.close()

    def begin(self, schema: str, *counters: str) -> None:
        """Starts all nodes on files with these tables, and declares counters."""
        for node in self.nodes:
            node.create(schema)
        self.start()
        if counters:
            self.nodes[0].tell("policy", "add", "counter", *counters)
        if self.options.overwrite:
            self.nodes[0].tell("policy", "add", "overwrite", "*")
        self.settle()

    @contextlib.contextmanager
    def partitioned(self, node: CabledNode) -> Iterator[None]:
        """The node reaches no other one meanwhile."""
        self.faults["partition"] += 1
        ip("link", "set", node.plug, "down")
        try:
            yield
        finally:
            ip("link", "set", node.plug, "up")

    def under_faults(self, work: Callable[[CabledNode], T]) -> list[T]:
        """Works on all nodes at the same time, and returns when they have applied everything."""
        with ThreadPoolExecutor(len(self.nodes)) as pool:
            running = [pool.submit(work, node) for node in self.nodes]
            for number, node in enumerate(itertools.cycle(self.nodes)):
                if not wait(running, CALM).not_done:
                    break
                if self.options.kills and number % 2 == 1:
                    self.faults["kill"] += 1
                    node.kill()
                    node.start()
                    self.await_ready(node)
                else:
                    with self.partitioned(node):
                        wait(running, FAULT)
            results = [one.result() for one in running]
        self.settle()
        return results

    def settle(self) -> None:
        """Returns when every node has applied everything."""
        if problems := single_writer.settle(self.nodes, SETTLE_LIMIT):
            raise RuntimeError(problems[0])

    def await_sent(self, node: CabledNode) -> None:
        """Returns when the node's commits are in the order log, or it has exited."""
        def sent() -> bool:
            try:
                return bool(node.ask("/api/v1/position", 30))
            except OSError:
                return not node.alive
        wait_until(sent, f"the commits of {node.name}", BULK_LIMIT)

    def await_applied(self, what: str) -> None:
        """Like settle, for very many rows. Fails at once if a node exits, as it does when its heap is full."""
        wait_until(lambda: not all(node.alive for node in self.nodes) or all(node.barrier(20) for node in self.nodes),
                   what, BULK_LIMIT)
        if ended := [node.name for node in self.nodes if not node.alive]:
            raise RuntimeError(f"{', '.join(ended)} exited during {what}")

    def read(self, query: str) -> list[Any]:
        """On node 1."""
        with application(self.nodes[0]) as db:
            return db.execute(query).fetchall()

    def lost(self, table: str) -> list[dict[str, Any]]:
        """The table's entries in the conflict logs of all nodes."""
        return [entry for node in self.nodes for entry in node.conflicts() if entry["table"] == table]

    def outcome(self, remark: str, problems: list[str], bypassed: bool = False) -> Outcome:
        """Adds what every scenario demands: equal files whose foreign keys hold, and that follow their mirrors."""
        problems += [f"{node.name} has differed from its mirror" for node in self.nodes
                     if not bypassed and "MissedWriteSearch" in node.said()]
        first, *others = self.nodes
        expected = contents.read(first.db)
        for node in others:
            problems += contents.differences(contents.read(node.db), expected, node.name, first.name)
        problems += [f"{node.name} is not ready" for node in self.nodes if not node.ready()]
        problems += [f"an orphan: {row}" for row in self.read("PRAGMA foreign_key_check")]
        return Outcome(remark, problems)
