"""Reads the files of killed nodes, to prove that a fixture has the state that it is stored for."""
import contextlib
import hashlib
import signal
import sqlite3
import uuid
from pathlib import Path
from typing import Any, Iterable, Iterator

from ..node import Node


def require(holds: object, state: str) -> None:
    """An error unless the fixture has this state."""
    if not holds:
        raise RuntimeError(f"the stored cluster lacks this state, so write it again: {state}")
    print(f"  {state}", flush=True)


def _read_only(path: Path | str) -> contextlib.closing[sqlite3.Connection]:
    """Such a connection leaves the write-ahead log as it is, even if it is the last one to close."""
    return contextlib.closing(sqlite3.connect(f"{Path(path).as_uri()}?mode=ro", timeout=60, uri=True))


def value(path: Path | str, sql: str) -> Any:
    """The first value of a query."""
    with _read_only(path) as db:
        return db.execute(sql).fetchone()[0]


@contextlib.contextmanager
def keeping_wals(paths: Iterable[Path | str]) -> Iterator[None]:
    """No connection that closes in the block checkpoints these files, as if its process had been killed."""
    with contextlib.ExitStack() as connections:
        for path in paths:
            connections.enter_context(_read_only(path)).execute("SELECT * FROM sqlite_schema").fetchall()
        yield


def node_directory(node: Node) -> Path:
    """The node's own part of its Raft directory."""
    return Path(node.raft, f"node-{node.number}")


def position(path: Path | str) -> int:
    """The last index of the order log that a database or a mirror has applied."""
    return int(value(path, "SELECT position FROM __marmot_state"))


def manifest_position(node: Node) -> int:
    """The same for --data-dir: the first field of DirectoryState, a sint64."""
    return _varint(value(node_directory(node) / "manifest.db", "SELECT state FROM state"), 1)[0] // 2


def _varint(data: bytes, at: int) -> tuple[int, int]:
    """A number of protobuf, and the offset behind it."""
    if data[at] < 128:
        return data[at], at + 1
    rest, end = _varint(data, at + 1)
    return data[at] - 128 + (rest << 7), end


def _entries(segment: bytes) -> Iterator[tuple[int, bytes]]:
    """Each LogEntryProto of Ratis by its index. It has its length before it, and a checksum of four bytes behind."""
    at = len(b"RaftLog1")
    while at < len(segment) and segment[at]:
        size, at = _varint(segment, at)
        entry = segment[at:at + size]
        _, after_term = _varint(entry, 1)
        yield _varint(entry, after_term + 1)[0] if entry[after_term] == 0x10 else 0, entry
        at += size + 4


class StoredLogs:
    """The Raft logs of one cluster. Make it while a node runs."""

    def __init__(self, running: Node) -> None:
        status = running.status()
        self._cluster = status["cluster"].rpartition("(")[2].rstrip(")")
        self._count = len(status["logs"])

    def entries(self, node: Node, log: int = 0) -> dict[int, bytes]:
        """By index. Log 0 is the order log."""
        group = uuid.UUID(bytes=hashlib.md5(f"marmot/{self._cluster}/{log}".encode()).digest(), version=3)
        return {index: entry for segment in node_directory(node).glob(f"raft/{group}/current/log_*")
                for index, entry in _entries(segment.read_bytes())}

    def shards_have(self, node: Node, content: bytes) -> bool:
        """Finds only content that cannot be compressed."""
        return any(content in entry for log in range(1, self._count) for entry in self.entries(node, log).values())

    def require_unapplied(self, behind: Node, applied: int, ahead: Node, last: int) -> None:
        """One node has the entries up to `last` as the other has them, but has applied fewer."""
        has, wanted = self.entries(behind), self.entries(ahead)
        require(applied < last and all(has.get(index) == wanted[index] for index in range(applied + 1, last + 1)),
                f"{behind.name} has the entries {applied + 1} to {last} unapplied, and {ahead.name} has applied them")

    def require_missing(self, node: Node, index: int) -> None:
        """The node's order log ends before this entry."""
        require(max(self.entries(node)) < index, f"{node.name} lacks the entry {index}")


def require_killed(nodes: list[Node]) -> None:
    """None of the nodes could finish its work."""
    require(all(node.process and node.process.returncode == -signal.SIGKILL for node in nodes),
            f"SIGKILL has ended {', '.join(node.name for node in nodes)}")
