"""The simulator's workloads and oracle on real nodes with default options (docs/internals/testing.md#the-simulator)."""
import argparse
import contextlib
import functools
import os
import random
import re
import subprocess
import time
from collections import Counter
from typing import Any, Callable, Optional

from ..cluster import Cluster
from ..feeding.strict import StrictConsumer, install
from ..measuring.postgres import Postgres
from ..migrating.single_writer import settle
from ..node import Node, marmot, wait
from ..program import Program, ProgramEnded
from ..tools import output
from . import report, surroundings
from .faults import Faults
from .health import failures_and_errors
from .history import Anomaly
from .planted import NODE
from .site import Site

GROUPS = ("processes", "network", "clocks")
PACKAGE = "dev.marmot.node.simulation.oracle"
LIMIT = 180  # seconds in which a healed cluster must be idle


class Applications(Program):
    """The Java process that writes to all files and judges them."""

    process: subprocess.Popen[str]

    def start(self, home: str, seed: int, nodes: list[Node]) -> None:
        """Compiles it against the shipped jar, and starts it."""
        marmot("--version")  # builds the jar if there is none
        jar, classes = str(NODE / "target/marmot.jar"), f"{home}/oracle"
        folder = NODE.joinpath("engine/src/test/java", *PACKAGE.split("."))
        sources = [source for source in folder.glob("[A-Z]*.java") if not source.stem.endswith("Test")]
        output("javac", "--release", "25", "-proc:none", "-cp", jar, "-d", classes, *map(str, sources))
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(  # pylint: disable=consider-using-with
                ["java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", f"-Djava.io.tmpdir={classes}",
                 "-cp", os.pathsep.join([classes, jar]), f"{PACKAGE}.TortureApplications", str(seed),
                 *(node.db for node in nodes)], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True)

    def tell(self, command: str, node: int = 0) -> list[str]:
        """The lines of its reply."""
        assert self.process.stdout
        print(command, node, file=self.process.stdin, flush=True)
        reply: list[str] = []
        for line in self.process.stdout:
            if line == "\n":
                return reply
            reply.append(line.rstrip())
        raise ProgramEnded(f"the applications have ended; see {self.log}")


class MixedCluster(Cluster):
    """Three nodes whose mode can change."""

    def __init__(self, home: str, nodes: list[Node]) -> None:
        super().__init__(nodes)
        self.home, self.origins = home, [node.number for node in nodes]
        self.applications = Applications("applications", f"{home}/applications.log")

    def term(self) -> tuple[int, int]:
        """Its number, and its primary or 0."""
        primary = self.nodes[0].status().get("primary", {})
        return int(primary.get("term", 0)), primary.get("primary", 0)

    def central(self) -> int:
        """The node that network faults prefer."""
        return self.term()[1] or int(self.nodes[0].leaders()[0])

    def await_replicating(self) -> None:
        """Returns when all nodes are ready."""
        self.await_ready(limit=LIMIT)

    def is_idle(self) -> bool:
        """Whether a round of barriers has found nothing to do, and no table awaits a comparison."""
        before = [progress(node) for node in self.nodes]
        if problems := settle(self.nodes, LIMIT):
            raise RuntimeError(problems[0])
        return (before == [progress(node) for node in self.nodes] and len({one[0] for one in before}) == 1
                and not any(b"may differ on other nodes" in node.ask("/readyz") for node in self.nodes))

    def programs(self) -> list[Program]:
        return [*self.nodes, self.applications]


def progress(node: Node) -> Any:
    """The position in a node's file, and the newest row of its change log."""
    with contextlib.closing(node.connect()) as db:
        return db.execute("SELECT position, (SELECT max(seq) FROM __marmot_change_log) FROM __marmot_state").fetchone()


def fallbacks(node: Node) -> float:
    """How many updates the node's process has sent whole."""
    (count,) = re.findall(rb"(?m)^marmot_merge_fallbacks_total.* (\S+)$", node.ask("/metrics"))
    return float(count)


class MixedRun:
    """Rounds of writes, each with at most one fault. Confined to the main thread."""

    def __init__(self, chosen: argparse.Namespace, home: str, site: Site) -> None:
        self.chosen = chosen
        if chosen.postgres:
            install()
        site.build(home, chosen, *["--feed"] * chosen.postgres)
        self.servers = site.enter_context(Postgres("", count=1)).servers if chosen.postgres else []
        self.consumers: list[StrictConsumer] = []
        self.cluster = site.enter_context(MixedCluster(home, site.nodes))
        self.tell = self.cluster.applications.tell
        faults = self.faults = Faults(self.cluster, random.Random(chosen.seed), chosen.short, chosen.recovery)
        processes = {"kill": faults.kill, "pause": faults.pause, "stop and start": faults.stop}
        if not chosen.short:
            processes |= {"kill two at once": faults.kill_two, "kill all at once": faults.kill_all,
                          "rolling restart": self.restart_in_turn}
        groups = {"processes": processes, "network": surroundings.of_network(faults, site.switch),
                  "clocks": surroundings.of_clocks(faults)}
        self.kinds = {kind: act for group in chosen.faults for kind, act in groups[group].items()}
        self.anomalies: list[Anomaly] = []
        self.counts: Counter[str] = Counter()

    def steps(self) -> list[Callable[[], None]]:
        """What the run consists of."""
        return [self.play]

    def applications(self) -> list[Program]:
        """The processes that use the files."""
        return [self.cluster.applications]

    def play(self) -> None:
        """Every second round has no fault."""
        cluster = self.cluster
        cluster.applications.start(cluster.home, self.chosen.seed, cluster.nodes)
        counters = self.tell("counters")
        cluster.start()
        cluster.nodes[0].tell("policy", "add", "counter", *counters)
        wait(cluster.is_idle, "an idle cluster", LIMIT)
        self.consumers = [StrictConsumer(server.db, cluster.nodes) for server in self.servers]
        self.follow_feed()
        rounds = {kind: functools.partial(self.round, kind) for kind in self.kinds}
        for _ in self.faults.play(rounds, time.monotonic() + self.chosen.minutes * 60):
            if not self.anomalies:
                self.round(None)
            if self.anomalies:
                break
        self.counts.update({event: int(count) for event, count in (line.split("=") for line in self.tell("counts"))})

    def round(self, fault: Optional[str]) -> Any:
        """Returns what the fault returns."""
        cluster = self.cluster
        before = [(node.process.pid, fallbacks(node)) for node in cluster.nodes]
        term, primary = cluster.term()
        workloads = self.tell("begin", primary)
        time.sleep(0.5)
        if "MODE_SWITCHES" in workloads and (primary or self.faults.random.random() < 0.25):
            self.switch(primary)
            term += 1
        if fault and cluster.term()[1]:
            self.tell("mark")
            if cluster.nodes[0].barrier(5):
                self.tell("confirm")
        happened = self.kinds[fault]() if fault else None
        over = time.monotonic()
        time.sleep(1)
        self.tell("pause")
        if fault:
            self.faults.recoveries.measure(fault, lambda: cluster.await_barriers(limit=LIMIT), over)
        cluster.await_replicating()
        wait(cluster.is_idle, "an idle cluster", LIMIT)
        for node, (process, whole) in zip(cluster.nodes, before):
            if cluster.term()[0] > term:
                self.tell("fenced", node.number)
            if fallbacks(node) > (whole if node.process.pid == process else 0):
                self.tell("whole", node.number)
        self.anomalies += [Anomaly("oracle", line) for line in self.tell("judge")]
        self.follow_feed()
        return happened

    def follow_feed(self) -> None:
        """With --postgres; call while the cluster is idle."""
        for consumer in self.consumers:
            consumer.catch_up()
            self.counts |= consumer.counts

    def restart_in_turn(self) -> bool:
        """Restarts each node once the one before it is ready again."""
        for node in self.cluster.nodes:
            node.stop()
            node.start()
            self.cluster.await_replicating()
        return True

    def switch(self, primary: int) -> None:
        """Changes the mode under load."""
        node = self.cluster.nodes[primary - 1] if primary else self.faults.some(1)[0]
        mode = "all" if primary else "primary"
        self.tell("primary", node.number)
        try:
            node.tell("writers", mode)
        except RuntimeError as failure:
            # The command waits for seconds only. A node with a large backlog applies the term later.
            if "a node has not applied the new term" not in str(failure):
                raise
            self.counts["switches that the command could not confirm"] += 1
            self.cluster.await_barriers(limit=LIMIT)
        self.counts["workload: MODE_SWITCHES"] += 1

    def last_anomalies(self) -> list[Anomaly]:
        """Programs that ended, and errors in the logs of the nodes."""
        return failures_and_errors(self.cluster)

    def report(self) -> None:
        """Prints what happened, and writes the pages."""
        report.conclude(self, {"Run": self.counts, "Faults": self.faults.count})
