"""A small web application on its working directory.

    POST /FILE       runs the SQL in the body on a new connection; with ?NAME on one that is kept under that name
    PUT /FILE        stores the body as it arrives
    GET /BYTES       answers with so many bytes
"""
import contextlib
import http.server
import os
import sqlite3
from pathlib import Path

KEPT: dict[str, sqlite3.Connection] = {}


class Handler(http.server.BaseHTTPRequestHandler):
    """One request. A failure closes its connection."""

    disable_nagle_algorithm = True

    def _answer(self, size: int = 0) -> None:
        self.send_response_only(200)
        self.send_header("Content-Length", str(size))
        self.end_headers()
        self.wfile.write(bytes(size))

    def do_GET(self) -> None:  # pylint: disable=invalid-name
        """A page view or a download."""
        self._answer(int(self.path[1:] or 0))

    def do_PUT(self) -> None:  # pylint: disable=invalid-name
        """An upload, whose length is a multiple of 64 KiB."""
        with open(Path(self.path).name, "wb", 0) as file:
            for _ in range(int(self.headers["Content-Length"]) >> 16):
                file.write(self.rfile.read(1 << 16))
        self._answer()

    def do_POST(self) -> None:  # pylint: disable=invalid-name
        """With SQLite's default settings. An empty body closes a kept connection."""
        name, _, kept = Path(self.path).name.partition("?")
        script = self.rfile.read(int(self.headers["Content-Length"])).decode()
        db = KEPT.pop(self.path, None) or sqlite3.connect(
            name, timeout=60, isolation_level=None, check_same_thread=False)
        with contextlib.nullcontext(KEPT.setdefault(self.path, db)) if kept and script else contextlib.closing(db):
            for statement in script.split(";"):
                db.execute(statement).fetchall()
        self._answer()


if __name__ == "__main__":
    http.server.ThreadingHTTPServer.request_queue_size = 128
    http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
