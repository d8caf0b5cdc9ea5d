"""The failovers of one application on one cluster, and the verdict."""
import contextlib
import itertools
import os
import random
import sqlite3
import time
from dataclasses import dataclass, field
from pathlib import Path
from typing import Callable

from .. import power
from ..cluster import Cluster, introduce
from ..compatibility.driver import Site, Supervisable
from ..compatibility.scenario import running
from ..guarantees.rows import integrity
from ..migrating import contents, single_writer
from ..node import wait
from ..program import failures
from . import judge, load
from .judge import Write
from .server import APPLICATION_PORTS, PROXY_PORT, Machine, Witness
from .workload import Entrance, Workload

LIMIT = 90  # seconds for each thing that must happen
COMPARISONS = 5


@dataclass(frozen=True)
class Plan:
    """What to run. bypass: clients talk to the application directly, so writes must get lost."""
    faults: list[str]
    minutes: float
    witness: bool
    bypass: bool
    packages: Path


@dataclass(frozen=True)
class Failover:
    """Seconds from a fault until another node was the primary, and until a write was acknowledged."""
    fault: str
    elected: float
    served: float


@dataclass(frozen=True)
class Pauses:
    """Those of the application under one process of Marmot, in seconds."""
    count: float
    total: float
    longest: float


@dataclass
class Result:
    """rolled_back: rows of deposed primaries in the conflict log, which every server has."""
    failovers: list[Failover] = field(default_factory=list)
    acknowledged: int = 0
    failed: int = 0
    rolled_back: int = 0
    pauses: dict[int, Pauses] = field(default_factory=dict)
    problems: list[str] = field(default_factory=list)


class Campaign:
    """Runs once, with its files below `home`."""

    machine_type = Machine

    def __init__(self, workload: Workload, plan: Plan, home: Path, chance: random.Random) -> None:
        self.workload, self.plan, self.home, self.chance = workload, plan, home, chance
        self.machines = [self.machine_type(number, str(home / f"n{number}"))
                         for number in range(1, 3 if plan.witness else 4)]
        self.nodes = [*self.machines, *([Witness(3, str(home / "n3"))] if plan.witness else [])]
        port = APPLICATION_PORTS[0] if plan.bypass else PROXY_PORT
        self.load = load.Load(workload, [Entrance(machine, port) for machine in self.machines], home / "history.log")
        self.result = Result()

    def run(self) -> Result:
        """Needs a network from `network.isolate`."""
        end = time.monotonic() + 60 * self.plan.minutes
        self._furnish()
        with contextlib.ExitStack() as stack:
            for node in self.nodes:
                stack.enter_context(node)
            try:
                Cluster(self.nodes).start(LIMIT)
                self._prepare()
                with self.load:
                    self._await_service()
                    for fault in self.plan.faults:
                        self._fail_over(fault)
                        self._await_service()
                        if time.monotonic() > end:
                            break
                self._judge(self.load.acknowledged())
            except (RuntimeError, OSError, sqlite3.Error) as e:
                self.result.problems.append(f"{type(e).__name__}: {e}")
        self.result.acknowledged = len(self.load.acknowledged())
        self.result.failed = len(self.load.attempts) - self.result.acknowledged
        return self.result

    def _furnish(self) -> None:
        """The application exists before the cluster does: every server gets a copy of its file."""
        first = self.home / "first.db"
        first.touch()
        copy = self._copy(first, "first")
        with running(copy):
            self.workload.seed(copy)
        introduce(self.nodes)
        secret, preloaded = os.urandom(24).hex(), power.library(str(self.home))
        for machine in self.machines:
            with contextlib.closing(contents.connect(str(first))) as db, contextlib.closing(machine.connect()) as own:
                db.backup(own)
            machine.supervise(self._copy(Path(machine.db), f"copy{machine.number}"))
            machine.disk = power.Disk(machine.home, preloaded)
        for node in self.nodes:
            node.variables["MARMOT_CLUSTER_SECRET"] = secret

    def _prepare(self) -> None:
        """What has to happen in the running cluster before the load."""

    def _copy(self, database: Path, name: str) -> Supervisable:
        return self.workload.driver(
            Site(database, self.home / name, self.home / "shared", self.plan.packages, APPLICATION_PORTS))

    def _await(self, condition: Callable[[], object], what: str, pause: float = 0.05) -> None:
        wait(lambda: failures(self.nodes) or condition(), what, LIMIT, pause)
        if ended := failures(self.nodes):
            raise RuntimeError("; ".join(ended))

    def _await_service(self) -> None:
        """Until a deposed primary has rolled back, every node is ready and every proxy has acknowledged a write."""
        self._await(lambda: all(machine.barrier(5) for machine in self.machines), "every server to catch up", 0.3)
        self._await(lambda: all(node.ready() for node in self.nodes), "every node to be ready")
        self.load.busy = True
        since, wanted = time.monotonic(), 1 if self.plan.bypass else len(self.machines)
        self._await(lambda: len(self.load.served(since)) >= wanted, "every proxy to acknowledge a write")

    def _primary(self, among: list[Machine]) -> Machine:
        found: list[Machine] = []

        def search() -> bool:
            found.extend(machine for machine in among if machine.is_primary())
            return bool(found)
        self._await(search, "a primary")
        return found[0]

    def _strike(self, victim: Machine, fault: str) -> float:
        """The result is the time at which the fault began."""
        self.load.note(f"{fault} of {victim.name}")
        begun = time.monotonic()
        victim.suffer(fault, self.chance)
        return begun

    def _fail_over(self, fault: str) -> None:
        time.sleep(self.chance.uniform(0.1, 0.5))
        victim = self._primary(self.machines)
        others = [machine for machine in self.machines if machine is not victim]
        begun = self._strike(victim, fault)
        successor = self._primary(others)
        elected = time.monotonic()
        if alive := victim.application():
            self.result.problems.append(f"after {fault}, the application of {victim.name} still ran as {alive}"
                                        f" when {successor.name} was the primary")
        self.load.note(f"{successor.name} is the primary")
        self._await(lambda: self.load.served(elected) - {victim.number}, f"a write after {fault} of {victim.name}")
        self.result.failovers.append(Failover(fault, elected - begun, time.monotonic() - begun))
        self.load.busy = not self.workload.rests
        self.load.note(f"{victim.name} returns")
        victim.recover(fault)

    def _judge(self, acknowledged: list[Write]) -> None:
        problems = self.result.problems
        entrances = [Entrance(machine, PROXY_PORT) for machine in self.machines]
        for write, entrance in zip(acknowledged, itertools.cycle(entrances)):
            problems += self.workload.ask(entrance, write)
        for _ in range(COMPARISONS):  # the application still writes now and then: jobs, times of last use
            if not (differences := self._differences()):
                break
        problems += differences
        self._inspect(acknowledged)
        problems += failures(self.nodes)

    def _inspect(self, acknowledged: list[Write]) -> None:
        """Judges the files of each server."""
        starts = sum(machine.said().count("application started") for machine in self.machines)
        for machine in self.machines:
            with contextlib.closing(contents.connect(machine.db)) as db:
                db.execute("BEGIN")
                found = judge.losses(acknowledged, self.workload.stored(db)) + self.workload.invariants(db, starts)
            if (damage := integrity(machine.db)) != "ok":
                found.append(f"the file is damaged: {damage}")
            reasons = [entry["reason"] for entry in machine.conflicts()]
            self.result.rolled_back = max(self.result.rolled_back, reasons.count("ROLLED_BACK"))
            found += [f"the conflict log has the reason {reason}" for reason in set(reasons) - {"ROLLED_BACK"}]
            self.result.problems += [f"{machine.name}: {line}" for line in found]

    def _differences(self) -> list[str]:
        if unsettled := single_writer.settle(list(self.machines), LIMIT):
            raise RuntimeError(unsettled[0])
        first, *others = [(contents.read(machine.db), machine.name) for machine in self.machines]
        return [line for file, name in others for line in contents.differences(file, first[0], name, first[1])]
