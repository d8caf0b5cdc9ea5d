"""Plays faults against the primary under load, and collects the evidence."""
import argparse
import contextlib
import json
import random
import time
from collections import Counter
from typing import Any, Callable

from ...node import Node
from ...program import failures
from .. import journal, report, rows, surroundings
from ..faults import Faults
from ..health import failures_and_errors
from ..history import Anomaly
from ..site import Site
from . import judge, workload
from .cluster import PrimaryCluster

GROUPS = ("processes", "operations", "network", "clocks")


class PrimaryFaults(Faults):
    """Most faults hit the primary. Confined to the main thread."""

    def __init__(self, cluster: PrimaryCluster, chance: random.Random, recovery_limit: float) -> None:
        super().__init__(cluster, chance, False, recovery_limit)
        self.handovers: list[judge.Handover] = []

    def some(self, number: int) -> list[Node]:
        nodes = super().some(len(self.cluster.nodes))
        if self.random.random() < 0.75:
            primary = self.cluster.primary()
            nodes.sort(key=lambda node: node is not primary)
        return nodes[:number]

    def delay(self, longest: float) -> None:
        time.sleep(self.random.uniform(0, min(longest, 1.5)))  # a start takes longer than the lease anyway

    def of_processes(self) -> dict[str, Callable[[], Any]]:
        return {"kill": self.kill, "kill two at once": self.kill_two, "kill all at once": self.kill_all,
                "pause": self.pause, "pause one, kill another": self.pause_and_kill, "stop and start": self.stop}

    def hand_over(self) -> bool:
        """Moves the primary role three times; whether any move was done."""
        done = len(self.handovers)
        for _ in range(3):
            self.cluster.await_replicating()
            primary = self.cluster.primary()
            target = self.random.choice([node for node in self.cluster.servers if node is not primary])
            begin = time.monotonic()
            try:
                before = target.status()["primary"]["term"]
                moved = json.loads(target.ask(f"/api/v1/primary/move?to={target.number}", 60, "POST"))
            except OSError as e:
                self.note(f"no handover to {target.name}: {e}")
                continue
            if int(moved["term"]) == int(before) + 1:  # else an election came in between
                self.handovers.append(judge.Handover(begin, time.monotonic()))
            self.note(f"{target.name} took over in {time.monotonic() - begin:.2f} s")
            self.delay(1)
        return len(self.handovers) > done


class PrimaryRun:
    """One run of the checker. Confined to the main thread."""

    def __init__(self, chosen: argparse.Namespace, home: str, site: Site) -> None:
        self.chosen = chosen
        site.build(home, chosen, "--writers=primary", "--max-conflicts=10000000",
                   f"--max-log-entries={(10_000, 300)[chosen.seed % 2]}")
        self.cluster = site.enter_context(PrimaryCluster(home, site.nodes, chosen.witness))
        self.faults = PrimaryFaults(self.cluster, random.Random(chosen.seed), chosen.recovery)
        groups = {"processes": self.faults.of_processes(), "operations": {"handovers": self.faults.hand_over},
                  "network": surroundings.of_network(self.faults, site.switch),
                  "clocks": surroundings.of_clocks(self.faults)}
        self.kinds = {kind: act for group in chosen.faults for kind, act in groups[group].items()}
        self.anomalies: list[Anomaly] = []
        self.counts: Counter[str] = Counter()

    def steps(self) -> list[Callable[[], None]]:
        """What the run consists of."""
        return [self.play, self.examine]

    def applications(self) -> list[Any]:
        """The processes that use the files."""
        return self.cluster.applications

    def play(self) -> None:
        """Load and faults, then a barrier on every server."""
        cluster = self.cluster
        cluster.start()
        for process in cluster.applications:
            process.start()
        begin = time.monotonic()
        unmeasured = None
        for kind in self.faults.play(self.kinds, begin + self.chosen.minutes * 60):
            unmeasured = None
            if self.faults.random.random() < 0.7:
                self.faults.recoveries.measure(kind, cluster.await_replicating)
            else:  # the next fault overlaps it
                unmeasured = kind, cluster.await_replicating, time.monotonic()
            time.sleep(self.faults.random.uniform(0.5, 2))
            self.counts["seconds of faults"] = round(time.monotonic() - begin)
            if failures(cluster.programs()):
                break
        if unmeasured:
            self.faults.recoveries.measure(*unmeasured)
        cluster.finish("writer", "web")
        cluster.await_barriers(*cluster.servers, limit=120)
        cluster.finish("reader")

    def examine(self) -> None:
        """Collects what was recorded and judges it."""
        evidence = judge.Evidence(handovers=self.faults.handovers)
        for process in self.cluster.applications:
            for line in journal.read(process.task.journal):
                self._note(evidence, line)
        for node in self.cluster.servers:
            with contextlib.closing(node.connect()) as db:
                evidence.files[node.number] = workload.contents(db)
            if (integrity := rows.integrity(node.db)) != "ok":
                self.anomalies.append(Anomaly("damaged", f"{node.name}: {integrity}"))
            # Each row counts once, on the node that rolled it back.
            evidence.logged += [
                judge.Logged(entry["table"], next((v["value"] for v in entry["losing"] if v["column"] == "uid"), ""),
                             entry["reason"]) for entry in node.conflicts()
                if entry["losingOrigin"] == node.number or entry["reason"] != "ROLLED_BACK"]
        self.anomalies += judge.all_of(evidence)
        required = {"commits": len(evidence.commits), "rolled back": len(evidence.rolled_back()),
                    **{what: self.counts[what] for what in (
                        "acknowledged by proxy", "acknowledged by position", "writes refused", "states read")}}
        self.counts = Counter({**self.counts, **required, "handovers": len(evidence.handovers),
                               "terms": int(self.cluster.servers[0].status()["primary"]["term"])})
        self.anomalies += [Anomaly("not exercised", f"{what}: run longer")
                           for what, count in (required | self._faults()).items() if count == 0]

    def _note(self, evidence: judge.Evidence, line: dict[str, Any]) -> None:
        if line["t"] == "commit":
            evidence.commits.append(judge.Commit(line["uid"], line["node"], workload.State(*line["before"]),
                                                 line["digest"], line["begin"]))
        elif line["t"] == "ack":
            evidence.acks.update(dict.fromkeys(line["uids"], line["at"]))
            self.counts[f"acknowledged by {line['by']}"] += len(line["uids"])
        elif line["t"] == "read":
            evidence.reads.setdefault(line["node"], []).append(workload.State(*line["state"]))
            self.counts["states read"] += 1
        else:
            self.counts["writes refused"] += 1

    def _faults(self) -> dict[str, int]:
        return {kind: self.faults.count[kind] for kind in self.kinds}

    def last_anomalies(self) -> list[Anomaly]:
        """Programs that ended, and errors in the logs of the nodes."""
        return failures_and_errors(self.cluster)

    def report(self) -> None:
        """Prints what happened, and writes the pages."""
        report.conclude(self, {"Run": self.counts, "Faults": self._faults()})
