"""No restart, kill, power cut or snapshot reverts an update that conflicts with nothing."""
import random
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Callable, Iterator

from .. import power
from ..node import Node, wait
from ..program import Program, failures, kill_together
from . import own_column
from .own_column import ROWS
from .trial import SETTLE_LIMIT, Outcome, Trial

# The padding travels with each update, so that the Raft logs soon fill a segment that they can delete.
SCHEMA = "CREATE TABLE shared(id INTEGER PRIMARY KEY, c1 INT, c2 INT, c3 INT, padding BLOB);" + "".join(
    f"INSERT INTO shared VALUES({row}, 0, 0, 0, x'{random.Random(row).randbytes(1200).hex()}');" for row in range(ROWS))
COMPACTED_AFTER = 20_000  # updates of each application, at the latest
SNAPSHOT = "return by snapshot"
INSTALLED = "snapshot installed"  # in a node's log


class Application(Program):
    """Runs own_column.py on a node's server. Its journal and output are outside the disk that loses power."""

    def __init__(self, node: Node, home: Path) -> None:
        super().__init__(f"application {node.number}", str(home / f"application-{node.number}.log"))
        self.node, self.column, self.journal = node, f"c{node.number}", home / f"commits-{node.number}"
        self.journal.touch()

    def start(self) -> None:
        """Continues after its last commit."""
        self.run([sys.executable, own_column.__file__, self.node.db, self.column, str(self.journal)],
                 self.node.environment())

    def committed(self) -> int:
        """Updates so far."""
        return own_column.committed(self.journal)

    def await_updates(self, count: int) -> None:
        """Returns when it has committed so many in all."""
        wait(lambda: self.committed() >= count or self.failure(), f"{self.name} to commit")

    def finish(self) -> None:
        """Ends it between two updates."""
        assert self.process
        self.process.terminate()
        if self.process.wait(SETTLE_LIMIT):
            raise RuntimeError(self.failure())

    def reverts(self) -> list[str]:
        """The wrong former values that it has met."""
        return [f"{self.name}: {line}" for line in self.said().splitlines()]

    def missing(self, trial: Trial) -> list[str]:
        """Its last updates that the cluster lacks."""
        stored, last = dict(trial.read(f"SELECT id, {self.column} FROM shared")), self.committed()
        return [f"row {number % ROWS} ends with {self.column}={stored.get(number % ROWS)}, not {number}"
                for number in range(max(1, last - ROWS + 1), last + 1) if stored.get(number % ROWS) != number]


def segments(nodes: list[Node]) -> dict[str, list[int]]:
    """By Raft log, the first index of each segment file that one of these nodes has."""
    starts: dict[str, list[int]] = {}
    for node in nodes:
        for file in Path(node.raft).glob("**/current/log_*"):
            starts.setdefault(file.parts[-3], []).append(int(file.name.rpartition("_")[2].partition("-")[0]))
    return starts


class Faults:
    """Takes nodes down and brings them back, while their applications write."""

    def __init__(self, trial: Trial, applications: list[Application]) -> None:
        self.trial, self.applications = trial, applications
        self.chance = random.Random(trial.options.seed)
        self.outages: dict[str, Callable[[list[Node]], object]] = {
            "restart": self.stop, "kill": kill_together, "power cut": self.cut_power}

    def kinds(self) -> Iterator[str]:
        """The first four are all different. Snapshots are rarer, because each takes a long outage."""
        while True:
            for deck in ([*self.outages, SNAPSHOT], [*self.outages] * 2):
                yield from self.chance.sample(deck, len(deck))

    def strike(self, kind: str) -> list[Node]:
        """Returns the nodes that were down, once they are ready again."""
        nodes = self.chance.sample(self.trial.nodes, self.chance.choice([1, 1, 1, 2, 2, 3]))
        if kind == SNAPSHOT:
            self.return_by_snapshot(nodes[0], nodes[1:])
        else:
            self.outages[kind](nodes)
            self.bring_back(nodes)
        self.trial.faults[kind] += 1
        return nodes

    @staticmethod
    def stop(nodes: list[Node]) -> None:
        """With SIGTERM, all at once."""
        with ThreadPoolExecutor() as pool:
            list(pool.map(Node.stop, nodes))

    def cut_power(self, nodes: list[Node]) -> None:
        """The applications are back before their nodes."""
        struck = [one for one in self.applications if one.node in nodes]
        kill_together([*nodes, *struck])
        self.check_processes()
        for one in struck:
            one.node.lose_power(random.Random(self.chance.random()))  # it draws as often as the files demand
            one.start()

    def return_by_snapshot(self, lagging: Node, also: list[Node]) -> None:
        """One node stays down until the others have compacted what it lacks. Then `also` fail, too."""
        outage = self.chance.choice(list(self.outages.values()))
        outage([lagging])
        others = [node for node in self.trial.nodes if node is not lagging]
        installs = lagging.said().count(INSTALLED)
        self.await_compaction(others)
        outage(also)
        self.bring_back([lagging, *also])
        wait(lambda: lagging.said().count(INSTALLED) > installs, f"{lagging.name} to install a snapshot", 60, 0.2)

    def await_compaction(self, nodes: list[Node]) -> None:
        """Its limit counts updates, since a slow machine fills the logs slowly."""
        needed = segments(self.trial.nodes)
        for _ in range(COMPACTED_AFTER // ROWS):
            if any(min(starts) > max(needed.get(log, starts)) for log, starts in segments(nodes).items()):
                return
            self.await_updates(ROWS)
        raise RuntimeError(f"no Raft log was compacted during {COMPACTED_AFTER:,} updates of each application")

    def bring_back(self, nodes: list[Node]) -> None:
        """Every application commits both before and after the start."""
        self.let_write()
        for node in nodes:
            node.start()
        self.trial.await_ready(limit=SETTLE_LIMIT)
        self.let_write()

    def let_write(self) -> None:
        """For a random number of updates, so that the next fault can meet a node that still has a backlog."""
        self.await_updates(self.chance.randint(1, ROWS // 2))

    def await_updates(self, more: int) -> None:
        """Of each application."""
        for one, count in [(one, one.committed() + more) for one in self.applications]:
            one.await_updates(count)
        self.check_processes()

    def check_processes(self) -> None:
        """An error if one has ended by itself."""
        if ended := failures([*self.trial.nodes, *self.applications]):
            raise RuntimeError("; ".join(ended))


def play(trial: Trial, applications: list[Application]) -> Counter[str]:
    """Prints a line for each fault; counts by kind those that took several nodes down."""
    faults, begun = Faults(trial, applications), time.monotonic()
    several: Counter[str] = Counter()
    print(f"  --seed {trial.options.seed}", flush=True)
    faults.let_write()
    for number, kind in zip(range(1, trial.options.faults + 1), faults.kinds()):
        nodes = faults.strike(kind)
        several[kind] += len(nodes) > 1
        print(f"  {number}/{trial.options.faults} at {time.monotonic() - begun:.0f} s:"
              f" {kind}, nodes {[node.number for node in nodes]};"
              f" {sum(one.committed() for one in applications):,} updates,"
              f" {sum(len(one.reverts()) for one in applications):,} reverted", flush=True)
    return several


def restarts(trial: Trial) -> Outcome:
    """Each application checks the former value at every update, so a later write hides no revert."""
    preloaded = power.library(str(trial.home))
    for node in trial.nodes:
        node.create(SCHEMA)
        node.disk = power.Disk(node.home, preloaded)
    trial.begin("")
    applications = [Application(node, trial.home) for node in trial.nodes]
    try:
        for one in applications:
            one.start()
        several = play(trial, applications)
        for one in applications:
            one.finish()
    finally:
        kill_together(applications)
    trial.settle()
    lost = [line for one in applications for line in one.reverts() + one.missing(trial)]
    logged = [f"the conflict log of {node.name} has {dict(Counter(entry['reason'] for entry in entries))}"
              for node in trial.nodes if (entries := node.conflicts())]
    counts = ", ".join(f"{kind}: {count} ({several[kind]} of several nodes)"
                       for kind, count in sorted(trial.faults.items()))
    return trial.outcome(f"{len(lost):,} of {sum(one.committed() for one in applications):,} updates lost; {counts}",
                         logged + lost)
