"""An application for the check of services: ledger.py DATABASE PORT. A POST stores its path, and a GET lists all."""
import contextlib
import http.server
import sqlite3
import sys


class Handler(http.server.BaseHTTPRequestHandler):
    """Opens the database for each request."""

    def _answer(self, statement: str, *values: str) -> None:
        with contextlib.closing(sqlite3.connect(sys.argv[1], timeout=30, isolation_level=None)) as db:
            body = " ".join(word for word, in db.execute(statement, values)).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self) -> None:  # pylint: disable=invalid-name
        """All words."""
        self._answer("SELECT word FROM ledger")

    def do_POST(self) -> None:  # pylint: disable=invalid-name
        """Adds a word."""
        self._answer("INSERT INTO ledger VALUES(?)", self.path[1:])


if __name__ == "__main__":
    http.server.HTTPServer(("127.0.0.1", int(sys.argv[2])), Handler).serve_forever()
