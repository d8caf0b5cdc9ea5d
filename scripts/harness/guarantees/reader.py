"""An application that only reads: records what it sees until it is told to stop. Its argument is a Task as JSON."""
import json
import os
import sqlite3
import sys
import time
from dataclasses import dataclass

from . import elle, rows
from .journal import Journal


@dataclass(frozen=True)
class Task:
    """What a reader is to do; rate: snapshots per second; stop: the file that tells it to stop."""
    db: str
    node: int
    origins: list
    journal: str
    rate: float
    stop: str


def main(task):
    """One read transaction after the other."""
    out = Journal(task.journal)
    db, number, stopping = None, 0, False
    while not stopping:
        stopping = os.path.exists(task.stop)  # one snapshot more after that
        if number % 200 == 0:
            db = sqlite3.connect(task.db, timeout=120, isolation_level=None)
        begin = time.monotonic()
        db.execute("BEGIN")
        position = rows.read_position(db)
        parts = rows.read_parts(db, task.origins, number % 20 == 0 or stopping)
        values = rows.read_values(db)
        lists = elle.read(db, {origin: part["v"] for origin, part in parts.items()})
        db.execute("COMMIT")
        out.add(t="snapshot", node=task.node, begin=begin, pos=position, parts=parts, values=values, lists=lists)
        number += 1
        time.sleep(1 / task.rate)


if __name__ == "__main__":
    main(Task(**json.loads(sys.argv[1])))
