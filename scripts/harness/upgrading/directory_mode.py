"""Upgrades of a cluster with --data-dir."""
import contextlib
import itertools
import os
import threading
from concurrent.futures import ThreadPoolExecutor
from typing import Iterator

from ..command import expect
from ..failover.directory import listing
from ..node import LAUNCHER, wait
from .directory import DirectoryCluster, DirectoryNode
from .primary import make_primary, serves
from .steps import expect_advice, expect_no_way_back, upgrade_all
from .stopped import barrier

LONG_FILE, LONG_FOLDER = "f" * 250, "d" * 250


def _upgrade(node: DirectoryNode) -> None:
    node.stop()
    node.launcher = LAUNCHER
    node.start()


def _upload_until(cluster: DirectoryCluster, node: DirectoryNode, stop: threading.Event) -> None:
    for count in itertools.count():
        if stop.wait(0.06):  # leaves CPU time for the node that starts
            return
        cluster.upload(node, f"{count % 7}/{node.number}-{count}")


def _await_uploads(cluster: DirectoryCluster) -> None:
    wanted = len(cluster.acknowledged) + 20
    wait(lambda: len(cluster.acknowledged) >= wanted, "uploads", 60)


def _serve_from(cluster: DirectoryCluster, node: DirectoryNode) -> None:
    make_primary(cluster.nodes, node)
    _await_uploads(cluster)


def _correct_owner(cluster: DirectoryCluster, primary: DirectoryNode, path: str) -> None:
    """Only root can give a file away."""
    owner = (4321, 4322) if os.geteuid() == 0 else (os.geteuid(), os.getegid())
    os.chown(primary.data / path, *owner)
    primary.data.chmod(0o751)
    barrier(primary)
    for node in cluster.nodes:
        barrier(node)
        file = (node.data / path).stat()
        expect(f"an owner and the directory's permissions on {node.name}",
               f"{(file.st_uid, file.st_gid)} {node.data.stat().st_mode & 0o777:o}", f"{owner} 751")


@contextlib.contextmanager
def _under_load(home: str, old: str) -> Iterator[DirectoryCluster]:
    """A cluster with a client for each proxy. The block upgrades it, and leaves node 3 as the primary."""
    stop = threading.Event()
    with DirectoryCluster(home, old) as cluster, ThreadPoolExecutor(3) as threads:
        cluster.start()
        cluster.store(cluster.nodes[0], "first")
        loads = [threads.submit(_upload_until, cluster, node, stop) for node in cluster.nodes]
        try:
            yield cluster
        finally:
            stop.set()
            for load in loads:
                load.result()
        cluster.check()
        _correct_owner(cluster, cluster.nodes[2], "first")
        standby = cluster.nodes[0]
        standby.stop()
        expect_no_way_back(standby, old, "a newer version has written it", lambda: listing(standby.data))


def check(home: str, old: str) -> None:
    """The old primary serves while it has a majority. Then all nodes are upgraded together."""
    with _under_load(home, old) as cluster:
        one, _, three = cluster.nodes
        _serve_from(cluster, three)
        _upgrade(one)
        expect_advice(one, three)
        expect_advice(three, one)
        _await_uploads(cluster)
        upgrade_all(cluster, "the application of a directory",
                    lambda: wait(lambda: cluster.upload(one, "upgraded"), "an upload"))
        _serve_from(cluster, one)
        _serve_from(cluster, three)


def check_long_names(home: str, old: str) -> None:
    """Format 4's release stops at a name of 250 bytes: its standbys at such a folder, its primary at such a file."""
    with DirectoryCluster(home, old) as cluster:
        one = cluster.nodes[0]
        cluster.start()
        make_primary(cluster.nodes, one)
        for path in "before", f"{LONG_FOLDER}/inside", "after":
            cluster.store(one, path)
        if cluster.upload(one, LONG_FILE):
            raise RuntimeError("this release stores long names, so it has nothing to recover from")
        wait(lambda: not any(node.ready() or serves(node) for node in cluster.nodes), "all nodes to fail", 60)
        print("  no node is ready", flush=True)
        for node in reversed(cluster.nodes):
            _upgrade(node)
        cluster.await_ready(limit=90)
        cluster.store(one, LONG_FILE)
        cluster.check()
