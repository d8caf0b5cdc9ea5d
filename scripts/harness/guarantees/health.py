"""What must hold of the nodes all the time: they recover, stay within bounds, and log no error without a cause."""
import collections
import contextlib
import fnmatch
import os
import pathlib
import re

from ..cluster import Cluster
from ..program import failures
from .history import Anomaly

# For this load; the heap is 256 MiB.
BOUNDS = {"memory, MiB": 640, "write-ahead log, MiB": 256, "raft logs, MiB": 1024, "rows of the change log": 50_000,
          "write-ahead logs in the node's directory, MiB": 256}
# No load bypasses the triggers, so the search for such writes must find none.
ERROR = re.compile(r"(?m)^(?:\S+ ERROR |Exception in thread|\S+ \w+ +MissedWriteSearch )"
                   r".*(?:\n[a-z]\S*(?:Exception|Error).*(?:\n\tat .*){0,4})?")


def failures_and_errors(cluster: Cluster) -> list[Anomaly]:
    """Programs that ended, and errors in the logs of the nodes."""
    return [Anomaly("failed", text) for text in failures(cluster.programs())] + [
        Anomaly("error", f"{node.name}: {line[0][:900]}")
        for node in cluster.nodes if node.process for line in ERROR.finditer(node.said())]


def wal_bytes(directory: str) -> int:
    """Of the mirror and Marmot's other databases."""
    total = 0
    for parent, _, names in os.walk(directory):
        for name in fnmatch.filter(names, "*-wal"):
            with contextlib.suppress(FileNotFoundError):  # a copy can be deleted at any time
                total += os.path.getsize(os.path.join(parent, name))
    return total


class Health:
    """Confined to the main thread."""

    def __init__(self, cluster, recoveries):
        self.cluster, self.recoveries = cluster, recoveries
        self.most = dict.fromkeys(BOUNDS, 0)
        self.excuses = collections.defaultdict(list)

    @contextlib.contextmanager
    def excused(self, node):
        """What this node logs meanwhile has a cause."""
        begin = len(node.said())
        try:
            yield
        finally:
            self.excuses[node.number].append(range(begin, len(node.said())))

    def recover(self, kind, since=None):
        """Returns the seconds from then, or now, until all replicate; a start of Java is among them."""
        took = self.recoveries.measure(kind, self.cluster.await_replicating, since)
        for node in self.cluster.nodes:
            own = next(member for member in node.status()["members"] if member["node"] == node.number)
            with contextlib.closing(node.connect()) as db:
                sizes = (node.memory("VmHWM"), os.path.getsize(node.db + "-wal") >> 20,
                         own["summary"]["raftBytes"] >> 20,
                         db.execute("SELECT count(*) FROM __marmot_change_log").fetchone()[0],
                         wal_bytes(node.raft) >> 20)
            self.most = {what: max(most, round(size)) for (what, most), size in zip(self.most.items(), sizes)}
        return took

    def anomalies(self):
        """Of the whole run."""
        found = [Anomaly("unbounded", f"{what}: {most}") for what, most in self.most.items() if most > BOUNDS[what]]
        for node in (node for node in self.cluster.nodes if node.alive):
            maps = pathlib.Path(f"/proc/{node.process.pid}/maps").read_text("utf-8")
            found += [Anomaly("unbounded", f"a kill of {node.name} would leave {name}")
                      for name in set(re.findall(r"(?m)\S*libsqlitejdbc.so$", maps))]
        return found + [Anomaly("error", f"{node.name}: {line[0][:900]}")
                        for node in self.cluster.nodes for line in ERROR.finditer(node.said())
                        if not any(line.start() in excuse for excuse in self.excuses[node.number])]
