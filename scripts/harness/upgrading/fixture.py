"""Packs a stopped cluster of an earlier release, so that tests can upgrade it without that release."""
import json
import os
import pathlib
import subprocess
import zipfile

from ..cluster import Cluster, new_nodes
from . import stopped_directory, stopped_setup
from .killed_modes import KilledPrimary, KilledWriters
from .stopped import LARGE, Listing, StoppedCluster
from .stopped_modes import StoppedPrimary, StoppedWriters


def write(home: str, old: str, is_format_one: bool, target: str) -> None:
    """Stores a cluster of format 1 or 2."""
    nodes = new_nodes(home, 3, "--shards=2", *([] if is_format_one else ["--replicate-schema=off"]))
    for node in nodes:
        node.launcher = old
    with Cluster(nodes) as cluster:
        stopped = StoppedCluster(home, cluster, keeps_both=not is_format_one)
        stopped.make()
    _pack(home, stopped.listings, target)


def write_mode(home: str, old: str, stored: int, writers: str, target: str) -> None:
    """Stores a cluster of format 3 or later that has default options, apart from --writers."""
    nodes = new_nodes(home, 3, *(["--writers=primary"] if writers == "primary" else []))
    for node in nodes:
        node.launcher = old
    with Cluster(nodes) as cluster:
        stopped: StoppedPrimary | StoppedWriters
        if writers == "primary":
            stopped = (KilledPrimary if stored >= 6 else StoppedPrimary)(home, cluster)
        else:
            stopped = (KilledWriters if stored >= 6 else StoppedWriters)(home, cluster)
        stopped.make()
    pathlib.Path(home, "expected.json").write_text(json.dumps(stopped.expected, indent=1), "utf-8")
    _pack(home, stopped.listings, target)


def write_tree(home: str, old: str, stored: int, is_setup: bool, target: str) -> None:
    """Stores state directories or a cluster with --data-dir. Their links, permissions and times need a tar file."""
    root = pathlib.Path(home)
    if is_setup:
        stopped_setup.make(root, old)
    else:
        stopped_directory.make(root, old, has_unapplied=stored >= 6)
    names = stopped_setup.PARTS if is_setup else stopped_directory.PARTS
    parts = sorted(path.relative_to(root) for name in names for path in root.glob(name))
    subprocess.run(["tar", "--format=posix", "--exclude=in_use.lock", "-I", "zstd -19", "-cf", os.path.abspath(target),
                    *parts], cwd=home, check=True)


def _pack(home: str, listings: dict[int, Listing], target: str) -> None:
    """Writes a ZIP file, compressed by zstd with the large row as its dictionary: the test computes that row."""
    root = pathlib.Path(home)
    files = [file for name in ("expected.*", "n?/app.db", "n?/app.db-wal", "n?/raft/**/*") for file in root.glob(name)]
    with zipfile.ZipFile(root / "fixture.zip", "w") as archive:
        for file in sorted(files):
            if file.name != "in_use.lock":  # names the host
                archive.write(file, file.relative_to(root))
        for number, listed in listings.items():
            archive.writestr(f"n{number}/conflicts.json", json.dumps({"conflicts": listed["conflicts"]}))
            archive.writestr(f"n{number}/held.json", json.dumps({"rows": listed["held"]}))
    (root / "large").write_bytes(LARGE)
    subprocess.run(["zstd", "-q", "-f", "-19", "--patch-from=large", "fixture.zip", "-o", os.path.abspath(target)],
                   cwd=home, check=True)
