"""Packs a stopped cluster of an earlier release, so that tests can upgrade it without that release."""
import json
import os
import pathlib
import subprocess
import zipfile

from ..cluster import Cluster, new_nodes
from .stopped import LARGE, StoppedCluster


def write(home: str, old: str, is_format_one: bool, target: str) -> None:
    """Writes a ZIP file, compressed by zstd with the large row as its dictionary: the test computes that row."""
    nodes = new_nodes(home, 3, "--shards=2", *([] if is_format_one else ["--replicate-schema=off"]))
    for node in nodes:
        node.launcher = old
    with Cluster(nodes) as cluster:
        stopped = StoppedCluster(home, cluster, keeps_both=not is_format_one)
        stopped.make()
    root = pathlib.Path(home)
    files = [root / "expected.db", *root.glob("n?/app.db"), *root.glob("n?/app.db-wal"), *root.glob("n?/raft/**/*")]
    with zipfile.ZipFile(root / "fixture.zip", "w") as archive:
        for file in sorted(files):
            if file.name != "in_use.lock":  # names the host
                archive.write(file, file.relative_to(root))
        for number, listed in stopped.listings.items():
            archive.writestr(f"n{number}/conflicts.json", json.dumps({"conflicts": listed["conflicts"]}))
            archive.writestr(f"n{number}/held.json", json.dumps({"rows": listed["held"]}))
    (root / "large").write_bytes(LARGE)
    subprocess.run(["zstd", "-q", "-f", "-19", "--patch-from=large", "fixture.zip", "-o", os.path.abspath(target)],
                   cwd=home, check=True)
