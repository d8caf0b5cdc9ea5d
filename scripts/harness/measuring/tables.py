"""A database with very many tables."""
import contextlib
import statistics
import time

from ..cluster import Cluster, three_nodes
from ..node import wait
from . import report, speed


@contextlib.contextmanager
def timed(what):
    """Reports how long it takes."""
    begin = time.monotonic()
    yield
    report(what, f"{time.monotonic() - begin:.2f} s")


def run(home, options):
    """Starts, connections, commits, and a migration."""
    tables = "".join(f"CREATE TABLE t{i}(id INTEGER PRIMARY KEY, a TEXT, b INTEGER);" for i in range(options.tables))
    nodes = three_nodes(home, f"BEGIN; {speed.SCHEMA} {tables} COMMIT")
    with timed("a new connection, without hooks"):
        nodes[0].create("")
    with Cluster(nodes) as cluster:
        with timed(f"first start with {options.tables} tables"):
            cluster.start(1800)
        with timed("a new connection"):
            nodes[0].create("")
        report("a commit is everywhere, median", f"{statistics.median(speed.delays(nodes, 100, 0.02)):.0f} ms")
        with timed("ADD COLUMN is everywhere"):
            nodes[0].create("ALTER TABLE t0 ADD c; INSERT INTO t0(c) VALUES(1)")
            for node in nodes:
                wait(lambda db=node.connect(): db.execute("SELECT 1 FROM t0").fetchall(), "the column", 1800)
        report("peak memory", ", ".join(f"{node.memory('VmHWM'):.0f} MiB" for node in nodes))
        with timed("ready again after kill -9"):
            nodes[1].kill()
            nodes[1].start()
            cluster.await_ready(limit=1800)
