"""The command scripts/check outages."""
import argparse
import contextlib
import itertools
import os
import random
import signal
import subprocess
import sys
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Iterator

from .. import command, network, power
from ..cluster import Cluster, introduce
from ..migrating.single_writer import print_problems
from ..network import RAFT, CabledNode
from ..node import wait
from .campaign import Campaign, Plan
from .server import Machine
from .workloads import WORKLOADS

# Members by their places: the primary, another server, and the third member. The first cannot call the second.
LINKS = ["".join(pair) for pair in itertools.permutations("PST", 2)]
CUTS = [",".join(cut) for size in range(1, len(LINKS) + 1) for cut in itertools.combinations(LINKS, size)]
DISKS = {"disk": "hung", "slow-disk": "slow"}
OTHERS = [*DISKS, "standby-disk", "lock", "application"]
WATCHED = 12  # seconds, in which all reactions to a fault begin
START = 3  # seconds for the application's start
LIMIT = 10 + START
HANG_LIMIT = 60 + START


@dataclass(frozen=True)
class Places:
    """The members at the beginning of a fault."""
    primary: Machine
    standby: Machine
    third: CabledNode

    def at(self, place: str) -> CabledNode:
        """By its letter."""
        return {"P": self.primary, "S": self.standby, "T": self.third}[place]


def whole_links(cut: str) -> list[str]:
    """The pairs of members that can call each other. Each is a majority, and has a server."""
    return [link for link in LINKS if link not in cut.split(",") and link[::-1] not in cut.split(",")]


def _nft(node: CabledNode, script: str) -> None:
    subprocess.run(node.inside("nft", script), check=True)


@contextlib.contextmanager
def cut_links(places: Places, cut: str) -> Iterator[None]:
    """A firewall drops the calls silently."""
    for place in "PST":
        callers = [places.at(link[0]).host for link in cut.split(",") if link[1] == place]
        rules = "".join(f"ip saddr {host} tcp dport {RAFT} drop; " for host in callers)
        _nft(places.at(place), f"table ip cut {{ chain input {{ type filter hook input priority 0; {rules}}}; }}")
    try:
        yield
    finally:
        for place in "PST":
            _nft(places.at(place), "delete table ip cut")


@contextlib.contextmanager
def hung_disk(machine: Machine, how: str = "hung") -> Iterator[None]:
    """No sync returns, or each is slow; see power.c."""
    flag = Path(f"{machine.disk.shadow}.{how}")
    flag.touch()
    try:
        yield
    finally:
        flag.unlink()


@contextlib.contextmanager
def locked_standby(places: Places) -> Iterator[None]:
    """The primary dies while the standby that is next in line has a write transaction open."""
    with contextlib.closing(places.standby.connect()) as db:
        db.execute("BEGIN IMMEDIATE")
        places.primary.kill()
        yield
    places.primary.start()


@contextlib.contextmanager
def hung_application(machine: Machine) -> Iterator[None]:
    """Marmot has to kill it."""
    for pid in machine.application():
        os.kill(pid, signal.SIGSTOP)
    yield


class Outages(Campaign):
    """Judges how long no proxy acknowledges a write."""

    def _fail_over(self, fault: str) -> None:
        primary = self._primary(self.machines)
        standby = next(machine for machine in self.machines if machine is not primary)
        places = Places(primary, standby, next(node for node in self.nodes if node not in (primary, standby)))
        expected = fault in OTHERS or bool(whole_links(fault))
        limit = HANG_LIMIT if fault == "application" else LIMIT
        self.load.note(f"{fault}, with the primary {primary.name}")
        begun = time.monotonic()
        with self._suffering(fault, places):
            time.sleep(WATCHED)
            while expected and not self.load.served(time.monotonic() - 1) and time.monotonic() < begun + 2 * limit:
                time.sleep(0.2)
            times = sorted([begun, *(it.answered for it in self.load.attempts if it.write and it.answered > begun),
                            time.monotonic()])
        outage = max(later - earlier for earlier, later in zip(times, times[1:]))
        print(f"{fault:<20}{outage:>8.1f}{'' if expected else '  no majority is connected'}", flush=True)
        if expected and outage > limit:
            self.result.problems.append(f"{fault}: no write was acknowledged for {outage:.1f} s, limit {limit} s")
        self.load.busy = False

    @staticmethod
    def _suffering(fault: str, places: Places) -> contextlib.AbstractContextManager[None]:
        if fault in (*DISKS, "standby-disk"):
            return hung_disk(places.primary if fault in DISKS else places.standby, DISKS.get(fault, "hung"))
        if fault == "lock":
            return locked_standby(places)
        return hung_application(places.primary) if fault == "application" else cut_links(places, fault)


class BusyMachine(Campaign):
    """Keeps all processors busy for the minutes of its plan. That must cause no failover."""

    def _fail_over(self, fault: str) -> None:
        def history() -> tuple[int, int]:
            return (self.machines[0].status()["primary"]["term"],
                    sum(machine.said().count("application started") for machine in self.machines))
        before, begun = history(), time.monotonic()
        self.load.busy = False
        with contextlib.ExitStack() as stack:
            for _ in range(int(fault)):
                spinner = stack.enter_context(subprocess.Popen([sys.executable, "-c", "while True: pass"]))
                stack.callback(spinner.kill)
            time.sleep(60 * self.plan.minutes)
        failed = sum(not it.write for it in self.load.attempts if it.answered > begun)
        print(f"{fault} busy processes for {self.plan.minutes:g} minutes, load average {os.getloadavg()[2]:.1f}")
        if history() != before or failed:
            self.result.problems.append(f"term and starts went from {before} to {history()}; {failed} requests failed")


def _replicates(node: Machine, seconds: float) -> bool:
    try:
        node.ask("/api/v1/position", seconds)
        return True
    except OSError:
        return False


def _sick_leader(nodes: list[Machine], fault: str) -> None:
    """The leader of the order log has to give that role up, and to say why."""
    sick = nodes[wait(lambda: nodes[0].leaders()[0], "a leader") - 1]
    healthy = [node for node in nodes if node is not sick]
    with hung_disk(sick, DISKS[fault]):
        begun = time.monotonic()
        for node in healthy:
            with contextlib.closing(node.connect()) as db:
                db.execute("INSERT INTO sick DEFAULT VALUES")
        wait(lambda: healthy[0].leaders()[0] not in (0, sick.number), "another leader")
        wait(lambda: all(_replicates(node, LIMIT) for node in healthy), "the healthy nodes to replicate")
        print(f"{fault:<20}{time.monotonic() - begun:>8.1f}", flush=True)
        command.expect("the sick node", str(sick.status().get("reasons" if fault == "disk" else "warnings")),
                       "the disk of its Raft logs")
    wait(lambda: all(node.ready() and node.barrier(5) for node in nodes), "every node to catch up")


def all_writers(faults: list[str], home: Path) -> list[str]:
    """The commits of each node that has a link must reach a majority. Returns the problems."""
    nodes = [Machine(number, str(home / f"n{number}")) for number in (1, 2, 3)]
    introduce(nodes)
    secret, problems = os.urandom(24).hex(), []
    cuts, preloaded = [it for it in faults if it not in OTHERS and whole_links(it)], power.library(str(home))
    with contextlib.ExitStack() as stack:
        for node in nodes:
            node.create("CREATE TABLE t(id INTEGER PRIMARY KEY); CREATE TABLE sick(id INTEGER PRIMARY KEY)")
            node.disk = power.Disk(node.home, preloaded)
            node.variables["MARMOT_CLUSTER_SECRET"] = secret
            stack.enter_context(node)
        Cluster(nodes).start()
        for fault in filter(DISKS.get, faults):
            _sick_leader(nodes, fault)
        for cut in cuts:
            with cut_links(Places(*nodes), cut):
                begun = time.monotonic()
                for node in nodes:
                    with contextlib.closing(node.connect()) as db:
                        db.execute("INSERT INTO t DEFAULT VALUES")
                linked = [node for place, node in zip("PST", nodes) if any(place in it for it in whole_links(cut))]
                served = all(_replicates(node, 2 * LIMIT) for node in linked)
                outage = time.monotonic() - begun
            print(f"{cut:<20}{outage:>8.1f}", flush=True)
            if not served or outage > LIMIT - START:
                problems.append(f"{cut}: a commit was not replicated for {outage:.1f} s")
            wait(lambda: all(node.barrier(5) for node in nodes), "every node to catch up")
        problems += _missing_rows(nodes, len(nodes) * len(cuts))
    return problems


def _missing_rows(nodes: list[Machine], written: int) -> list[str]:
    problems = []
    for node in nodes:
        with contextlib.closing(node.connect()) as db:
            if (rows := db.execute("SELECT count(*) FROM t").fetchone()[0]) != written:
                problems.append(f"{node.name} has {rows} of {written} rows")
    return problems


def options() -> argparse.ArgumentParser:
    """Those of scripts/check outages."""
    parser: argparse.ArgumentParser = command.parser("check outages", f"""\
Runs Huey under --writers primary, --exec and --proxy, and prints for each fault the longest time in which no proxy
acknowledged a write. While two members can call each other, that may be {LIMIT} s, or {HANG_LIMIT} s for an application
that hangs. No acknowledged write may be lost.

A fault is one of {", ".join(OTHERS)}, or a list of cut links such as PS,SP. PS means that the primary cannot call
the standby; T is the third member.

Needs root, iproute2, nftables and a C compiler. Exit code 0: no problem was found.""")
    parser.add_argument("faults", nargs="*", metavar="FAULT", help=f"all {len(OTHERS + CUTS)} by default")
    parser.add_argument("--witness", action="store_true", help="two servers and a witness, not three servers")
    parser.add_argument("--all-writers", action="store_true",
                        help="no primary and no application: commits must reach a majority despite links and disks")
    parser.add_argument("--busy", type=float, metavar="MINUTES",
                        help="instead of faults, keep all processors busy; the primary must stay")
    parser.add_argument("--spinners", type=int, default=2 * (os.cpu_count() or 1), metavar="N",
                        help="processes that do so (%(default)s)")
    return parser


def main() -> None:
    """scripts/check outages."""
    parser = options()
    chosen = parser.parse_args()
    # With a witness, no server is left to take over from the primary while the standby is locked.
    faults = chosen.faults or [it for it in OTHERS + CUTS if it != "lock" or not chosen.witness]
    if unknown := [it for it in faults if it not in OTHERS and not set(it.split(",")) <= set(LINKS)]:
        parser.error(f"unknown fault {unknown[0]}")
    workload = WORKLOADS["huey"]
    with command.folder(chosen.dir, "check") as home:
        workload.driver.install(Path(home))
        network.isolate()
        if chosen.all_writers:
            problems = all_writers(faults, Path(home))
            print_problems(problems, home)
            if problems:
                sys.exit(f"failed; files and logs: {home}")
            return
        if chosen.busy:
            plan = Plan([str(chosen.spinners)], chosen.busy, chosen.witness, False, Path(home))
        else:
            print(f"{'fault':<20}outage s", flush=True)
            plan = Plan(faults, float("inf"), chosen.witness, False, Path(home))
        result = (BusyMachine if chosen.busy else Outages)(workload, plan, Path(home), random.Random()).run()
        print(f"{result.acknowledged} writes acknowledged, {result.failed} failed")
        print_problems(result.problems, home)
        if result.problems:
            sys.exit(f"failed; files and logs: {home}")
