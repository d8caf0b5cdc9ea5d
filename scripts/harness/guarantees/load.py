"""A cluster under load: beside each node three applications that write and read its file."""
import contextlib
import json
import os
import sys
import threading

from .. import cluster, power
from ..node import SCRIPTS
from ..program import Program
from . import rows

# After so many seconds of a recovery, the writers slow down until it is over. A machine that is too slow for their rate
# would never catch up, and its speed is not what is judged.
PATIENCE = 20


class Application(Program):
    """A Python process on a node's server. It must not fail: an error that it gets is an anomaly."""

    good_ends = (0,)

    def __init__(self, name, log, server):
        super().__init__(name, log)
        self.server = server

    def start(self, module, **task):
        """Runs a module of this package with its task."""
        self.run([sys.executable, "-m", f"{__package__}.{module}", json.dumps(task)],
                 self.server.environment(PYTHONPATH=SCRIPTS))


def furnish(nodes, preloaded=None, lies=False):
    """Gives new nodes files with the tables of the checker, and returns them.

    preloaded: what power.library gave, where they may lose their power; lies: their disks do not sync.
    """
    for node in nodes:
        rows.create(node.db, range(1, len(nodes) + 1))
        if preloaded:
            node.disk = power.Disk(node.home, preloaded, lies)
    return nodes


class LoadedCluster(cluster.Cluster):
    """Nodes, each with two writers and a reader. Confined to the main thread."""

    def __init__(self, home, nodes, seed, rate):
        """rate: transactions, and snapshots, per second and node."""
        super().__init__(nodes)
        self.home, self.seed, self.rate = home, seed, rate
        self.origins = [node.number for node in nodes]
        self.writers, self.blogs, self.readers = (
            [Application(f"{kind} {node.number}", self.path(f"{kind}-{node.number}.log"), node) for node in nodes]
            for kind in ("writer", "blog", "reader"))
        self.starts = [0] * len(nodes)
        self.eased = 0  # recoveries that outlasted the patience

    def path(self, name):
        """Of a file that belongs to the whole run."""
        return os.path.join(self.home, name)

    def start_writer(self, index):
        """For the first time, or after it was killed."""
        self.starts[index] += 1
        node = self.nodes[index]
        self.writers[index].start(
            "writer", db=node.db, origin=node.number, start=self.starts[index],
            journal=self.path(f"writes-{node.number}.jsonl"), seed=self.seed, rate=self.rate,
            signs=self.home, synchronous="FULL" if node.disk else "NORMAL")
        if not self.blogs[index].process or self.blogs[index].stopped:
            self.blogs[index].start(
                "blog", db=node.db, name=f"{self.seed}/{node.number}/{self.starts[index]}", rate=self.rate / 4,
                journal=self.path(f"posts-{node.number}.jsonl"), stop=self.path("stop-writing"),
                synchronous="FULL" if node.disk else "NORMAL")

    def start_reader(self, index):
        """For the first time, or after it was killed."""
        node = self.nodes[index]
        self.readers[index].start("reader", db=node.db, node=node.number, origins=self.origins,
                                  journal=self.path(f"reads-{node.number}.jsonl"), rate=self.rate,
                                  stop=self.path("stop-reading"))

    def applications(self, index):
        """Those on the server of a node."""
        return [self.writers[index], self.blogs[index], self.readers[index]]

    def central(self):
        """The number of the leader of the order log; 0 if there is none."""
        return self.nodes[0].leaders()[0]

    def await_replicating(self, limit=120):
        """Returns when every node has what was committed anywhere until now, and says when each step was over."""
        easing = threading.Timer(PATIENCE, create, [self.path("ease")])
        easing.start()
        try:
            return self.await_barriers(limit=limit)
        finally:
            easing.cancel()
            easing.join()
            with contextlib.suppress(FileNotFoundError):
                os.unlink(self.path("ease"))
                self.eased += 1

    def lose_power(self, index, random):
        """Of the server of a node; whether the node was alive until then."""
        return self.nodes[index].lose_power(random, *self.applications(index))

    def finish(self, applications, flag):
        """Tells the applications by a file that they are to end, and waits for that."""
        create(self.path(flag))
        for application in applications:
            application.process.wait(timeout=180)

    def programs(self):
        return [*self.nodes, *self.writers, *self.blogs, *self.readers]


def create(path):
    """Makes an empty file: a sign for a program that looks for it."""
    with open(path, "w", encoding="utf-8"):
        pass
