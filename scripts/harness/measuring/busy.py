"""How often an application fails that reads first and writes later, while others write: with Marmot, and without."""
import contextlib
import multiprocessing
import os
import sqlite3
import time

from ..applications import leave_ending_to_parent
from ..cluster import Cluster, three_nodes
from . import report

RATES = (0, 10, 100)  # commits a second, from elsewhere
THINKS, RESTS = 0.002, 0.010  # seconds between reading and writing, and between two transactions
WARMS_UP = 20  # seconds: what a process does for the first time takes it ten times as long
SCHEMA = """
CREATE TABLE counter(id INTEGER PRIMARY KEY, n INTEGER);
WITH RECURSIVE c(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM c WHERE i < 99) INSERT INTO counter SELECT i, 0 FROM c;
CREATE TABLE elsewhere(id INTEGER PRIMARY KEY, body TEXT);
"""


def _count(path, transactions, results):
    """The application: BEGIN, SELECT, UPDATE, COMMIT, as most libraries do it."""
    db = sqlite3.connect(path, timeout=60, isolation_level=None)
    failed = 0
    for i in range(transactions):
        db.execute("BEGIN")
        try:
            n = db.execute("SELECT n FROM counter WHERE id=?", (i % 100,)).fetchone()[0]
            time.sleep(THINKS)
            db.execute("UPDATE counter SET n=? WHERE id=?", (n + 1, i % 100))
            db.execute("COMMIT")
        except sqlite3.OperationalError as e:
            if "locked" not in str(e):
                raise
            failed += 1
            db.execute("ROLLBACK")
        time.sleep(RESTS)
    results.put(failed)


def _write(path, rate, stop):
    """The others."""
    leave_ending_to_parent()
    db = sqlite3.connect(path, timeout=60, isolation_level=None)
    due = time.monotonic()
    while not stop.is_set():
        db.execute("INSERT INTO elsewhere(body) VALUES(?)", ("x" * 100,))
        due += 1 / rate
        stop.wait(max(0, due - time.monotonic()))


@contextlib.contextmanager
def writing(path, rate):
    """A context in which another program commits so often a second."""
    stop = multiprocessing.Event()
    writer = multiprocessing.Process(target=_write, args=(path, rate, stop))
    if rate:
        writer.start()
    yield
    stop.set()
    if rate:
        writer.join()


def failures(path, other, rate, transactions):
    """How many transactions of an application on one file fail, while somebody writes to the other."""
    results = multiprocessing.Queue()
    with writing(other, rate):
        time.sleep(1)
        application = multiprocessing.Process(target=_count, args=(path, transactions, results))
        application.start()
        failed = results.get()
        application.join()
    return failed


def plain(home, rate, transactions):
    """The same with two programs on one file, and no Marmot."""
    path = os.path.join(home, f"plain{rate}.db")
    db = sqlite3.connect(path)
    db.execute("PRAGMA journal_mode=WAL")
    db.executescript(SCHEMA)
    db.close()
    return failures(path, path, rate, transactions)


def run(home, options):
    """One cluster for all rates."""
    nodes = three_nodes(home, SCHEMA)
    with Cluster(nodes) as cluster:
        cluster.start()
        with writing(nodes[1].db, RATES[-1]):
            time.sleep(WARMS_UP)
        for rate in RATES:
            transactions = options.transactions * (1 if rate else 10)  # where none may fail, more have to try
            failed = failures(nodes[0].db, nodes[1].db, rate, transactions)
            without = plain(home, rate, transactions) if rate else 0
            report(f"transactions that fail, {rate} commits/s from elsewhere", f"{failed} of {transactions:,}",
                   f"<= {without // 10}, a tenth of {without} without Marmot" if rate else "0",
                   failed <= without // 10)
