"""The application of the scenario `restarts`. It is a process of its own, so that a power cut ends it, too.

Update N stores N in the application's column of row N % ROWS, so every former value is known.
"""
import contextlib
import os
import signal
import sqlite3
import sys
import threading
from pathlib import Path

ROWS = 40


def committed(journal: Path) -> int:
    """The number of the last update whose commit has returned. The journal has one byte for each."""
    return journal.stat().st_size


def update(database: str, column: str, journal: Path) -> None:
    """Runs until SIGTERM, and prints a line for each former value that is wrong."""
    os.nice(5)  # it never rests, and shares the processors with three nodes that have to start
    stop = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stop.set())
    with (contextlib.closing(sqlite3.connect(database, timeout=60, isolation_level=None)) as db,
          open(journal, "ab", buffering=0) as commits):
        db.execute("PRAGMA synchronous=FULL")
        number = in_doubt = committed(journal) + 1  # a power cut may have come just after its commit
        while not stop.is_set():
            row, expected = number % ROWS, max(0, number - ROWS)
            db.execute("BEGIN IMMEDIATE")
            [(found,)] = db.execute(f"SELECT {column} FROM shared WHERE id=?", (row,)).fetchall()
            if found != expected and not found == number == in_doubt:
                print(f"update {number} found {column}={found} in row {row}, not {expected}", flush=True)
            db.execute(f"UPDATE shared SET {column}=? WHERE id=?", (number, row))
            db.execute("COMMIT")
            commits.write(b".")
            number += 1


if __name__ == "__main__":
    update(sys.argv[1], sys.argv[2], Path(sys.argv[3]))
