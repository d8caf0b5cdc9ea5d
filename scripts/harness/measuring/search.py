"""Writes to a large full-text table that the application fills itself."""
import argparse
import shutil
import statistics
import time

from ..cluster import Cluster, new_nodes
from ..node import Node, wait
from . import report, speed
from .tables import timed

FILL = """
CREATE VIRTUAL TABLE found USING fts5(body);
WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM s WHERE i<{0})
INSERT INTO found(rowid, body) SELECT i, 'word'||(i%1000)||' and'||(i%77) FROM s;
"""
WRITES = ("DELETE FROM found WHERE rowid=:id", "INSERT INTO found(rowid, body) VALUES(:id, :body)",
          "UPDATE found SET body=:body WHERE rowid=:id")


def delays(nodes: list[Node], rowids: range, pause: float) -> list[float]:
    """Deletes, inserts and updates each document: milliseconds from the commit on node 1 to all others."""
    origin, others = nodes[0].connect(), [node.connect() for node in nodes[1:]]
    read = "SELECT body FROM found WHERE rowid=?"
    samples = []
    for rowid in rowids:
        for number, write in enumerate(WRITES):
            origin.execute(write, {"id": rowid, "body": f"text {number}"})
            started = time.perf_counter()
            expected = origin.execute(read, (rowid,)).fetchall()
            for other in others:
                wait(lambda db=other, row=rowid, rows=expected: db.execute(read, (row,)).fetchall() == rows,
                     "a document", pause=speed.OFTEN)
            samples.append((time.perf_counter() - started) * 1000)
            time.sleep(pause)
    return samples


def run(home: str, options: argparse.Namespace) -> None:
    """Starts, and single writes. The write-ahead log restarts in a pause of half a second."""
    nodes = new_nodes(home, 3)
    nodes[0].create(FILL.format(options.documents))
    for node in nodes[1:]:
        shutil.copy(nodes[0].db, node.db)
    step = max(1, options.documents // 40)
    with Cluster(nodes) as cluster:
        with timed(f"first start with {options.documents} documents"):
            cluster.start(1800)
        for node in nodes:
            node.barrier(600)  # each has compared all its documents
        delays(nodes, range(2, options.documents, step), 0)  # warms the JVMs up
        for pause, rowids in ((0.02, range(3, options.documents, step)), (0.6, range(4, options.documents, 4 * step))):
            samples = delays(nodes, rowids, pause)
            report(f"a write is on both others, {len(samples)} writes {pause} s apart",
                   f"median {statistics.median(samples):.0f} ms, longest {max(samples):.0f} ms",
                   "longest <= 100 ms", max(samples) <= 100)
        nodes[0].kill()
        nodes[0].create("DELETE FROM found WHERE rowid=1")
        with timed("a delete after kill -9 is on both others, from the start"):
            nodes[0].start()
            for node in nodes[1:]:
                wait(lambda db=node.connect(): not db.execute("SELECT 1 FROM found WHERE rowid=1").fetchall(),
                     "the delete", 1800)
