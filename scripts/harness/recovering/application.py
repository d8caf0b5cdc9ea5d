"""An application whose data spans two tables, and with --data-dir also files. It shows all of that on one page."""
import contextlib
import hashlib
import json
import os
import random
import shutil
import sqlite3
import wsgiref.simple_server
from pathlib import Path
from typing import Iterable
from wsgiref.types import StartResponse, WSGIEnvironment

SCHEMA = """CREATE TABLE notes(id INTEGER PRIMARY KEY AUTOINCREMENT, word TEXT NOT NULL UNIQUE);
            CREATE TABLE tags(note INTEGER NOT NULL REFERENCES notes, tag TEXT NOT NULL, PRIMARY KEY(note, tag))"""
NOTES, FILES = 300, 20


def perform(data: Path, with_files: bool, action: str, word: str = "") -> list[int]:
    """Adds the notes of a word, deletes them, or also changes the schema. Returns the new ids."""
    ids: list[int] = []
    with contextlib.closing(sqlite3.connect(data / "shop.db", timeout=60, isolation_level=None)) as db:
        db.execute("BEGIN IMMEDIATE")
        if action == "add":
            ids = [db.execute("INSERT INTO notes(word) VALUES(?) RETURNING id", (f"{word}.{number}",)).fetchone()[0]
                   for number in range(NOTES)]
            db.executemany("INSERT INTO tags(note, tag) VALUES(?, ?)", [(note, word) for note in ids])
        else:
            db.execute("DELETE FROM tags WHERE tag = ?", (word,))
            db.execute("DELETE FROM notes WHERE word GLOB ?", (f"{word}.*",))
        if action == "migrate":
            db.execute(f"ALTER TABLE tags ADD COLUMN {word}")
        db.execute("COMMIT")
    if with_files and action == "add":
        (data / word).mkdir()
        for number in range(FILES):
            (data / word / str(number)).write_bytes(random.Random(f"{word}.{number}").randbytes(100_000))
    elif with_files:
        shutil.rmtree(data / word)
    return ids


def page(data: Path) -> str:
    """Without the ids, which differ when all nodes write."""
    with contextlib.closing(sqlite3.connect(data / "shop.db", timeout=60, isolation_level=None)) as db:
        db.execute("BEGIN")
        rows = [db.execute(query).fetchall() for query in (
            "SELECT name FROM pragma_table_info('tags')", "SELECT tag, count(*) FROM tags GROUP BY 1",
            "SELECT word, tag FROM notes LEFT JOIN tags ON note = id ORDER BY 1")]
    digest = hashlib.sha256(repr(rows).encode())
    for file in sorted(data.glob("word*/*")):
        digest.update(str(file.relative_to(data)).encode() + file.read_bytes())
    return f"{rows[:2]} {digest.hexdigest()}"


def _answer(request: WSGIEnvironment, respond: StartResponse) -> Iterable[bytes]:
    data = Path("/srv/shop")
    text = page(data) if request["REQUEST_METHOD"] != "POST" else json.dumps(
        perform(data, "MARMOT_DATA_DIR" in os.environ, *request["PATH_INFO"].split("/")[1:]))
    respond("200 OK", [])
    return [text.encode()]


if __name__ == "__main__":
    print("shop started", flush=True)
    wsgiref.simple_server.make_server("127.0.0.1", 8000, _answer).serve_forever()
