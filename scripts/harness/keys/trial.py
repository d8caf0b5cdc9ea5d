"""One new cluster with default options, and what its files hold in the end."""
import contextlib
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path
from typing import Callable, TypeVar

from ..cluster import Cluster, new_nodes
from ..failover.judge import Write
from ..migrating import contents, single_writer
from ..node import Node
from . import judge

NODES = 3
SETTLE_LIMIT = 120  # seconds

T = TypeVar("T")
Rule = Callable[[list[Write], list[Write], Counter[str]], list[str]]


@dataclass
class Outcome:
    """The result of a scenario."""
    rows: int = 0
    renumbered: int = 0
    remark: str = ""
    problems: list[str] = field(default_factory=list)


class Trial(Cluster):
    """Its nodes have not started yet."""

    def __init__(self, home: Path, packages: Path) -> None:
        self.home, self.packages = home, packages
        super().__init__(new_nodes(str(home), NODES))

    def create(self, schema: str) -> None:
        """Gives every node a file with these tables."""
        for node in self.nodes:
            node.create(schema)

    def on_all(self, work: Callable[[Node], T]) -> list[T]:
        """Does something for all nodes at the same time."""
        with ThreadPoolExecutor(NODES) as pool:
            return list(pool.map(work, self.nodes))

    def settle(self) -> None:
        """Returns when every node has applied everything."""
        if problems := single_writer.settle(self.nodes, SETTLE_LIMIT):
            raise RuntimeError(problems[0])

    def compare(self, acknowledged: list[Write], query: str, rule: Rule = judge.kept) -> Outcome:
        """Node 1 must follow the rule, and the other files must equal its file.

        query: for the name, key and owner of each stored row.
        """
        self.settle()
        first, *others = self.nodes
        with contextlib.closing(first.connect()) as db:
            stored = [Write(name, str(key), owner) for name, key, owner in db.execute(query)]
        reasons = Counter(entry["reason"] for entry in first.conflicts())
        problems = rule(acknowledged, stored, reasons) if acknowledged else ["nothing was acknowledged"]
        expected = contents.read(first.db)
        for node in others:
            problems += contents.differences(contents.read(node.db), expected, node.name, first.name)
        problems += [f"{node.name} is not ready" for node in self.nodes if not node.ready()]
        return Outcome(len(acknowledged), judge.moved(acknowledged, stored), problems=problems)
