"""The upgrade from format 1: stop all nodes, and start this version with the options that it asks for."""
import json
import os
import subprocess
import time

from ..cluster import Cluster, new_nodes
from ..command import expect
from ..node import LAUNCHER, Node, marmot, wait
from ..ports import free_ports
from .oracle import Oracle, rows
from .steps import expect_refused
from .stopped import StoppedCluster, barrier, listing


def _own(node: Node, name: str) -> str:
    return os.path.join(node.raft, f"node-{node.number}", name)


def _answers(node: Node) -> bool:
    try:
        return bool(node.status().get("members"))
    except OSError:
        return False


def _expect_listed(node: Node, stopped: StoppedCluster, *kinds: str) -> None:
    """An error unless this version lists each entry that the old one listed, with each of its fields."""
    now = listing(node)
    for kind in kinds:
        before = stopped.listings[node.number][kind]
        lost = [old for old in before if not any(old.items() <= new.items() for new in now[kind])]
        if lost or not before:
            raise RuntimeError(f"{node.name} listed {before} as {kind}, and now lists {now[kind]}")
        print(f"  {node.name} lists its {len(before)} entries of {kind} as before", flush=True)


def _kill_during_migration(node: Node) -> None:
    """Kills it as soon as each of these files is written; the last one is followed by one more step."""
    for name in "format-1/database", "format-1/generation", "identity", "epoch":
        def stamp(path: str = _own(node, name)) -> int:
            return os.stat(path).st_mtime_ns if os.path.exists(path) else 0
        before = stamp()
        node.start()
        while node.alive and stamp() in (0, before) and "format upgraded" not in node.said():
            time.sleep(0.0002)
        if not node.kill():
            raise RuntimeError(node.failure())
    said = node.said()
    interrupted = said.count("upgrading the format") - said.count("format upgraded")
    if not interrupted:
        raise RuntimeError(f"no kill of {node.name} came during its migration")
    print(f"  {node.name} was killed {interrupted} times during its migration", flush=True)


def _join(home: str, cluster: Cluster) -> None:
    """A new member is sent the large entries, too."""
    raft, pane = free_ports(2)
    node = Node(4, os.path.join(home, "n4"), f"127.0.0.1:{raft}", pane)
    node.options = [f"--join={cluster.nodes[0].address}"]
    cluster.nodes.append(node)
    node.start()
    cluster.await_ready()


def _upgrade(home: str, stopped: StoppedCluster) -> None:
    cluster = stopped.cluster
    one, two, three = nodes = cluster.nodes
    two.launcher = three.launcher = LAUNCHER
    expect_refused(three, "the old command line", "--shards 16")
    for node in nodes:
        node.options = [*node.options, "--shards=16"]
    three.start()
    wait(lambda: _answers(three) or three.failure(), "node 3")
    _expect_listed(three, stopped, "conflicts", "held")
    expect("without a majority, its copy", str(os.path.exists(_own(three, "format-1/database"))), "True")
    _kill_during_migration(two)
    two.start()
    cluster.await_ready(two, three)
    one.launcher = LAUNCHER
    one.start()
    cluster.await_ready()
    barrier(one)
    for node in nodes:
        _expect_listed(node, stopped, "conflicts")
        wait(lambda n=node: not os.path.exists(_own(n, "format-1")), "the copy to be deleted", 30)
    wait(lambda: len(rows(three.db, "extra")) == 3, "node 3 to store its rejected rows", 30)
    _join(home, cluster)
    barrier(one)
    # Node 3 had not sent its row with that value. The table merges now, so the earlier row stays.
    stopped.oracle.expect("REPLACE INTO account VALUES(100, 'taken')")
    stopped.oracle.check(nodes)
    lost = [entry["losingOrigin"] for entry in one.conflicts() if entry["table"] == "account"]
    expect("the conflict log has the later row of node", str(lost), "[3]")
    status = one.status()
    expect("the cluster", f"has format {status['clusterFormat']} and {len(status['logs']) - 1} shards",
           "has format 7 and 16 shards")
    expect("verify", json.dumps(json.loads(one.ask("/api/v1/verify", 60, "POST"))["report"]), '"equal": true')


def _check_membership(home: str, old: str) -> None:
    """A cluster that began with one node, grew, shrank and was resharded; then it gets a secret."""
    one, two, three = nodes = new_nodes(home, 3)
    oracle = Oracle(os.path.join(home, "expected.db"), "CREATE TABLE t(id INTEGER PRIMARY KEY)")
    one.create("CREATE TABLE t(id INTEGER PRIMARY KEY)")
    with Cluster(nodes) as cluster:
        for node in nodes:
            node.launcher, node.options = old, ["--shards=1"] if node is one else [f"--join={one.address}"]
            node.start()
            cluster.await_ready(node)
        for words in ("remove", "--node=3"), ("shards", "set", "2"):
            subprocess.run([old, *words, f"--pane=127.0.0.1:{one.pane}"], check=True, stdout=subprocess.DEVNULL)
        cluster.kill_all()
        members = Cluster([two, one])
        for start, more in enumerate([False, True]):
            for node in members.nodes:
                oracle.write(node, f"INSERT INTO t VALUES({start}{node.number})")
                node.launcher = LAUNCHER
                node.variables = {"MARMOT_CLUSTER_SECRET": "s" * 32} if more else {}
            members.start()
            if more:
                oracle.write(one, "ALTER TABLE t ADD COLUMN v DEFAULT 'replicated'")
            barrier(one)
            oracle.check(members.nodes)
            status = two.status()
            expect("members and shards", f"{[m['node'] for m in status['members']]}, {len(status['logs']) - 1}",
                   "[1, 2], 2")
            if not more:
                three.launcher = LAUNCHER
                three.start()
                wait(lambda: not three.alive, "node 3 to exit", 60)
                expect("the removed node", f"exits with {three.process.returncode}", "exits with 6")
            members.kill_all()


def check(home: str, old: str) -> None:
    """old: the launcher of a release of format 1."""
    nodes = new_nodes(home, 3)
    for node in nodes:
        node.launcher = old
    with Cluster(nodes) as cluster:
        stopped = StoppedCluster(home, cluster, keeps_both=False)
        stopped.make()
        _upgrade(home, stopped)
    restored = os.path.join(home, "restored.db")
    marmot("snapshot", "restore", stopped.backup, f"--db-path={restored}")
    expect("the old backup", str(rows(restored, "name")), "('Ann', 'Lee ', 1, 'wins')")
    _check_membership(os.path.join(home, "membership"), old)
