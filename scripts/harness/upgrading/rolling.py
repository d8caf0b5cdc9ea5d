"""The upgrade from format 2: one node after the other, while applications write."""
import os
import time

from ..cluster import Cluster, new_nodes
from ..command import expect
from ..measuring.writers import TABLE, Writers
from ..node import LAUNCHER, Node, free_ports, wait
from .oracle import Oracle, rows
from .stopped import barrier

SCHEMA = "CREATE TABLE item(id INTEGER PRIMARY KEY, v TEXT); INSERT INTO item VALUES(1, ''), (2, ''), (3, '');"


def _formats(node: Node) -> str:
    status = node.status()
    return f"{status['clusterFormat']} of {[member['supportedFormat'] for member in status['members']]}"


def expect_formats(node: Node, wanted: str) -> None:
    """Waits until a node reports this format of the cluster, and these of its members."""
    try:
        wait(lambda: _formats(node) == wanted, "the formats", 30)
    finally:
        expect(f"{node.name} reports format", _formats(node), wanted)


def expect_newest_format(nodes: list[Node]) -> None:
    """Waits until the upgraded nodes use their newest format."""
    newest = nodes[0].status()["members"][0]["supportedFormat"]
    for node in nodes:
        expect_formats(node, f"{newest} of {[newest] * len(nodes)}")


def kill_first_start(node: Node, file: str) -> None:
    """Starts this version, and kills it soon after it replaces a file that it writes when it opens the database."""
    node.launcher = LAUNCHER
    with open(os.path.join(node.raft, f"node-{node.number}", file), "rb") as former:
        node.start()
        wait(lambda: os.fstat(former.fileno()).st_nlink == 0 or node.failure(), "the start", pause=0.001)
    time.sleep(0.1 * (node.number - 1))
    if not node.kill():
        raise RuntimeError(node.failure())


def _upgrade(cluster: Cluster, node: Node, oracle: Oracle) -> None:
    """Restarts a node with a commit that conflicts, and kills its first start."""
    other = cluster.nodes[node.number % 3]
    before = node.conflicts()
    node.stop()
    other.create(f"UPDATE item SET v='loses' WHERE id={node.number}")
    other.ask("/api/v1/position", 60)
    oracle.write(node, f"UPDATE item SET v='unsent' WHERE id={node.number}")
    kill_first_start(node, "epoch")
    node.start()
    cluster.await_ready()
    for author in cluster.nodes:
        oracle.write(author, f"CREATE TABLE by_{author.number}_after_{node.number}(id INTEGER PRIMARY KEY)")
        barrier(author)
    wait(lambda: len(node.conflicts()) > len(before), "the new conflict", 30)
    after = node.conflicts()  # a later release may add fields
    if lost := [old for old in before if not any(old.items() <= new.items() for new in after)]:
        raise RuntimeError(f"{node.name} lost the conflicts {lost}")


def _expect_refused(node: Node, what: str, wanted: str) -> None:
    node.start()
    try:
        wait(lambda: not node.alive, "the old version to be refused", 60)
    finally:
        node.kill()
    expect(what, node.said()[-600:], wanted)


def check(home: str, old: str) -> None:
    """old: the launcher of a release of format 2."""
    one, two, three = nodes = new_nodes(home, 3, "--shards=2")
    oracle = Oracle(os.path.join(home, "expected.db"), SCHEMA)
    for node in nodes:
        node.launcher = old
        node.create(f"{TABLE}; {SCHEMA}")
    with Cluster(nodes) as cluster:
        cluster.start()
        with Writers(nodes, 0.02) as writers:
            _upgrade(cluster, one, oracle)
            _upgrade(cluster, two, oracle)
            expect_formats(one, "2 of [5, 5, 2]")
            _upgrade(cluster, three, oracle)
            for node in nodes:
                expect_formats(node, "5 of [5, 5, 5]")
        barrier(one)
        oracle.check(nodes)
        raft, pane = free_ports(2)
        late = Node(4, os.path.join(home, "n4"), f"127.0.0.1:{raft}", pane)
        late.launcher, late.options = old, [f"--join={one.address}"]
        _expect_refused(late, "an old node that joins", "it supports format 2, and the cluster uses format 5")
        three.stop()
        three.launcher = old
        triggers = rows(three.db, "sqlite_schema WHERE type='trigger'")
        _expect_refused(three, "the old version on node 3", "epoch: it has format 3, this version reads 2")
        expect("it left the file alone", str(rows(three.db, "sqlite_schema WHERE type='trigger'") == triggers), "True")
        three.launcher = LAUNCHER
        three.start()
        cluster.await_ready()
        _expect_writes(nodes, writers)


def _expect_writes(nodes: list[Node], writers: Writers) -> None:
    barrier(nodes[0])
    wanted = [(number, n, "x" * 100) for number, count in sorted(writers.count.items()) for n in range(count)]
    for node in nodes:
        expect(f"{node.name} has the {len(wanted)} writes", str(rows(node.db, "app_write") == wanted), "True")
