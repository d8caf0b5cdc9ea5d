"""Has a release leave a killed cluster with --data-dir, a backup and a snapshot store."""
import contextlib
import shutil
import sqlite3
import subprocess
from pathlib import Path
from typing import Iterator

from ..node import Node, wait
from .directory import DirectoryCluster
from .killed_files import StoredLogs, keeping_wals, manifest_position, node_directory, require, require_killed
from .primary import make_primary
from .stopped import LARGE, barrier
from .uploads import Uploads

PARTS = ("expected", "backup.db", "store", "n?/data", "n?/raft")
CHUNKED = LARGE[1000:2000] * 1500  # too large for the order log


def _create(root: Path) -> None:
    (root / "empty folder").mkdir(0o750)
    (root / "empty").touch(0o600)
    (root / "link").symlink_to("blocks")
    (root / "blocks").write_bytes(LARGE[:1000] * 1500)
    for name in "deleted", "renamed", "script":
        (root / name).write_text(name, "utf-8")


def _change(root: Path) -> None:
    (root / "deleted").unlink()
    (root / "renamed").rename(root / "sent/new name")
    (root / "script").chmod(0o755)
    with open(root / "blocks", "r+b") as file:
        file.seek(700_000)
        file.write(b"changed in place")


@contextlib.contextmanager
def _unapplied(primary: Node, standby: Node) -> Iterator[None]:
    """The standby receives the cuts of the block, cannot write them to its manifest, and is killed."""
    manifest, logs = node_directory(standby) / "manifest.db", StoredLogs(primary)
    with keeping_wals([manifest]), contextlib.closing(sqlite3.connect(manifest, timeout=60)) as db:
        db.execute("BEGIN IMMEDIATE")
        yield
        primary.ask("/api/v1/position", 60)
        last = manifest_position(primary)
        wait(lambda: last in logs.entries(standby) and logs.shards_have(standby, CHUNKED[500:564]),
             f"{standby.name} to store the cuts", 60)
        standby.kill()
    require_killed([standby])
    logs.require_unapplied(standby, manifest_position(standby), primary, last)


def make(home: Path, old: str, has_unapplied: bool) -> None:
    """Node 1 was the primary, and has a WAL and an unconfirmed file. Node 2 has all files. Node 3 lacks changes.

    has_unapplied: node 3 is killed too, and its logs have some of those changes.
    The same writes go to the plain directory "expected".
    """
    expected, store, restored = home / "expected", home / "store", home / "restored"
    expected.mkdir()
    store.mkdir()
    plain = Uploads(expected)

    def is_stored() -> bool:
        shutil.rmtree(restored, ignore_errors=True)
        subprocess.run([old, "snapshot", "restore", store, restored], check=True)
        return (restored / "missed/upload").exists()

    with DirectoryCluster(str(home), old, f"--snapshot-store={store}") as cluster:
        one, two, three = cluster.nodes
        cluster.start()
        make_primary(cluster.nodes, one)
        for root in one.data, expected:
            _create(root)
        cluster.store(one, "sent/upload")
        plain.store("sent/upload")
        wait(lambda: any(store.glob("*/snapshots/**/*.json")), "the first snapshot")
        barrier(three)
        if has_unapplied:
            with _unapplied(one, three):
                for root in one.data, expected:
                    _change(root)
                    (root / "in a shard").write_bytes(CHUNKED)
                cluster.store(one, "unapplied/upload")
                plain.store("unapplied/upload")
            require((three.data / "deleted").exists(), "the files of node 3 lack those changes")
        else:
            three.stop()
            for root in one.data, expected:
                _change(root)
        cluster.store(one, "missed/upload")
        plain.store("missed/upload")
        wait(is_stored, "the last changes in the store")
        subprocess.run([old, "snapshot", "save", home / "backup.db", f"--pane=127.0.0.1:{two.pane}"], check=True)
    (one.data / "unconfirmed").write_text("unconfirmed", "utf-8")
