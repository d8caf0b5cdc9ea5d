"""The scenario values: one very large row through updates, a kill, a conflict, a join and restores."""
import base64
import contextlib
import hashlib
import json
import random
import sqlite3
import time
from collections.abc import Iterator
from pathlib import Path

from ..network import CabledNode
from ..node import marmot, wait
from .trial import BULK_LIMIT, Outcome, Trial, application

SCHEMA = """CREATE TABLE photo(id INTEGER PRIMARY KEY, public INT, data BLOB);
CREATE TABLE remark(id INTEGER PRIMARY KEY, photo INT NOT NULL REFERENCES photo)"""
ROWS = "SELECT public, data, (SELECT count(*) FROM remark WHERE photo=photo.id) FROM photo"


def _rows(file: str) -> list[tuple[int, str, int]]:
    with contextlib.closing(sqlite3.connect(file, timeout=600)) as db:
        return [(public, hashlib.sha256(data).hexdigest(), remarks) for public, data, remarks in db.execute(ROWS)]


class _Album:
    """Makes each write on a node and on a plain file, and times the steps."""

    def __init__(self, trial: Trial) -> None:
        self.trial, self.plain = trial, str(trial.home / "plain.db")
        self.times: list[str] = []
        self.problems: list[str] = []
        self.peak = 0.0
        self.write(None, SCHEMA)

    def photo(self, version: int) -> bytes:
        """Bytes that do not compress."""
        chance = random.Random(version)
        return b"".join(chance.randbytes(1 << 20) for _ in range(self.trial.options.mebibytes))

    def write(self, node: CabledNode | None, sql: str, *photos: bytes) -> None:
        """In one transaction; without a node only on the plain file."""
        for file in [self.plain, *([node.db] if node else [])]:
            with contextlib.closing(sqlite3.connect(file, timeout=600, autocommit=True)) as db:
                db.execute("BEGIN IMMEDIATE")
                for statement in sql.split(";"):
                    db.execute(statement, photos[:statement.count("?")])
                db.execute("COMMIT")

    def kill(self, node: CabledNode) -> None:
        """Notes its memory first."""
        self.peak = max(self.peak, node.memory("VmHWM"))
        self.trial.faults["kill"] += 1
        node.kill()

    @contextlib.contextmanager
    def step(self, name: str) -> Iterator[None]:
        """Afterwards all files must equal the plain one."""
        begun = time.monotonic()
        yield
        self.trial.await_applied(name)
        self.times.append(f"{name} {time.monotonic() - begun:.1f} s")
        self.peak = max(self.peak, *(node.memory("VmHWM") for node in self.trial.nodes))
        self.problems += [f"after {name}, {node.name} differs from the plain file"
                          for node in self.trial.nodes if _rows(node.db) != _rows(self.plain)]


def _fed(sink: Path) -> list[str]:
    """The digests of the photos that the feed has given to rows."""
    pieces: dict[str, dict[int, bytes]] = {}
    digests = []
    for file in sorted(sink.glob("*.jsonl")):
        with file.open(encoding="utf-8") as lines:
            for event in (json.loads(line) for line in lines if line.endswith("\n")):
                if piece := event.get("value"):
                    pieces.setdefault(piece["sha256"], {})[piece["offset"]] = base64.b64decode(piece["bytes"])
                elif data := (event.get("after") or {}).get("data"):
                    if "blob" in data:
                        digests.append(hashlib.sha256(base64.b64decode(data["blob"])).hexdigest())
                    elif parts := pieces.pop(data["sha256"], None):
                        digests.append(hashlib.sha256(b"".join(parts[at] for at in sorted(parts))).hexdigest())
    return digests


def _restore_lost(node: CabledNode) -> None:
    """Brings back the photo that lost, on a node that has it only from a snapshot."""
    entry = next(entry for entry in node.conflicts() if entry["table"] == "photo")
    node.tell("conflicts", "restore", str(entry["id"]))


def _write(album: _Album) -> None:
    trial = album.trial
    one, two, three = trial.nodes
    with album.step("insert"):
        album.write(one, "INSERT INTO photo VALUES(1, 1, ?); INSERT INTO remark VALUES(1, 1)", album.photo(1))
    with album.step("flag"):
        album.write(two, "UPDATE photo SET public=2")
    with album.step("conflict and kill"):
        with trial.partitioned(two):
            album.write(two, "UPDATE photo SET public=0, data=?", album.photo(2))
            album.write(one, "UPDATE photo SET data=?", album.photo(3))
            album.kill(three)
            three.start()
            trial.await_sent(one)
        trial.await_ready()
    with album.step("join"):
        album.kill(three)
        for file in Path(three.home).glob("app.db*"):
            file.unlink()
        three.start()
        trial.await_ready(three)
    with album.step("lost value"):
        album.write(None, "UPDATE photo SET data=?", album.photo(2))
        _restore_lost(three)


def values(trial: Trial) -> Outcome:
    """A plain file is the oracle of the nodes, of a restore from the snapshot store, and of the feed."""
    store, sink, backup = (trial.home / name for name in ("store", "sink", "backup.db"))
    for node in trial.nodes:
        node.options += [f"--snapshot-store={store}", "--snapshot-ship-every=1s", f"--sink=audit file:{sink} node=1"]
    trial.begin(SCHEMA)
    wait(lambda: list(store.glob("*/snapshots/*")), "the first snapshot in the store", 30)
    album = _Album(trial)
    _write(album)
    with album.step("backup and restore"):
        trial.nodes[0].tell("snapshot", "save", str(backup))
        with application(trial.nodes[1]) as db:
            db.executescript("DELETE FROM remark; DELETE FROM photo")
        trial.await_applied("the delete")
        trial.nodes[0].tell("restore", "--yes", str(backup))
    with album.step("flag again"):
        album.write(trial.nodes[2], "UPDATE photo SET public=3")

    def stored() -> bool:
        copy = trial.home / "stored.db"
        copy.unlink(missing_ok=True)
        marmot("snapshot", "restore", str(store), str(copy))
        return _rows(str(copy)) == _rows(album.plain)
    wait(stored, "the last write in the store", BULK_LIMIT, 1)
    wanted = [hashlib.sha256(album.photo(version)).hexdigest() for version in (1, 3, 2)]
    wait(lambda: list(dict.fromkeys(_fed(sink))) == wanted, "the photos in the feed", pause=1)
    return trial.outcome(f"{trial.options.mebibytes} MiB: {', '.join(album.times)}; at most {album.peak:.0f} MiB",
                         album.problems)
