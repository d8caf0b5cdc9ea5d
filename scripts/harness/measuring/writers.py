"""Applications beside the nodes: each writes small transactions, and remembers how long they took."""
import json
import sqlite3
import time

from ..applications import Applications
from ..command import expect

TABLE = "CREATE TABLE app_write(node INTEGER, n INTEGER, body TEXT, PRIMARY KEY(node, n))"


def _write(path, node, stop, pause):
    db = sqlite3.connect(path, timeout=60, isolation_level=None)
    before = db.execute("SELECT count(*) FROM app_write WHERE node = ?", (node,)).fetchone()[0]
    waits, took, failed, n = [], [], [], 0
    while not stop.is_set():
        started = time.perf_counter()
        try:
            db.execute("BEGIN IMMEDIATE")
            waits.append(time.perf_counter() - started)
            db.execute("INSERT INTO app_write VALUES(?, ?, ?)", (node, before + n, "x" * 100))
            db.execute("COMMIT")
            n += 1
        except sqlite3.Error as e:
            failed.append(str(e))
            if db.in_transaction:
                db.execute("ROLLBACK")
        took.append(time.perf_counter() - started)
        stop.wait(pause)
    return n, waits, took, failed


def times(seconds):
    """Percentiles, as text."""
    ordered = sorted(seconds)
    told = ", ".join(f"p{share} {at(ordered, share):.1f}" for share in (50, 99, 99.9))
    return f"{told}, longest {ordered[-1] * 1000:.1f} ms"


def at(ordered, share):
    """Milliseconds that so many percent did not exceed."""
    return ordered[min(len(ordered) - 1, int(len(ordered) * share / 100))] * 1000


class Writers(Applications):
    """One process a node; a context, after which `count`, `waits`, `took` and `failed` say what happened."""

    def __init__(self, nodes, pause):
        super().__init__(nodes, _write, pause)
        self.count, self.waits, self.took, self.failed = {}, {}, {}, {}

    def __exit__(self, *exception):
        super().__exit__(*exception)
        for node, figures in self.results.items():
            self.count[node], self.waits[node], self.took[node], self.failed[node] = figures

    def expect_everywhere(self, node):
        """An error unless all files of this node's cluster have what was written, and nothing else."""
        node.ask("/api/v1/barrier", 60, "POST")
        report = json.loads(node.ask("/api/v1/verify", 60, "POST"))["report"]
        expect("the files", f"have {report['rows'] + report['leftOut']} rows, equal: {report['equal']}",
               f"have {sum(self.count.values())} rows, equal: True")

    def slowest(self):
        """Seconds that the slowest write took."""
        return max(max(took) for took in self.took.values())

    def told(self):
        """How long the writes took, as text."""
        return "; ".join(
            f"node {n}: {self.count[n]} writes, {len(self.failed[n])} failed, {times(self.took[n])}"
            for n in sorted(self.count))
