"""The upgrade of a database under load: first of one node, which the others refuse, then of all together."""
import contextlib
import json
import os
from urllib.parse import quote

from ..cluster import Cluster, new_nodes
from ..command import expect
from ..node import LAUNCHER, Node, wait
from . import contention, load
from .oracle import Oracle, rows
from .primary import make_primary, serves
from .steps import (ADVICE, SCHEMA, expect_advice, expect_no_way_back, expect_refused, kill_first_start, newcomer,
                    upgrade_all)
from .stopped import await_newest_format, barrier

Loads = dict[Node, load.Load]
SHELVES = """
CREATE TABLE shelf(id TEXT PRIMARY KEY, place UNIQUE); INSERT INTO shelf(id) VALUES(1), (2), (3);
CREATE TABLE book(id TEXT PRIMARY KEY, shelf TEXT REFERENCES shelf ON DELETE CASCADE);
"""


def _violate_constraints(first: Node, later: Node, oracle: Oracle) -> None:
    """The later node takes a UNIQUE value again, and adds a child to a parent that is gone."""
    number = later.number
    oracle.write(first, f"INSERT INTO shelf VALUES('first {number}', {number}); DELETE FROM shelf WHERE id='{number}'")
    later.create(f"INSERT INTO shelf VALUES('later {number}', {number}); INSERT INTO book VALUES({number}, {number})")


def _leave_backlog(later: Node, first: Node, oracle: Oracle) -> list[str]:
    """Gives a stopped node unsent writes that conflict with those of a running one. Returns the values that lose."""
    first.create(f"UPDATE item SET v='loses {later.number}' WHERE id={later.number}")
    _violate_constraints(first, later, oracle)
    first.ask("/api/v1/position", 60)
    oracle.write(later, f"UPDATE item SET v='unsent' WHERE id={later.number}")
    return [f"loses {later.number}", str(later.number), str(later.number)]


def _upgrade_half_way(cluster: Cluster, writer: Node, oracle: Oracle) -> None:
    """Starts this version on node 1, which is stopped. The other two go on replicating."""
    one, two, _ = cluster.nodes
    kill_first_start(one)
    one.start()
    expect_advice(one, two)
    expect_advice(two, one)
    expect(f"{one.name} is not ready", str(one.status()["reasons"]), ADVICE)
    oracle.write(writer, "INSERT INTO item VALUES(10, 'half way')")
    wait(lambda: (10, "half way") in rows(two.db, "item"), "the old nodes to replicate", 60)


def _upgrade_writers(home: str, cluster: Cluster, oracle: Oracle) -> list[str]:
    """Returns the values that lose."""
    one, _, three = cluster.nodes
    one.stop()
    losers = _leave_backlog(one, three, oracle)
    _upgrade_half_way(cluster, three, oracle)
    expect_refused(newcomer(home, 4, LAUNCHER, three), "a new node in the old cluster", ADVICE)

    def replicated() -> None:
        oracle.write(three, "INSERT INTO item VALUES(11, 'upgraded')")
        wait(lambda: all((11, "upgraded") in rows(node.db, "item") for node in cluster.nodes), "replication")
    upgrade_all(cluster, "replication between the writers", replicated)
    return sorted(losers)


def _upgrade_primary(cluster: Cluster, loads: Loads, oracle: Oracle) -> None:
    """Node 1 is stopped as the primary; so is node 3, with all the others."""
    one, two, three = cluster.nodes
    make_primary(cluster.nodes, one)
    loads[one].await_commits(20)
    one.stop()
    make_primary([two, three], three)
    _upgrade_half_way(cluster, three, oracle)
    loads[three].await_commits(20)
    upgrade_all(cluster, "writing on a primary",
                lambda: wait(lambda: any(node.ready() and serves(node) for node in cluster.nodes), "a primary"))
    make_primary(cluster.nodes, one)
    loads[one].await_commits(20)
    make_primary(cluster.nodes, three)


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
    """old: the launcher of a release of format 5 or 6. The cluster with a primary has a cluster secret."""
    one, _, three = nodes = new_nodes(home, 3, *(["--writers=primary"] if has_primary else []))
    oracle = Oracle(os.path.join(home, "expected.db"), SCHEMA + load.SCHEMA + SHELVES)
    for node in nodes:
        node.launcher = old
        node.variables = {"MARMOT_CLUSTER_SECRET": "s" * 32} if has_primary else {}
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
                _upgrade_primary(cluster, loads, oracle)
            else:
                losers = _upgrade_writers(home, cluster, oracle)
            loads[three].await_commits(20)
        commits = [commit for each in loads.values() for commit in each.commits]
        oracle.expect(f"BEGIN; {';'.join(commits)}; COMMIT")
        print(f"  the applications committed {len(commits)} transactions", flush=True)
        for node in nodes:
            barrier(node)
        if racers:
            contention.check(nodes, sum(len(racer.commits) for racer in racers))
        oracle.write(three, "ALTER TABLE item ADD COLUMN added DEFAULT 'after the upgrade'")
        barrier(three)
        oracle.check(nodes)
        for node in nodes:
            _expect_losers(node, losers)
            expect("its policy", str(json.loads(node.ask("/api/v1/policy"))["rules"]), str(rules))
            expect("its integrity", str(rows(node.db, "pragma_integrity_check")), "[('ok',)]")
        expect("verify", json.dumps(json.loads(one.ask("/api/v1/verify", 60, "POST"))["report"]), '"equal": true')
        if not has_primary:
            expect_refused(newcomer(home, 5, old, one), "an old node that joins", ADVICE)
            three.stop()
            expect_no_way_back(three, old, "format", lambda: rows(three.db, "sqlite_schema WHERE type='trigger'"))
