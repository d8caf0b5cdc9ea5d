"""The upgrade of a cluster of format 2, 3 or 4, by an operator who restarts one node at a time."""
import os

from ..cluster import Cluster, new_nodes
from ..command import expect
from ..measuring.writers import TABLE, Writers
from ..node import LAUNCHER, Node, wait
from .oracle import Oracle, rows
from .steps import ADVICE, SCHEMA, expect_advice, expect_no_way_back, expect_refused, kill_first_start, newcomer
from .stopped import barrier


def _upgrade(node: Node, oracle: Oracle) -> None:
    """Kills a node, commits on its file, and kills its first start too."""
    node.kill()
    oracle.write(node, f"UPDATE item SET v='unsent' WHERE id={node.number}")
    kill_first_start(node)
    node.start()


def _expect_replication(source: Node, target: Node, oracle: Oracle) -> None:
    key = 10 * source.number + target.number
    oracle.write(source, f"INSERT INTO item VALUES({key}, 'half way')")
    wait(lambda: (key, "half way") in rows(target.db, "item"), f"a row of {source.name} on {target.name}", 60)
    print(f"  {source.name} and {target.name} replicate meanwhile", flush=True)


def check(home: str, old: str) -> None:
    """old: the launcher of a release of format 2, 3 or 4."""
    one, two, three = nodes = new_nodes(home, 3, "--shards=2")
    oracle = Oracle(os.path.join(home, "expected.db"), SCHEMA)
    for node in nodes:
        node.launcher = old
        node.create(f"{TABLE}; {SCHEMA}")
    with Cluster(nodes) as cluster:
        cluster.start()
        expect_refused(newcomer(home, 4, LAUNCHER, one), "a new node in the old cluster", ADVICE)
        with Writers(nodes, 0.02) as writers:
            _upgrade(one, oracle)
            expect_advice(one, two)
            expect_advice(two, one)
            expect(f"{one.name} is not ready", str(one.status()["reasons"]), ADVICE)
            _expect_replication(two, three, oracle)
            _upgrade(two, oracle)
            cluster.await_ready(one, two)
            expect_advice(three, one)
            _expect_replication(two, one, oracle)
            _upgrade(three, oracle)
            cluster.await_ready()
        barrier(one)
        oracle.check(nodes)
        expect_refused(newcomer(home, 5, old, one), "an old node that joins", ADVICE)
        three.stop()
        expect_no_way_back(three, old, "format", lambda: rows(three.db, "sqlite_schema WHERE type='trigger'"))
        three.start()
        cluster.await_ready()
        _expect_writes(nodes, writers)


def _expect_writes(nodes: list[Node], writers: Writers) -> None:
    barrier(nodes[0])
    wanted = [(number, n, "x" * 100) for number, count in sorted(writers.count.items()) for n in range(count)]
    for node in nodes:
        expect(f"{node.name} has the {len(wanted)} writes", str(rows(node.db, "app_write") == wanted), "True")
