"""Starts, latency and throughput of three nodes."""
import statistics
import time

from ..cluster import Cluster, new_nodes
from ..node import wait
from . import complete, report

SCHEMA = """
CREATE TABLE single(id INTEGER PRIMARY KEY, body TEXT);
CREATE TABLE bulk(id INTEGER PRIMARY KEY, name TEXT, n INTEGER, body TEXT);
"""
OFTEN = 0.0005  # seconds between two looks, where milliseconds are measured


def delays(nodes, commits, pause):
    """One-row commits at low load: milliseconds from the commit on node 1 to the row on all others."""
    origin, others = nodes[0].connect(), [n.connect() for n in nodes[1:]]
    samples = []
    for _ in range(commits):
        i = origin.execute("INSERT INTO single(body) VALUES(?)", ("x" * 100,)).lastrowid
        started = time.perf_counter()
        for other in others:
            wait(lambda db=other, row=i: db.execute("SELECT 1 FROM single WHERE id=?", (row,)).fetchone(), "a row",
                 pause=OFTEN)
        samples.append((time.perf_counter() - started) * 1000)
        time.sleep(pause)
    return samples[len(samples) // 5:]  # the first fifth warms the JVM up


def latency(nodes, commits):
    """Reports the delays."""
    samples = delays(nodes, commits, 0.02)
    median, p99 = statistics.median(samples), statistics.quantiles(samples, n=100)[98]
    report(f"one-row commit to visible on both others, {len(samples)} commits",
           f"median {median:.1f} ms, p99 {p99:.1f} ms", "median <= 15 ms", median <= 15)


def load(nodes, rows):
    """Many rows from node 1: seconds until they are written, and until all others have them."""
    origin, others = nodes[0].connect(), [n.connect() for n in nodes[1:]]
    base = origin.execute("SELECT ifnull(max(id), 0) FROM bulk").fetchone()[0]
    started = time.perf_counter()
    for first in range(0, rows, 1000):
        origin.execute("BEGIN IMMEDIATE")
        origin.executemany("INSERT INTO bulk(id, name, n, body) VALUES(?, ?, ?, ?)", (
            (base + first + i + 1, f"name {first + i}", i, "y" * 100) for i in range(min(1000, rows - first))))
        origin.execute("COMMIT")
    written = time.perf_counter() - started
    for other in others:
        wait(lambda db=other: complete(db, base + rows), "the bulk rows", pause=OFTEN)
    return written, time.perf_counter() - started


def bulk(nodes, rows, label):
    """Reports a load."""
    written, took = load(nodes, rows)
    report(f"{label}: {rows} rows in transactions of 1,000",
           f"written in {written:.1f} s, equal on all after {took:.1f} s = {rows / took:,.0f} rows/s",
           ">= 10,000 rows/s", rows / took >= 10_000)


def run(home, options):
    """One cluster for all figures."""
    nodes = new_nodes(home, 3)
    for node in nodes:
        node.create(SCHEMA)
    with Cluster(nodes) as cluster:
        started = time.perf_counter()
        cluster.start()
        took = time.perf_counter() - started
        report("fresh start of three nodes until all are ready", f"{took:.1f} s", "<= 6 s", took <= 6)
        nodes[1].kill()
        started = time.perf_counter()
        nodes[1].start()
        cluster.await_ready(nodes[1])
        took = time.perf_counter() - started
        report("warm restart of one node after kill -9", f"{took:.1f} s", "<= 4 s", took <= 4)
        cluster.await_ready()
        latency(nodes, options.commits)
        bulk(nodes, options.rows, "bulk insert, first")
        bulk(nodes, options.rows, "bulk insert, again")
        report("resident memory of the three nodes", ", ".join(f"{n.memory():.0f} MiB" for n in nodes))
