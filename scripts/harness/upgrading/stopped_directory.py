"""Has a release leave a killed cluster with --data-dir, a backup and a snapshot store."""
import shutil
import subprocess
from pathlib import Path

from ..node import wait
from .directory import DirectoryCluster
from .primary import make_primary
from .stopped import LARGE, barrier
from .uploads import Uploads

PARTS = ("expected", "backup.db", "store", "n?/data", "n?/raft")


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


def make(home: Path, old: str) -> None:
    """Node 1 was the primary, and has a WAL and an unconfirmed file. Node 2 has all files. Node 3 lacks changes.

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
        three.stop()
        for root in one.data, expected:
            _change(root)
        cluster.store(one, "missed/upload")
        plain.store("missed/upload")
        wait(is_stored, "the last changes in the store")
        subprocess.run([old, "snapshot", "save", home / "backup.db", f"--pane=127.0.0.1:{two.pane}"], check=True)
    (one.data / "unconfirmed").write_text("unconfirmed", "utf-8")
