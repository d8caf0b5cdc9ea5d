"""Runs the load, the faults and the readers; judges; reports."""
import functools
import os
import random
import sqlite3
import subprocess
import sys
import time
from collections import Counter
from urllib.parse import quote

from .. import command
from ..feeding.progress import await_sink
from ..feeding.sinks import follow_files
from ..program import ProgramEnded, failures, kill_together
from . import blog, coverage, elle, fates, journal, judge, mixed, report, rows, surroundings
from .faults import Faults
from .health import Health
from .history import Anomaly, Passed, Snapshot, committed
from .load import LoadedCluster
from .losses import Losses
from .operations import Operations, post
from .options import parse, parser
from .planted import environment as without_rule
from .serial import run as serial
from .site import Site

SEARCH_SECONDS = 150  # after them no further run looks for a planted bug
GROUPS = ("processes", "operations", "losses", "network", "full", "clocks")
NO_PROOF = ("not exercised", "slow", "error", "unbounded")  # of a planted bug


def options():
    """Those of scripts/torture."""
    made = parser("torture", """\
Checks Marmot's guarantees on real processes, under load and faults: see docs/reference/performance.md#reliability.

  processes   kills, pauses and restarts of nodes and applications
  operations  joins, removals, moves, drains, resharding, backups, migrations
  losses      files, raft directories and servers that are lost, set back or damaged
  network     partitions, also one-way; late, lost and doubled frames (Linux, as root; needs iproute2)
  full        full disks (Linux, as root)
  clocks      clocks that jump (needs a C compiler)
  power       losses of power (needs a C compiler); not with losses, full or clocks

Beside each node two applications write and one reads; what they saw is judged in the end. Exit code 0: no anomaly.

With --writers primary they write as fast as they can, through the proxies and into any file that allows it, and the
history must be that of a single server. The faults are processes, operations (handovers), network and clocks.""")
    made.add_argument("--writers", choices=("all", "primary"), default="all", help="of the cluster (%(default)s)")
    made.add_argument("--mixed", action="store_true",
                      help="the simulator's workloads with default options; a plain SQLite file is the oracle")
    made.add_argument("--postgres", action="store_true",
                      help="with --mixed: PostgreSQL applies the feed, with the same constraints")
    made.add_argument("--witness", action="store_true", help="with --writers primary: the last node is a witness")
    made.add_argument("--faults", type=lambda text: text.split(","),
                      help="some of those above, with commas (all but power)")
    made.add_argument("--minutes", type=float, default=5,
                      help="how long they last at least; each kind happens at least once (%(default)s)")
    made.add_argument("--rate", type=float, default=20,
                      help="transactions, and snapshots, per second and node (%(default)s)")
    made.add_argument("--recovery", type=float, default=120, metavar="SECONDS",
                      help="replication counts as hung if it has not resumed so long after a fault (%(default)s)")
    made.add_argument("--short", action="store_true", help="only the basic faults of processes, and no feed")
    made.add_argument("--other-version", metavar="LAUNCHER",
                      help="nodes also change to this `marmot` of the same format, and back")
    made.add_argument("--report", metavar="NAME",
                      help="write pages of this name, in Markdown and HTML, and the history for Elle")
    made.add_argument("--plant", nargs="+", metavar="RULE",
                      help="leave out each of these rules of the protocol in turn; exit code 0: each gap was found")
    made.add_argument("--lying-disk", action="store_true",
                      help="with power: syncing does nothing, so that anomalies are due")
    return made


class Run:
    """One run of the checker. Confined to the main thread."""

    def __init__(self, chosen, home, site):
        self.chosen = chosen
        self.random = random.Random(chosen.seed)
        # With short logs, a node that was away needs a snapshot.
        site.build(home, chosen, *([] if chosen.short else [
            f"--sink=log file:{home}/events rotate-size=16MiB", f"--max-log-entries={(10_000, 300)[chosen.seed % 2]}"]))
        self.cluster = site.enter_context(LoadedCluster(home, site.nodes, chosen.seed, chosen.rate))
        self.faults = Faults(self.cluster, self.random, chosen.short, chosen.recovery)
        self.health = Health(self.cluster, self.faults.recoveries)
        self.kinds = self._kinds(site)
        self.passed = []
        self.anomalies = []
        self.tables = {"Run": Counter()}

    def _kinds(self, site):
        operations = Operations(self.faults, site.guest)
        groups = {"processes": self.faults.of_processes(), "power": self.faults.of_power(),
                  "operations": operations.kinds(), "losses": Losses(self.faults, self.health.excused).kinds(),
                  "network": surroundings.of_network(self.faults, site.switch),
                  "full": surroundings.of_full_disks(self.faults, self.health.excused),
                  "clocks": surroundings.of_clocks(self.faults)}
        kinds = {kind: act for group in self.chosen.faults for kind, act in groups[group].items()}
        if self.chosen.other_version:
            kinds["rolling change of version"] = functools.partial(operations.upgrade, self.chosen.other_version)
        return kinds

    def steps(self):
        """What the run consists of."""
        return [self.play, self.judge, *([] if self.chosen.short else [self.follow_feed])]

    def applications(self):
        """The processes that use the files."""
        return self.cluster.writers + self.cluster.blogs + self.cluster.readers

    def last_anomalies(self):
        """Of the whole run."""
        return self.health.anomalies()

    def start_load(self):
        """Starts the nodes and their applications."""
        cluster = self.cluster
        cluster.start()
        cluster.nodes[0].ask(f"/api/v1/policy/change?add={quote(rows.POLICY)}", 30, "POST")
        for node in cluster.nodes:
            node.barrier(30)
        for index in range(len(cluster.nodes)):
            cluster.start_writer(index)
            cluster.start_reader(index)

    def play(self):
        """Load and faults, then a barrier on every node."""
        cluster, short = self.cluster, self.chosen.short
        self.start_load()
        begin, kind, took = time.monotonic(), None, None
        for kind in self.faults.play(self.kinds, begin + self.chosen.minutes * 60):
            waits = self.random.random() < (0.5 if short else 0.7) or self.faults.over  # else faults overlap
            took = self.health.recover(kind, self.faults.over) if waits else None
            self.tables["Run"]["seconds of faults"] = round(time.monotonic() - begin)
            if self.random.random() < 0.3 and took:
                self.compare()
            time.sleep(self.random.uniform(0.1, 0.5 if short else 2))
            self.complain()
            if self.random.random() < 0.3:
                self.barrier(self.random.choice(cluster.nodes))
            if self.anomalies:
                break
        if not took:
            self.health.recover(kind)
        cluster.finish(cluster.writers + cluster.blogs, "stop-writing")
        for node in cluster.nodes:
            called = time.monotonic()
            node.tell("barrier", "--timeout=120s")
            self.passed.append(Passed(node.number, called, time.monotonic()))
        time.sleep(0.2)
        cluster.finish(cluster.readers, "stop-reading")
        self.complain()

    def compare(self):
        """All files at one position, while the writes go on."""
        found = post(self.cluster.nodes[0], "verify")["report"]
        self.tables["Run"]["comparisons at a fence"] += 1
        if not found["equal"]:
            self.anomalies.append(Anomaly("unequal", f"at a fence: {found}"))

    def complain(self):
        """Programs must not fail: neither a node nor an application."""
        failed = [Anomaly("failed", text) for text in failures(self.cluster.programs())]
        self.anomalies += [anomaly for anomaly in failed if anomaly not in self.anomalies]

    def barrier(self, node):
        """In the middle of faults it may fail, or last too long."""
        called = time.monotonic()
        if node.barrier(20):
            self.passed.append(Passed(node.number, called, time.monotonic()))

    def judge(self):
        """Collects what was recorded and judges it."""
        cluster = self.cluster
        lines, reads, posts = (
            [line for n in cluster.origins for line in journal.read(cluster.path(f"{kind}-{n}.jsonl"))]
            for kind in ("writes", "reads", "posts"))
        snapshots = [Snapshot.of(line) for line in reads]
        contents = {node.number: rows.read_contents(node.db) for node in cluster.nodes}
        spines = {n: {(row[0][1], row[1][1]): row[2][1] for row in tables["tx"]} for n, tables in contents.items()}
        history, wrong = committed(cluster.origins, lines, spines)
        logs = self.conflict_logs()
        self.anomalies += wrong + judge.all_of(history, snapshots, self.passed, fates.undone(history, logs))
        self.anomalies += fates.unequal(contents)
        if self.chosen.report:
            elle.write(self.chosen.report + ".edn", history, lines + reads)
        self.anomalies += fates.unequal_logs(logs)
        alive = {n: {row[column][1] for table, column in (("contested", 1), ("name", 3)) for row in tables[table]}
                 for n, tables in contents.items()}
        self.anomalies += fates.lost(history, alive, logs) + fates.false_conflicts(history, logs)
        self.anomalies += fates.unequal({node.number: rows.read_schema(node.db) for node in cluster.nodes})
        self.anomalies += [anomaly for node in cluster.nodes for anomaly in blog.judge(node, posts)]
        self.settled()
        self.covered(history, lines, snapshots, logs)
        self.tables["Posts"] = Counter(line["way"] for line in posts)

    def follow_feed(self):
        """A file that is made of the feed alone must be equal, too."""
        first, path = self.cluster.nodes[0], self.cluster.path("follower.db")
        await_sink(first, "log")
        try:
            ids = follow_files(self.cluster.path("events"), path)
        except AssertionError as e:
            self.anomalies.append(Anomaly("feed", str(e)))
            return
        self.tables["Run"].update({"events of the feed": len(set(ids)), "events sent again": len(ids) - len(set(ids))})
        self.anomalies += fates.unequal({"1": rows.read_contents(first.db), "of the feed": rows.read_contents(path)})

    def conflict_logs(self):
        """The nodes tell each other what they know of conflicts within seconds."""
        end = time.monotonic() + 30
        while True:
            logs = {node.number: [conflict(entry) for entry in node.conflicts() if entry["table"] != "post"]
                    for node in self.cluster.nodes}  # posts are judged by their keys
            if not fates.unequal_logs(logs) or time.monotonic() > end:
                return logs
            time.sleep(1)

    def settled(self):
        """At the end nothing is under way, aside or damaged."""
        for node in self.cluster.nodes:
            status = node.status()
            for field in ("pendingChanges", "changeSetsInFlight", "heldRows", "parkedRows"):
                if int(status.get(field, 0)) != 0:
                    self.anomalies.append(Anomaly("unsettled", f"node {node.number}: {field} is {status[field]}"))
            integrity = rows.integrity(node.db)
            if integrity != "ok":
                self.anomalies.append(Anomaly("damaged", f"node {node.number}: {integrity}"))

    def covered(self, history, lines, snapshots, logs):
        """Notes how often everything happened."""
        chains = coverage.chains(history)
        self.tables["Run"].update({
            "transactions": len(history.transactions),
            "of them not acknowledged": sum(tx.acked is None for tx in history.transactions),
            "of them had seen new ones of others": chains,
            **{f"seconds of the longest {what}": max((line["took"] for line in lines if line["t"] == kind), default=0)
               for what, kind in (("transaction", "ack"), ("checkpoint", "checkpoint"))},
            "recoveries with slowed writers": self.cluster.eased,
            "snapshots read": len(snapshots), "barriers passed": len(self.passed)})
        faults, operations, conflicts = (
            self.faults.coverage(self.kinds, history), coverage.operations(history), coverage.conflicts(logs))
        self.tables |= {"Faults": faults, "Operations": operations, "Conflict log entries": conflicts}
        required = faults | {"reads": len(snapshots), "chains": chains}
        if not self.chosen.short:
            required |= operations | conflicts
        self.anomalies += [Anomaly("not exercised", f"{kind}: run longer") for kind, number in required.items()
                           if number == 0]

    def report(self):
        """Prints what happened, and writes the pages."""
        report.conclude(self, self.tables | {"At most": self.health.most})


def conflict(entry):
    """An entry of the conflict log as the judge wants it."""
    uid = next((v["value"] for v in entry.get("losing", ()) if v["column"] == "uid"), fates.NO_IMAGE)
    key = entry["key"][0]["value"]
    return fates.Conflict(entry["table"], uid, entry.get("winningOrigin", 0), entry["reason"],
                          entry.get("losingOrigin", 0), int(entry.get("position", 0)), int(key) if key.isdigit() else 0)


def torture(chosen, home, planted=None):
    """One run. What was recorded is judged also when the end was not reached."""
    with Site() as site:
        kind = mixed.MixedRun if chosen.mixed else serial.PrimaryRun if chosen.writers == "primary" else Run
        run = kind(chosen, home, site)
        for node in site.nodes if planted else ():
            node.variables.update(without_rule(os.path.dirname(home), planted))
            # Entries that are applied one by one meet more of the rules than those that gather.
            node.options.append("--apply-wait-millis=0")
        for step in run.steps():
            try:
                step()
            except (RuntimeError, OSError, sqlite3.Error, subprocess.TimeoutExpired) as e:
                run.anomalies.append(Anomaly("failed" if isinstance(e, ProgramEnded) else "stuck", str(e)))
                kill_together(run.applications())
        run.anomalies += run.last_anomalies() + run.faults.recoveries.slow
    return run


def plant(chosen, home, rule):
    """An error unless one of a few runs without this rule goes to its end, and finds something wrong with the rows."""
    begin = time.monotonic()
    while time.monotonic() - begin < SEARCH_SECONDS:
        kinds = Counter(anomaly.kind for anomaly in torture(chosen, f"{home}/{rule}-{chosen.seed}", rule).anomalies)
        if kinds.keys() - NO_PROOF and not kinds.keys() & {"stuck", "failed"}:
            print(f"without {rule}: found after {time.monotonic() - begin:.0f} s: {dict(kinds)}", flush=True)
            return
        chosen.seed += 1
    raise RuntimeError(f"nothing was found without {rule}, or the runs broke off")


def main():
    """scripts/torture."""
    made = options()
    chosen = parse(made)
    if chosen.mixed and (chosen.writers != "all" or chosen.nodes != 3):
        made.error("cannot use --mixed with --writers or --nodes: it has three nodes, and switches their mode itself")
    if chosen.postgres and not chosen.mixed:
        made.error("cannot use --postgres without --mixed")
    possible = mixed.GROUPS if chosen.mixed else serial.GROUPS if chosen.writers == "primary" else GROUPS
    chosen.faults = ["processes"] if chosen.short else chosen.faults or possible
    if chosen.writers == "all" and "power" in chosen.faults and not chosen.mixed:
        possible = ("power", "processes", "operations", "network")
    if chosen.writers == "all" and chosen.witness:
        made.error("cannot use --witness without --writers primary")
    if set(chosen.faults) - set(possible):
        made.error(f"cannot mix {','.join(chosen.faults)}: choose from {', '.join(possible)}")
    print(f"seed {chosen.seed}, {chosen.nodes} nodes, {chosen.minutes:g} minutes", flush=True)
    with command.folder(chosen.dir, "check") as home:
        for rule in chosen.plant or ():
            plant(chosen, home, rule)
        if not chosen.plant:
            run = torture(chosen, home)
            run.report()
            if run.anomalies:
                sys.exit(1)
