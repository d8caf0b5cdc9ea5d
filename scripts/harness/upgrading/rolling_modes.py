"""The upgrade from the predecessor: one node after the other under load, with default options or with a primary."""
import contextlib
import json
import os
from urllib.parse import quote

from ..cluster import Cluster, new_nodes
from ..command import expect
from ..node import Node, wait
from . import contention, load
from .oracle import Oracle, rows
from .primary import make_primary
from .steps import SCHEMA, expect_newest_format, kill_first_start
from .stopped import await_newest_format, barrier

Loads = dict[Node, load.Load]
SHELVES = """
CREATE TABLE shelf(id TEXT PRIMARY KEY, place UNIQUE); INSERT INTO shelf(id) VALUES(1), (2), (3);
CREATE TABLE book(id TEXT PRIMARY KEY, shelf TEXT REFERENCES shelf ON DELETE CASCADE);
"""


def _restart(cluster: Cluster, node: Node) -> None:
    kill_first_start(node, "generation")
    node.start()
    cluster.await_ready()


def _violate_constraints(first: Node, later: Node, oracle: Oracle) -> None:
    """The later node takes a UNIQUE value again, and adds a child to a parent that is gone."""
    number = later.number
    oracle.write(first, f"INSERT INTO shelf VALUES('first {number}', {number}); DELETE FROM shelf WHERE id='{number}'")
    later.create(f"INSERT INTO shelf VALUES('later {number}', {number}); INSERT INTO book VALUES({number}, {number})")


def _upgrade_writers(cluster: Cluster, loads: Loads, oracle: Oracle) -> list[str]:
    """Each node returns with a backlog that conflicts. Returns the values that lose."""
    for node in cluster.nodes:
        loads[node].await_commits(20)
        node.stop()
        other = cluster.nodes[node.number % 3]
        other.create(f"UPDATE item SET v='loses {node.number}' WHERE id={node.number}")
        _violate_constraints(other, node, oracle)
        other.ask("/api/v1/position", 60)
        oracle.write(node, f"UPDATE item SET v='unsent' WHERE id={node.number}")
        _restart(cluster, node)
        barrier(node)
    return sorted(["loses 1", "loses 2", "loses 3"] + ["1", "2", "3"] * 2)


def _upgrade_primaries(cluster: Cluster, loads: Loads) -> None:
    """Each node is stopped as the primary, and is the primary again once upgraded: both versions follow each other."""
    for node in cluster.nodes:
        make_primary(cluster.nodes, node)
        loads[node].await_commits(20)
        node.stop()
        _restart(cluster, node)
        make_primary(cluster.nodes, node)
        loads[node].await_commits(20)


def _expect_losers(node: Node, wanted: list[str]) -> None:
    """An error unless exactly these values lost."""
    def losers() -> list[str]:
        return sorted(" ".join(column["value"] for column in entry["losing"]) for entry in node.conflicts()
                      if entry["table"] not in contention.TABLES)
    try:
        wait(lambda: len(losers()) >= len(wanted), "the conflicts", 30)
    finally:
        expect(f"the conflict log of {node.name}", str(losers()), str(wanted))


def check(home: str, old: str, has_primary: bool) -> None:
    """old: the launcher of the predecessor."""
    one, _, three = nodes = new_nodes(home, 3, *(["--writers=primary"] if has_primary else []))
    oracle = Oracle(os.path.join(home, "expected.db"), SCHEMA + load.SCHEMA + SHELVES)
    for node in nodes:
        node.launcher = old
        node.create(SCHEMA + load.SCHEMA + SHELVES + contention.SCHEMA)
    with Cluster(nodes) as cluster:
        cluster.start()
        await_newest_format(nodes)
        rules = json.loads(one.ask(f"/api/v1/policy/change?add={quote(load.COUNTER)}", 60, "POST"))["rules"]
        barrier(one)
        losers: list[str] = []
        with contextlib.ExitStack() as running:
            loads = {node: running.enter_context(load.Load(node, has_primary)) for node in nodes}
            racers = [running.enter_context(contention.Contention(node, False)) for node in nodes if not has_primary]
            if has_primary:
                _upgrade_primaries(cluster, loads)
            else:
                losers = _upgrade_writers(cluster, loads, oracle)
            expect_newest_format(nodes)
            loads[three].await_commits(20)
        commits = [commit for each in loads.values() for commit in each.commits]
        oracle.expect(f"BEGIN; {';'.join(commits)}; COMMIT")
        print(f"  the applications committed {len(commits)} transactions", flush=True)
        for node in nodes:
            barrier(node)
        contention.check(nodes, sum(len(racer.commits) for racer in racers))
        oracle.write(three, "ALTER TABLE item ADD COLUMN added DEFAULT 'after the upgrade'")
        barrier(three)
        oracle.check(nodes)
        for node in nodes:
            _expect_losers(node, losers)
            expect("its policy", str(json.loads(node.ask("/api/v1/policy"))["rules"]), str(rules))
            expect("its integrity", str(rows(node.db, "pragma_integrity_check")), "[('ok',)]")
        expect("verify", json.dumps(json.loads(one.ask("/api/v1/verify", 60, "POST"))["report"]), '"equal": true')
