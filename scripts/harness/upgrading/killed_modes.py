"""From format 6 on: the states of stopped_modes.py with all nodes killed, and with conflicts under each rule.

The outcome of a committed conflict must stay, also if a later release decides such a conflict differently: one node has
applied it. So only committed writes race for a UNIQUE value in a table whose last writer wins.
"""
import contextlib
from typing import Iterator

from ..cluster import Cluster
from ..node import Node, wait
from . import stopped_modes
from .killed_files import StoredLogs, keeping_wals, node_directory, position, require, require_killed, value
from .stopped import LARGE, await_committed, barrier, listing
from .stopped_modes import NUMBERS, StoppedPrimary, StoppedWriters, transaction

RULES = f"{stopped_modes.RULES}; overwrite label; disposable cache"
CHUNKED = LARGE[:20_000]  # too large for the order log


def _both(sql: str) -> str:
    """The statements for both tables whose last writer wins. Only `label` logs the rows that lose."""
    return "".join(f"{sql.format(table=table)};" for table in ("label", "cache"))


SCHEMA = stopped_modes.SCHEMA + _both(f"""
    CREATE TABLE {{table}}(id TEXT PRIMARY KEY, name TEXT UNIQUE, note TEXT, size INTEGER);
    {NUMBERS.format(30)} INSERT INTO {{table}} SELECT i, 'name '||i, 'first', 0 FROM n""")


@contextlib.contextmanager
def _killing(cluster: Cluster) -> Iterator[None]:
    """The block must kill all nodes, and leave each with a write-ahead log."""
    for node in cluster.nodes:
        node.create("")
    with keeping_wals(node.db for node in cluster.nodes):
        yield
    require_killed(cluster.nodes)


def _require_unsent(*nodes: Node) -> None:
    for node in nodes:
        require(value(node.db, "SELECT count(*) FROM __marmot_change_log"), f"{node.name} has unsent writes")


class KilledWriters(StoppedWriters):
    """Node 1 has applied everything. Node 2 has the same logs, but has not applied a race between nodes 1 and 3.

    Node 3 has applied that race, and lacks later entries. The unsent writes of each node conflict with committed
    entries or with the unsent writes of another node.
    """

    schema, rules = SCHEMA, RULES

    def make(self) -> None:
        with _killing(self.cluster):
            super().make()
            self._conflict_unsent()
        _require_unsent(*self.cluster.nodes)

    def _race(self, later: Node, row: int) -> int:
        """Has node 1 and then another node commit conflicts in the rows from `row` on. Returns the later position."""
        first, second, third, fourth = range(row, row + 4)
        merging = f"""UPDATE post SET title='wins', views=views+2000 WHERE id={first + 40};
                      UPDATE post SET title='lost to delete {row}' WHERE id={second + 40};
                      INSERT INTO comment SELECT 'orphan {row}', id, 'lost parent {row}' FROM post
                        WHERE id={third + 40};
                      INSERT OR IGNORE INTO account VALUES({row + 300}, 'raced {row}', 'lost email {row}');"""
        with transaction(later, merging + _both(f"""
                UPDATE {{table}} SET note='wins' WHERE id IN ({first}, {second});
                UPDATE {{table}} SET name='taken {row}' WHERE id={fourth};
                INSERT INTO {{table}} VALUES('new {row}', NULL, 'wins', 0)""")):
            self._commit(later, _both(f"""
                UPDATE {{table}} SET note='lost row {row}', size=1 WHERE id={first};
                DELETE FROM {{table}} WHERE id={second};
                UPDATE {{table}} SET name='taken {row}', note='lost name {row}' WHERE id={third};
                INSERT INTO {{table}} VALUES('new {row}', NULL, 'lost insert {row}', 1)""") + f"""
                UPDATE post SET title='lost column {row}', body='merged', views=views+1000 WHERE id={first + 40};
                DELETE FROM post WHERE id IN ({second + 40}, {third + 40});
                INSERT INTO account VALUES({row + 200}, 'raced {row}', 'wins')""")
        self.oracle.expect(merging + _both(f"""
            REPLACE INTO {{table}} VALUES({first}, 'name {first}', 'wins', 0), ({second}, 'name {second}', 'wins', 0),
                ({fourth}, 'taken {row}', 'first', 0), ('new {row}', NULL, 'wins', 0)"""))
        n = later.number
        self.expected["lost"] += [f"{what} {row}" for what in (
            "post OVERWRITTEN 1 lost column", f"post DELETED {n} lost to delete", f"comment ORPHANED {n} lost parent",
            f"account DISPLACED {n} lost email", "label OVERWRITTEN 1 lost row", "label DISPLACED 1 lost name",
            "label INSERTED_TWICE 1 lost insert")]
        await_committed(later, self.one)
        return int(later.status()["positionIndex"])

    def _leave_behind(self) -> None:
        self._race(self.two, 5)
        barrier(self.two)
        logs = StoredLogs(self.one)
        unsent = "UPDATE post SET title='unsent', views=views+200 WHERE id IN (7, 8);"
        with transaction(self.two, unsent + _both("UPDATE {table} SET note='unsent' WHERE id=1")):
            self._commit(self.two, _both("UPDATE {table} SET note='lost to an unsent row', size=1 WHERE id=1") + """
                UPDATE post SET body='unapplied', views=views+100 WHERE id IN (7, 9);
                UPDATE post SET title='lost to an unsent update' WHERE id=8""")
            before = int(self.one.status()["positionIndex"])
            raced = self._race(self.three, 15)
            self._leave_three_behind()
            self._commit(self.two, f"""UPDATE post SET body=x'{CHUNKED.hex()}', views=views+100 WHERE id=9;
                                       DELETE FROM post WHERE id=10""")
            last = int(self.one.status()["positionIndex"])
            wait(lambda: position(self.one.db) >= last, "node 1 to store its position")
            self.listings.update({1: listing(self.one), 2: listing(self.two)})
            self.cluster.kill_all()
        self.oracle.expect(unsent + _both("UPDATE {table} SET note='unsent', size=0 WHERE id=1"))
        self.expected["lost"] += ["post OVERWRITTEN 1 lost to an unsent update",
                                  "label OVERWRITTEN 1 lost to an unsent row"]
        self._require_lag(logs, before, raced, last)

    def _require_lag(self, logs: StoredLogs, before: int, raced: int, last: int) -> None:
        """The race lies between the positions `before` and `raced`."""
        files = {node.number: position(node.db) for node in self.cluster.nodes}
        mirrors = {node.number: position(*node_directory(node).glob("mirror/*.db")) for node in self.cluster.nodes}
        self.expected["positions"] = {"files": files, "mirrors": mirrors, "race": [before + 1, raced]}
        require(max(files[2], mirrors[2]) <= before < raced <= files[3] < last <= files[1],
                f"only nodes 1 and 3 have applied the race: {self.expected['positions']}")
        logs.require_unapplied(self.two, files[2], self.one, last)
        logs.require_missing(self.three, last)
        require(logs.shards_have(self.two, CHUNKED[-64:]), "an unapplied entry of node 2 has its rows in a shard")
        displaced = [value(node.db, "SELECT count(*) FROM label WHERE id=17") for node in self.cluster.nodes]
        require(displaced == [0, 1, 0], "only node 2 still has the old row that the race has displaced")
        logged = [value(node.db, "SELECT count(*) FROM __marmot_conflict") for node in (self.one, self.two)]
        require(logged[0] > logged[1] > 0, f"the conflict logs of nodes 1 and 2 have {logged} entries")

    def _conflict_unsent(self) -> None:
        """The test cannot choose which node sends first. Where that matters, it gets the outcome of each order."""
        for node in self.cluster.nodes:
            self.oracle.write(node, f"UPDATE post SET views=views+{10 ** node.number} WHERE id=11")
        self.oracle.write(self.one, """UPDATE post SET title='merges unsent' WHERE id=12;
                                       UPDATE post SET title='lost between unsent writes' WHERE id=13""")
        self.oracle.write(self.two, "UPDATE post SET body='merges unsent' WHERE id=12")
        self.two.create("INSERT INTO comment VALUES('unsent orphan', 14, 'lost to an unsent parent')")
        self.oracle.write(self.three, "DELETE FROM post WHERE id IN (13, 14)")
        self.expected["lost"] += ["post DELETED 1 lost between unsent writes",
                                  "comment ORPHANED 2 lost to an unsent parent"]
        self.expected["orders"] = {}
        for node, other in (self.one, 2), (self.two, 1):
            title = f"lost unless {node.number} is last"
            writes = [f"UPDATE post SET title='{title}' WHERE id=15",
                      f"UPDATE label SET note='{title}', size={node.number} WHERE id=2",
                      f"UPDATE cache SET note='{title}', size={node.number} WHERE id=2"]
            node.create(f"BEGIN; {';'.join(writes)}; COMMIT")
            self.expected["orders"][title] = {"writes": writes, "lost": [
                f"{table} OVERWRITTEN {other} lost unless {other} is last" for table in ("post", "label")]}


class KilledPrimary(StoppedPrimary):
    """The deposed primaries have also written in the tables whose last writer wins, and so has their successor."""

    schema, rules = SCHEMA, RULES
    unapplied = _both("""UPDATE {table} SET name='unapplied' WHERE id=9; DELETE FROM {table} WHERE id=10;
                         UPDATE {table} SET name='name 9' WHERE id=11""") + f"""
        UPDATE post SET body=x'{CHUNKED.hex()}', views=views+100 WHERE id=9; DELETE FROM post WHERE id=10"""

    def make(self) -> None:
        with _killing(self.cluster):
            super().make()
            self.oracle.write(self.one, _both("UPDATE {table} SET note='unsent' WHERE id IN (3, 9)"))
        _require_unsent(self.one, self.three)

    def _depose(self, node: Node) -> None:
        super()._depose(node)
        n = node.number
        node.create(_both(f"UPDATE {{table}} SET note='lost row', size=1 WHERE id={n}"))
        self.expected["lost"].append(f"label ROLLED_BACK {n} lost row")
        self.oracle.write(self.one, _both(f"UPDATE {{table}} SET note='of the successor' WHERE id={n}"))
        self.one.ask("/api/v1/position", 60)

    def _kill_all(self) -> None:
        logs, last = StoredLogs(self.one), int(self.one.status()["positionIndex"])
        wait(lambda: position(self.one.db) >= last, "node 1 to store its position")
        super()._kill_all()
        files = {node.number: position(node.db) for node in self.cluster.nodes}
        self.expected["positions"] = {"files": files}
        logs.require_unapplied(self.two, files[2], self.one, last)
        logs.require_missing(self.three, last)
        require(logs.shards_have(self.two, CHUNKED[-64:]), "an unapplied entry of node 2 has its rows in a shard")
