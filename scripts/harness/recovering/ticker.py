"""An application that writes without pause, and notes each commit outside its data: ticker.py DATABASE JOURNAL."""
import contextlib
import os
import sqlite3
import sys
import time

SCHEMA = "CREATE TABLE tick(run INTEGER, number INTEGER, nanos INTEGER, PRIMARY KEY(run, number)) WITHOUT ROWID"


def main(database: str, journal: str) -> None:
    """A tick has the time before its commit; the journal adds the time after it."""
    run, number = time.monotonic_ns(), 0
    with open(journal, "a", buffering=1, encoding="ascii") as notes:
        while True:
            time.sleep(0.02)
            try:
                with contextlib.closing(sqlite3.connect(database, timeout=60, isolation_level=None)) as db:
                    tick = (run, number, time.monotonic_ns())
                    db.execute("INSERT INTO tick VALUES(?, ?, ?)", tick)
            except sqlite3.DatabaseError as e:  # as on a standby
                print(f"ticker {os.getpid()}: {e}", flush=True)
                continue
            print(*tick, time.monotonic_ns(), file=notes)
            number += 1


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2])
