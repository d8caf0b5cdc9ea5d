"""Has an earlier release leave a cluster in the most awkward state that it can stop in."""
import contextlib
import hashlib
import json
import os
import subprocess
import time
from typing import Any

from ..cluster import Cluster
from ..node import Node, wait
from .oracle import Oracle, rows

SCHEMA = """
CREATE TABLE item(id INTEGER PRIMARY KEY, v TEXT);
CREATE TABLE name(a TEXT COLLATE NOCASE, b TEXT COLLATE RTRIM, c INTEGER, v TEXT, PRIMARY KEY(a, b, c)) WITHOUT ROWID;
CREATE TABLE account(id INTEGER PRIMARY KEY AUTOINCREMENT, email TEXT UNIQUE);
CREATE TABLE event(what TEXT);
CREATE TABLE file(id INTEGER PRIMARY KEY, content BLOB);
"""
# Node 3 lacks this table, so it rejects the rows.
EXTRA = "CREATE TABLE extra(k TEXT COLLATE NOCASE PRIMARY KEY, v TEXT);"
# Cannot be compressed, so format 1 sends it in an entry above 512 KiB.
LARGE = b"".join(hashlib.sha256(str(n).encode()).digest() for n in range(20_000))

Listing = dict[str, list[dict[str, Any]]]


def listing(node: Node) -> Listing:
    """The conflict log and the rejected rows, as the node's own version lists them."""
    return {"conflicts": node.conflicts(), "held": json.loads(node.ask("/api/v1/held")).get("rows", [])}


def barrier(node: Node) -> None:
    """Returns when all nodes have all commits."""
    node.ask("/api/v1/barrier?timeout=60s", 70, "POST")


def await_newest_format(nodes: list[Node]) -> None:
    """A new cluster of 1ab7b357 can be ready while it still uses format 2, in which it refuses a merge policy."""
    def switched(node: Node) -> bool:
        status = node.status()
        return bool(status["clusterFormat"] == max(member.get("supportedFormat", 0) for member in status["members"]))
    wait(lambda: all(map(switched, nodes)), "the newest format", 30)


def await_committed(writer: Node, locked: Node) -> None:
    """Returns when a node whose file is locked knows that the writer's changes are committed."""
    wait(lambda: int(writer.status().get("pendingChanges", 0)) == 0, f"{writer.name} to send its changes")
    position = int(writer.status()["positionIndex"])
    wait(lambda: int(locked.status()["logs"][0]["committed"]) >= position, f"{locked.name} to learn of them")
    time.sleep(1)  # the shards tell their followers separately


class StoppedCluster:
    """Three nodes at three positions. Confined to the main thread.

    All have conflicts and unsent commits. Node 2 has committed entries that it has not applied. Node 3 lacks
    entries, large ones too, and has rejected rows, a deferred row, shadowing rows and a change set in flight.
    """

    def __init__(self, home: str, cluster: Cluster, keeps_both: bool) -> None:
        """keeps_both: whether the release keeps two rows that got one rowid in a table without a key."""
        self.cluster, self.keeps_both = cluster, keeps_both
        self.one, self.two, self.three = cluster.nodes
        self.oracle = Oracle(os.path.join(home, "expected.db"), SCHEMA + EXTRA)
        self.backup = os.path.join(home, "backup.db")
        self.listings: dict[int, Listing] = {}

    def make(self) -> None:
        """Runs the nodes' version until that state is on disk, and no node runs."""
        for node in self.cluster.nodes:
            node.create(SCHEMA)
        self.cluster.start()
        self._conflict_and_reject()
        subprocess.run([self.one.launcher, "snapshot", "save", self.backup, f"--pane=127.0.0.1:{self.one.pane}"],
                       check=True, stdout=subprocess.DEVNULL)
        self._leave_three_behind()
        self._leave_two_behind()
        for node in self.cluster.nodes:
            self.oracle.write(node, f"""INSERT INTO event VALUES('while node {node.number} was stopped');
                                        UPDATE item SET v='unsent' WHERE id={10 + node.number};
                                        DELETE FROM item WHERE id={20 + node.number};""")
        self.oracle.write(self.two, "UPDATE extra SET v='unsent' WHERE k='Three'")

    def _conflict_and_reject(self) -> None:
        self.oracle.write(self.one, """
            WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n WHERE i<30)
            INSERT INTO item SELECT i, 'first' FROM n;
            INSERT INTO name VALUES('Ann', 'Lee ', 1, 'first'), ('Bob', 'Ray ', 2, 'first');
            INSERT INTO account(email) VALUES('first'); INSERT INTO event VALUES('first');""")
        for node in self.one, self.two:
            node.create(EXTRA)
        self.oracle.write(self.one, "INSERT INTO extra VALUES('One', 'first'), ('Two', 'first'), ('Three', 'first')")
        barrier(self.one)
        with contextlib.closing(self.two.connect()) as db:
            wins = "UPDATE item SET v='wins' WHERE id=1; UPDATE name SET v='wins' WHERE a='ann'"
            self._lock(db, wins)
            self._commit(self.two, "UPDATE item SET v='loses' WHERE id=1; UPDATE name SET v='loses' WHERE a='ann'")
            db.execute("COMMIT")
        self.oracle.expect(wins)
        barrier(self.one)

    @staticmethod
    def _lock(db: Any, sql: str) -> None:
        """Leaves a transaction open, so that the node cannot apply anything."""
        db.execute("BEGIN IMMEDIATE")
        for statement in sql.split(";"):
            db.execute(statement)

    def _commit(self, locked: Node, sql: str) -> None:
        """Writes on node 1, and returns when the locked node knows that this is committed."""
        self.one.create(f"BEGIN; {sql}; COMMIT")
        await_committed(self.one, locked)

    def _leave_three_behind(self) -> None:
        wins = ("UPDATE item SET v='wins' WHERE id=2; INSERT OR REPLACE INTO account VALUES(101, 'taken');"
                " INSERT INTO event VALUES('shadows a row')")
        with contextlib.closing(self.three.connect()) as db:
            self._lock(db, wins)
            self._commit(self.three, "UPDATE item SET v='loses' WHERE id=2; INSERT INTO account VALUES(100, 'taken');"
                                     " INSERT INTO event VALUES('is shadowed')")
            for node in self.one, self.two:
                node.pause()
            db.execute("COMMIT")
        self.oracle.expect(wins + ("; INSERT INTO event VALUES('is shadowed')" if self.keeps_both else ""))
        wait(lambda: int(self.three.status().get("parkedRows", 0)) == 1, "node 3 to defer a row")
        self.listings[3] = listing(self.three)
        self.three.kill()
        for node in self.one, self.two:
            node.resume()
        self.cluster.await_ready(self.one, self.two)

    def _leave_two_behind(self) -> None:
        self.oracle.write(self.one, f"INSERT INTO file VALUES(1, x'{LARGE.hex()}');"
                                    " UPDATE extra SET v='missed' WHERE k='Two'")
        wait(lambda: ("Two", "missed") in rows(self.two.db, "extra"), "node 2 to apply the large row")
        wins = "UPDATE name SET v='wins' WHERE a='bob'"
        unapplied = "UPDATE item SET v='unapplied' WHERE id=3; DELETE FROM item WHERE id=4"
        with contextlib.closing(self.two.connect()) as db:
            self._lock(db, wins)
            self._commit(self.two, f"{unapplied}; UPDATE name SET v='loses' WHERE a='bob'")
            self.listings.update({1: listing(self.one), 2: listing(self.two)})
            self.two.kill()
            db.execute("COMMIT")
        self.oracle.expect(f"{unapplied}; {wins}")
        self.one.stop()
