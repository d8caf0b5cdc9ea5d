"""Three nodes with --data-dir that run uploads.py, and the uploads that they have acknowledged."""
import contextlib
import http.client
import json
import os
import shlex
import sqlite3
import sys
from pathlib import Path

from ..cluster import Cluster, introduce
from ..command import expect
from ..failover.directory import listing, pages
from ..node import Node
from ..ports import free_ports
from . import uploads
from .stopped import barrier


class DirectoryNode(Node):
    """A node with its proxy and application."""

    def __init__(self, number: int, home: str, ports: list[int]) -> None:
        raft, pane, self.proxy, self.application = ports
        super().__init__(number, os.path.join(home, f"n{number}"), f"127.0.0.1:{raft}", pane)
        self.data = Path(self.home, "data")
        self.data.mkdir()

    def command(self) -> list[str]:
        application = shlex.join([sys.executable, uploads.__file__, str(self.data), str(self.application)])
        return [*(word for word in super().command() if not word.startswith("--db-path=")),
                f"--data-dir={self.data}", f"--exec={application}", f"--proxy=127.0.0.1:{self.proxy}",
                f"--proxy-to=127.0.0.1:{self.application}"]

    def uploaded(self) -> set[str]:
        """The uploads that have their file and both rows."""
        found = {str(path.relative_to(self.data)): path.read_bytes() for path in self.data.rglob("*") if path.is_file()}
        whole = {path for path, content in found.items() if content == path.encode()}
        for mode in uploads.JOURNAL_MODES:
            copy = Path(self.home, "copy.db")  # a reader must leave no files in a standby's directory
            copy.write_bytes(pages(self.data / f"{mode}.db"))
            with contextlib.closing(sqlite3.connect(copy)) as db:
                whole &= {path for path, in db.execute("SELECT path FROM upload")}
        return whole


class DirectoryCluster(Cluster):
    """Another thread may upload."""

    def __init__(self, home: str, launcher: str, *options: str) -> None:
        ports = free_ports(12)
        super().__init__([DirectoryNode(i + 1, home, ports[i::3]) for i in range(3)])
        introduce(self.nodes, *options)
        for node in self.nodes:
            node.launcher = launcher
        self.acknowledged: set[str] = set()

    def upload(self, node: DirectoryNode, path: str) -> bool:
        """Whether the node's proxy acknowledges it."""
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", node.proxy, timeout=60)) as connection:
            try:
                connection.request("POST", f"/{path}")
                if connection.getresponse().status != 200:
                    return False
            except (OSError, http.client.HTTPException):
                return False
        self.acknowledged.add(path)
        return True

    def store(self, node: DirectoryNode, path: str) -> None:
        """An upload that must be acknowledged."""
        if not self.upload(node, path):
            raise RuntimeError(f"{node.name} did not acknowledge {path}")

    def check(self) -> None:
        """An error unless all nodes have equal files, with every acknowledged upload."""
        for node in self.nodes:
            barrier(node)
            if lost := self.acknowledged - node.uploaded():
                raise RuntimeError(f"{node.name} lacks the acknowledged uploads {sorted(lost)}")
            if differing := listing(node.data).items() ^ listing(self.nodes[0].data).items():
                raise RuntimeError(f"{node.name} and node 1 differ in {sorted(differing)}")
        print(f"  all nodes have the {len(self.acknowledged)} acknowledged uploads", flush=True)
        expect("verify", str(json.loads(self.nodes[0].ask("/api/v1/verify", 60, "POST"))["report"]["equal"]), "True")
