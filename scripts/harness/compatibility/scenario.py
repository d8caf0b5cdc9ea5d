"""Uses an application through one of three copies and reads through the others: on a plain file, and on a cluster."""
import contextlib
import pprint
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Callable, Iterator

from ..cluster import Cluster, new_nodes
from ..migrating import contents, single_writer
from ..migrating.contents import Contents, Table
from ..migrating.oracle import Oracle
from ..node import Node
from ..ports import free_ports
from . import answers
from .answers import Answers
from .driver import Driver, Site

COPIES = 3
SETTLE_LIMIT = 60  # seconds


class ShapeOracle(Oracle):
    """Compares the schema and the row counts. Values hold times and tokens, so the application's answers judge them."""

    def __init__(self, plain: Contents) -> None:
        super().__init__(_shape(plain))

    def differences(self, found: Contents, name: str) -> list[str]:
        """How the file called `name` differs from the plain file."""
        return super().differences(_shape(found), name)


def _shape(file: Contents) -> Contents:
    return Contents(file.schema, {name: Table([], [()] * len(table.rows)) for name, table in file.tables.items()})


@dataclass(frozen=True)
class Expected:
    """The result on a plain file."""
    answers: Answers
    file: Contents


@dataclass(frozen=True)
class Outcome:
    """The result on a cluster."""
    problems: list[str]
    gaps: bool = False  # whether an answer had another generated key than on the plain file


@contextlib.contextmanager
def running(copy: Driver) -> Iterator[None]:
    """A context in which the copy serves."""
    try:
        copy.start()
        yield
    finally:
        copy.stop()


def play(copies: list[Driver], settle: Callable[[], None]) -> Answers:
    """Runs one copy at a time; `settle` waits for replication before the next one starts."""
    first, *others = copies
    steps = {}
    with running(first):
        steps["first boot"] = first.write(0)
    with running(first):
        steps["restart"] = first.write(1)
        steps["copy 1"] = first.read()
    for number, other in enumerate(others, 2):
        settle()
        with running(other):
            steps[f"copy {number}"] = other.read()
    settle()
    return {f"{step}, {question}": answer for step, given in steps.items() for question, answer in given.items()}


@dataclass(frozen=True)
class Scenario:
    """The check of one application, with its files below `home`."""
    driver: type[Driver]
    packages: Path
    home: Path

    def on_plain_file(self) -> Expected:
        """The three copies take turns on one file, so that what a reading copy writes is in the oracle too."""
        folder = self.home / "plain"
        folder.mkdir(parents=True)
        database = folder / "app.db"
        database.touch()
        given = play(self._copies(folder, [database] * COPIES), lambda: None)
        _record(folder, given)
        if empty := [question for question, answer in given.items() if answer in (None, "", [], {})]:
            raise RuntimeError(f"{self.driver.name} gives empty answers on a plain file, which prove nothing: {empty}")
        return Expected(given, contents.read(str(database)))

    def on_cluster(self, expected: Expected) -> Outcome:
        """Each copy has the file of one node of a new cluster with default options."""
        folder = self.home / "cluster"
        nodes = new_nodes(str(folder), COPIES)
        databases = [Path(node.db) for node in nodes]
        for database in databases:
            database.touch()
        with Cluster(nodes) as cluster:
            cluster.start()
            problems = [f"the file of {node.name} is not empty before the application's first start"
                        for node in nodes if Path(node.db).stat().st_size]
            try:
                given = play(self._copies(folder, databases), lambda: _settle(nodes))
            except (RuntimeError, OSError, LookupError, ValueError, subprocess.SubprocessError) as e:
                return Outcome([*problems, f"{type(e).__name__}: {e}", *single_writer.node_problems(nodes)])
            _record(folder, given)
            problems += answers.differences(given, expected.answers)
            problems += single_writer.problems(nodes, ShapeOracle(expected.file))
        return Outcome(problems, answers.keys(given) != answers.keys(expected.answers))

    def _copies(self, folder: Path, databases: list[Path]) -> list[Driver]:
        return [self.driver(Site(database, folder / f"copy{number}", folder / "shared", self.packages,
                                 tuple(free_ports(self.driver.port_count))))
                for number, database in enumerate(databases, 1)]


def _settle(nodes: list[Node]) -> None:
    if problems := single_writer.settle(nodes, SETTLE_LIMIT):
        raise RuntimeError(problems[0])


def _record(folder: Path, given: Answers) -> None:
    (folder / "answers.txt").write_text(pprint.pformat(given, width=120, sort_dicts=False) + "\n", encoding="utf-8")
