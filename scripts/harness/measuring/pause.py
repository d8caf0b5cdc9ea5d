"""How long replication pauses when the leader of a log falls silent, or is killed: nobody is told."""
import contextlib
import os
import statistics
import threading
import time

from ..cluster import Cluster, introduce
from ..network import CabledNode, ip, isolate
from ..node import wait
from . import report

FAULTS = ("process killed", "process hangs", "cable cut", "power off")
TARGET = 2.0
ON_THE_WAY = 0.4  # seconds


class FailingNode(CabledNode):
    """A node that can fall silent."""

    def silence(self, fault):
        """Nobody hears from the node any more; only when its process is killed are its connections closed."""
        if fault == "process hangs":
            self.pause()
        elif fault != "process killed":
            ip("link", "set", self.plug, "down")
        if fault in ("power off", "process killed"):
            self.kill()

    def back(self, fault):
        """Ends what `silence` began."""
        if fault == "process hangs":
            self.resume()
        else:
            ip("link", "set", self.plug, "up")
        if fault in ("power off", "process killed"):
            self.start()


class Traffic:
    """A context in which one application writes twenty rows a second, and another node's file is watched."""

    def __init__(self, writer, reader, first):
        self.writer, self.reader, self.next = writer, reader, first
        self.stop = threading.Event()
        self.seen = []
        self.threads = [threading.Thread(target=t) for t in (self.write, self.watch)]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.stop.set()
        for thread in self.threads:
            thread.join()

    def write(self):
        """Until it is told to stop."""
        db = self.writer.connect()
        while not self.stop.is_set():
            db.execute("INSERT INTO t VALUES(?)", (self.next,))
            self.next += 1
            self.stop.wait(0.05)

    def watch(self):
        """Remembers when something new arrived."""
        db, last = self.reader.connect(), None
        while not self.stop.is_set():
            newest = db.execute("SELECT max(id) FROM t").fetchone()[0]
            if newest != last:
                self.seen.append(time.monotonic())
                last = newest
            self.stop.wait(0.005)

    def flows_again(self, since):
        """Whether something arrived that was not on its way then."""
        return bool(self.seen) and self.seen[-1] > since + ON_THE_WAY

    def longest_gap(self, since):
        """The longest time in which nothing arrived."""
        times = [t for t in self.seen if t > since - 1] + [time.monotonic()]
        return max(b - a for a, b in zip(times, times[1:]))


def leader_alone(nodes, log):
    """The leader of a log; where it leads the order log too, that is moved first."""
    leaders = nodes[0].leaders()
    if log and leaders[log] == leaders[0]:
        other = next(n for n in nodes if n.number != leaders[0])
        other.tell("move", "--shard=order", f"--to={other.number}")
        wait(lambda: nodes[0].leaders().get(0) == other.number, "the order log to move", pause=0.1)
        leaders = nodes[0].leaders()
    return nodes[leaders[log] - 1]


def measure(cluster, fault, log, first):
    """The pause after one silence of a leader; `first` and the last value returned count the rows written so far."""
    leader = leader_alone(cluster.nodes, log)
    writer, reader = (n for n in cluster.nodes if n is not leader)
    with Traffic(writer, reader, first) as traffic:
        time.sleep(2)
        started = time.monotonic()
        leader.silence(fault)
        wait(lambda: traffic.flows_again(started), "rows to arrive again", 30)
        time.sleep(2)  # a second pause would count, too
        gap = traffic.longest_gap(started)
    leader.back(fault)
    cluster.await_ready()
    for node in cluster.nodes:
        wait(lambda db=node.connect(): db.execute("SELECT count(*) FROM t").fetchone()[0] == traffic.next,
             "all rows everywhere")
    return gap, traffic.next


def run(home, options):
    """Each way to fall silent, for the leader of the order log and for that of a shard."""
    isolate()
    with contextlib.ExitStack() as spaces:
        nodes = [spaces.enter_context(FailingNode(number, os.path.join(home, f"n{number}"))) for number in (1, 2, 3)]
        introduce(nodes, "--insecure", "--shards=2", "--inline-limit=0")  # else small writes need no shard
        for node in nodes:
            node.create("CREATE TABLE t(id INTEGER PRIMARY KEY)")
        cluster = Cluster(nodes)
        cluster.start()
        written = 0
        gaps = {(fault, log): [] for fault in FAULTS for log in (0, 1)}
        for _ in range(options.rounds):
            for (fault, log), found in gaps.items():
                gap, written = measure(cluster, fault, log, written)
                found.append(gap)
    for (fault, log), found in gaps.items():
        report(f"{fault}: leader of {'shard 1' if log else 'the order log'}, longest pause",
               f"{max(found):.2f} s (median {statistics.median(found):.2f} s of {len(found)})",
               f"<= {TARGET} s", max(found) <= TARGET)
