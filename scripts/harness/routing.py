"""The command scripts/check routing: which Raft groups a commit of one row passes, and who leads the order log."""
import contextlib
import json
import time
from collections import Counter
from urllib.parse import urlencode

from . import command
from .cluster import Cluster, three_nodes
from .node import Node, wait

SCHEMA = """
CREATE TABLE post(id INTEGER PRIMARY KEY);
CREATE TABLE visit(id INTEGER PRIMARY KEY);
CREATE TABLE tag(name TEXT PRIMARY KEY COLLATE NOCASE);
CREATE TABLE seat(hall TEXT, place INT, PRIMARY KEY(hall, place)) WITHOUT ROWID;
"""


def _rows(node: Node) -> list[tuple[str, str, str]]:
    """Each as its table, its values in SQL, and its key as an operator types it."""
    return [row for i in range(10 * node.number, 10 * node.number + 6)
            for row in (("post", f"{i}", f"{i}"), ("tag", f"'a,{i}'", f"'A,{i}'"), ("seat", f"'7', {i}", f"7, {i}"))]


def _traffic(node: Node) -> Counter[int]:
    """The committed entries of each shard."""
    return Counter({shard["shard"]: int(shard.get("committed", 0))
                    for shard in json.loads(node.ask("/api/v1/shards"))["shards"]})


def _passed(node: Node, table: str, values: str) -> list[int]:
    """The shards that one insert passes."""
    before = _traffic(node)
    with contextlib.closing(node.connect()) as db:
        db.execute(f"INSERT INTO {table} VALUES({values})")
    wait(lambda: node.barrier(20), "a barrier")
    return sorted(_traffic(node) - before)


def _leader_after_commits(writer: Node) -> int:
    """Who leads the order log after some change sets of one node."""
    with contextlib.closing(writer.connect()) as db:
        for _ in range(20):
            db.execute("INSERT INTO visit DEFAULT VALUES")
            writer.ask("/api/v1/position", 60)
    return int(writer.leaders()[0])


def _follow_sole_writer(nodes: list[Node]) -> None:
    """The leader moves to the only node that writes, but not back after the operator has moved it."""
    writer = next(node for node in nodes if node.number not in (2, node.leaders()[0]))
    began = time.monotonic()
    wait(lambda: _leader_after_commits(writer) == writer.number, "the order log's leader to follow the writer", 300)
    took = time.monotonic() - began
    writer.tell("move", "--shard=0-4", "--to=2")
    leaders, end = set(), time.monotonic() + min(took, 30)
    while time.monotonic() < end:
        leaders.add(_leader_after_commits(writer))
    command.expect("the order log after a move, under the same writer", f"led by {sorted(leaders)}", "led by [2]")


def main() -> None:
    """Node 1 has the default options, and node 2 has --inline-limit 0."""
    chosen = command.parser("check routing", __doc__).parse_args()
    with command.folder(chosen.dir, "check") as home, Cluster(three_nodes(home, SCHEMA)) as cluster:
        usual, sharding = cluster.nodes[:2]
        sharding.options.append("--inline-limit=0")
        cluster.start()
        _follow_sole_writer(cluster.nodes)  # node 2 then leads all logs, so that no election adds entries
        cluster.await_barriers()
        for table, values, key in _rows(sharding):
            located = json.loads(usual.ask("/api/v1/shards/locate?" + urlencode({"table": table, "key": key})))
            command.expect(f"{table} {key}", f"{_passed(sharding, table, values)}, led by {located['leader']}",
                           f"[{located['shard']}], led by 2")
        before = _traffic(sharding)
        for table, values, _ in _rows(usual):
            _passed(usual, table, values)
        command.expect("small commits", f"passed {sorted(_traffic(sharding) - before)}", "passed []")
        recent = sum(int(log.get("recentEntries", 0)) for log in sharding.status()["logs"][1:])
        command.expect("the shards' traffic", f"shown: {0 < recent <= len(_rows(sharding))}", "shown: True")
