"""What the measurements share in which clusters and PostgreSQL take turns."""
import contextlib
import os
import sqlite3
import statistics
import urllib.error
from typing import Callable, Mapping, Sequence, TypeVar

from ..node import Node, wait
from . import report
from .dqlite import PREFIX, DqliteSession
from .postgres import Session

PRIMARY = "--writers=primary"

Figures = dict[str, float]
Database = sqlite3.Connection | Session | DqliteSession
T = TypeVar("T")


def connect(address: str) -> contextlib.closing[Database]:
    """To PostgreSQL, dqlite or a SQLite file."""
    db: Database
    if address.startswith("host="):
        db = Session(address)
    elif address.startswith(PREFIX):
        db = DqliteSession(address)
    else:
        db = sqlite3.connect(address, timeout=60, isolation_level=None, check_same_thread=False)
        db.execute("PRAGMA synchronous=NORMAL")
    return contextlib.closing(db)


def cpu_seconds(nodes: Sequence[Node]) -> float:
    """The mean CPU time that the nodes have used since they started."""
    ticks = 0
    for node in nodes:
        with open(f"/proc/{node.process.pid}/stat", encoding="utf-8") as stat:
            ticks += sum(map(int, stat.read().rpartition(")")[2].split()[11:13]))
    return ticks / os.sysconf("SC_CLK_TCK") / len(nodes)


def _is_primary(node: Node) -> bool:
    try:
        node.ask("/primary")
    except urllib.error.HTTPError as refusal:
        if refusal.code != 503:
            raise
        return False
    return True


def make_primary(node: Node) -> None:
    """Returns when the node is the primary."""
    node.tell("primary", "move", str(node.number))
    wait(lambda: _is_primary(node), f"{node.name} to be the primary")


def alternate(systems: Mapping[str, T], rounds: int, measure: Callable[[T], Figures]) -> None:
    """Measures the systems in turn, and reports the median and the range of each figure."""
    results = [{name: measure(systems[name]) for name in list(systems)[::-1 if number % 2 else 1]}
               for number in range(rounds)]
    for figure in next(iter(results[0].values())):
        for name in systems:
            if values := [result[name][figure] for result in results if figure in result[name]]:
                report(f"{figure}: {name}",
                       f"{statistics.median(values):,.2f} ({min(values):,.2f} to {max(values):,.2f})")
