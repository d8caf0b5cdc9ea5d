"""An application for --data-dir. POST /PATH stores a file that holds its path, and a row in each of two databases."""
import sqlite3
import sys
from pathlib import Path
from typing import Any, Callable
from wsgiref.simple_server import make_server

JOURNAL_MODES = ("wal", "delete")


class Uploads:
    """Keeps its connections open. Confined to one thread."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self.databases = [sqlite3.connect(root / f"{mode}.db", timeout=60, isolation_level=None)
                          for mode in JOURNAL_MODES]
        for db, mode in zip(self.databases, JOURNAL_MODES):
            db.executescript(f"PRAGMA journal_mode={mode}; CREATE TABLE IF NOT EXISTS upload(path TEXT PRIMARY KEY)")

    def store(self, path: str) -> None:
        """Can be repeated."""
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(path, "utf-8")
        for db in self.databases:
            db.execute("INSERT OR IGNORE INTO upload VALUES(?)", (path,))

    def __call__(self, request: dict[str, Any], respond: Callable[..., object]) -> list[bytes]:
        if request["REQUEST_METHOD"] == "POST":
            self.store(request["PATH_INFO"].lstrip("/"))
        respond("200 OK", [])
        return [b"ok"]


if __name__ == "__main__":
    make_server("127.0.0.1", int(sys.argv[2]), Uploads(Path(sys.argv[1]))).serve_forever()
