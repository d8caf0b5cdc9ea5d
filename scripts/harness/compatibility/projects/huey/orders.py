"""A web application on Huey: POST /OWNER/NAME stores an order, and a job ships it."""
import contextlib
import http.server
import os
import sqlite3
import sys

from huey import SqliteHuey

# Without fsync Huey sets synchronous=OFF, and a power cut can corrupt any SQLite file.
queue = SqliteHuey("orders", filename=os.environ["DATABASE"], fsync=True)


def execute(statement: str, *values: str) -> int | None:
    """Commits one statement; the id of the row that it inserted."""
    with contextlib.closing(sqlite3.connect(os.environ["DATABASE"], timeout=20, isolation_level=None)) as db:
        return db.execute(statement, values).lastrowid


@queue.task()
def ship(name: str) -> None:
    """Not idempotent: a job that runs twice leaves two rows."""
    execute("INSERT INTO shipments(name) VALUES(?)", name)


class Orders(http.server.BaseHTTPRequestHandler):
    """Answers with the id of the order."""

    def do_POST(self) -> None:  # pylint: disable=invalid-name
        """The job comes first, so that every stored order had one."""
        _, owner, name = self.path.split("/")
        ship(name)
        body = str(execute("INSERT INTO orders(name, owner) VALUES(?, ?)", name, owner)).encode()
        self.send_response(201)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


def main() -> None:
    """Huey names a task after its module, so the server imports this one as the consumer does."""
    execute("CREATE TABLE IF NOT EXISTS orders(id INTEGER PRIMARY KEY, name TEXT, owner TEXT)")
    execute("CREATE TABLE IF NOT EXISTS shipments(id INTEGER PRIMARY KEY, name TEXT)")
    http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Orders).serve_forever()
