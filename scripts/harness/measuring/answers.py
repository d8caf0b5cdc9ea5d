"""How long the control pane takes to answer while its node replicates at full speed."""
import sqlite3
import time
import urllib.request

from ..applications import Applications
from ..cluster import Cluster, three_nodes
from . import report
from .speed import SCHEMA
from .writers import at, times

PATHS = ("/api/v1/status", "/metrics", "/api/v1/stream")
WARM_SECONDS, SECONDS = 10, 40


def _load(path, _number, stop):
    db = sqlite3.connect(path, timeout=60, isolation_level=None)
    while not stop.is_set():
        db.execute("BEGIN IMMEDIATE")
        db.executemany("INSERT INTO bulk(name, n, body) VALUES(?, ?, ?)", (("name", i, "y" * 100) for i in range(1000)))
        db.execute("COMMIT")


def _ask(nodes, seconds):
    took = {(node, path): [] for node in nodes for path in PATHS}
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        for (node, path), samples in took.items():
            started = time.perf_counter()
            with urllib.request.urlopen(f"http://127.0.0.1:{node.pane}{path}", timeout=30) as reply:
                (reply.readline if path.endswith("stream") else reply.read)()
            samples.append(time.perf_counter() - started)
            time.sleep(0.005)
    return took


def run(home, _options):
    """Node 1's application writes as fast as it can; of the stream the first status counts."""
    nodes = three_nodes(home, SCHEMA)
    with Cluster(nodes) as cluster:
        cluster.start()
        with Applications(nodes[:1], _load):
            _ask(nodes[:2], WARM_SECONDS)
            for (node, path), samples in _ask(nodes[:2], SECONDS).items():
                report(f"{path} of {node.name}, {len(samples)} times", times(samples), "p99 <= 50 ms",
                       at(sorted(samples), 99) <= 50)
