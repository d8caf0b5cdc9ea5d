"""Has a release of format 3 or later stop in the states that a migration could lose, in each mode.

A value that begins with "lost" must end in the conflict log.
"""
import contextlib
import json
import os
from typing import Any, Iterator
from urllib.parse import quote

from ..cluster import Cluster
from ..node import Node, wait
from .oracle import Oracle
from .primary import make_primary
from .stopped import Listing, await_committed, await_newest_format, barrier, listing

SCHEMA = """
CREATE TABLE post(id INTEGER PRIMARY KEY, title TEXT, body, views INTEGER DEFAULT 0);
CREATE TABLE comment(k TEXT PRIMARY KEY, post INTEGER REFERENCES post ON DELETE CASCADE, body TEXT);
CREATE TABLE name(a TEXT COLLATE NOCASE, b TEXT COLLATE RTRIM, c INTEGER, v TEXT, PRIMARY KEY(a, b, c)) WITHOUT ROWID;
CREATE TABLE account(id INTEGER PRIMARY KEY AUTOINCREMENT, email TEXT UNIQUE, owner TEXT);
CREATE TABLE event(what TEXT);
CREATE TABLE ticket(id INTEGER PRIMARY KEY, title TEXT);
CREATE TABLE reply(title TEXT PRIMARY KEY, ticket INTEGER REFERENCES ticket);
CREATE VIRTUAL TABLE search USING fts5(words);
"""
NUMBERS = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n WHERE i<{})"
FIRST_ROWS = f"""
{NUMBERS.format(60)} INSERT INTO post SELECT i, 'first', 'first', 0 FROM n;
{NUMBERS.format(5)} INSERT INTO name SELECT 'Ann', 'Lee ', i, 'first' FROM n;
{NUMBERS.format(6)} INSERT INTO event SELECT 'first '||i FROM n;
INSERT INTO search(rowid, words) VALUES(10, 'first words');
"""
RULES = "counter post.views; overwrite name; group account.email,owner"


def _bulk(label: str) -> str:
    """Inserts more rows than a key block of format 3 holds, each with a child."""
    return f"""{NUMBERS.format(20)} INSERT INTO ticket(title) SELECT '{label} '||i FROM n;
               INSERT INTO reply SELECT title, id FROM ticket WHERE title LIKE '{label} %';"""


@contextlib.contextmanager
def transaction(node: Node, sql: str) -> Iterator[None]:
    """Commits at the end of the block. Until then the node cannot apply anything."""
    with contextlib.closing(node.connect()) as db:
        db.executescript(f"BEGIN IMMEDIATE; {sql}")
        yield
        db.execute("COMMIT")


class _Stopped:
    """The steps that both modes have. Confined to the main thread."""

    schema, rules = SCHEMA, RULES

    def __init__(self, home: str, cluster: Cluster) -> None:
        self.cluster = cluster
        self.one, self.two, self.three = cluster.nodes
        self.oracle = Oracle(os.path.join(home, "expected.db"), self.schema + FIRST_ROWS)
        self.listings: dict[int, Listing] = {}
        # lost: table, reason, losing node, and the lost value or else the key, of each conflict after the upgrade
        self.expected: dict[str, Any] = {"lost": []}

    def _start(self) -> None:
        for node in self.cluster.nodes:
            node.create(self.schema + FIRST_ROWS)
        self.cluster.start()
        await_newest_format(self.cluster.nodes)
        policy = self.one.ask(f"/api/v1/policy/change?add={quote(self.rules)}", 60, "POST")
        self.expected["policy"] = json.loads(policy)
        barrier(self.one)

    def _insert(self, node: Node, title: str) -> None:
        """Lets SQLite choose a key, which the row must keep."""
        with contextlib.closing(node.connect()) as db:
            key = db.execute("INSERT INTO post(title) VALUES(?)", (title,)).lastrowid
        self.oracle.expect(f"INSERT INTO post(id, title) VALUES({key}, '{title}')")
        self.oracle.write(node, f"INSERT INTO comment VALUES('on {title}', {key}, 'child')")

    def _commit(self, locked: Node, sql: str) -> None:
        """Writes on node 1 and on the plain file, and returns when the locked node knows that this is committed."""
        self.oracle.write(self.one, f"BEGIN; {sql}; COMMIT")
        await_committed(self.one, locked)

    def _write_unsent(self, node: Node) -> None:
        """Each kind of change, on a stopped node, to rows that no other node writes."""
        n = node.number
        for count in range(8):  # more than one key block
            self._insert(node, f"unsent {n}.{count}")
        self.oracle.write(node, f"""
            UPDATE post SET title='unsent', body=x'00ff0{n}', views=views+{n} WHERE id={20 + n};
            DELETE FROM post WHERE id={25 + n};
            UPDATE post SET id={-n}, body=0.25 WHERE id={30 + n};
            DELETE FROM post WHERE id={35 + n}; INSERT INTO post VALUES({35 + n}, 'inserted again', NULL, 7);
            INSERT OR REPLACE INTO post VALUES({40 + n}, 'replaced', 'grüße', 0);
            INSERT INTO comment VALUES('brief {n}', 60, ''); DELETE FROM comment WHERE k='brief {n}';
            UPDATE name SET a='{"ANN" if n == 1 else "Bob"}', v='other key' WHERE c={n};
            INSERT INTO event VALUES('unsent {n}'), ('unsent {n}');
            UPDATE event SET what='edited {n}' WHERE what='first {n}';
            DELETE FROM event WHERE what='first {3 + n}';
            INSERT INTO search(rowid, words) VALUES({n}, 'unsent words {n}');
            {_bulk(f"unsent {n}")}""")


class StoppedWriters(_Stopped):
    """Three writers at three positions, each with conflicts, renumbered rows and unsent commits.

    Node 1 stopped cleanly, and then got a new table. Node 2 has committed patches that it has not applied. Node 3
    lacks entries, and has shadowed rows, a deferred row and a change set whose outcome it does not know.
    """

    def make(self) -> None:
        """Runs the nodes' version until that state is on disk, and no node runs."""
        self._start()
        self.oracle.write(self.one, "CREATE INDEX by_post ON comment(post)")
        for node in self.cluster.nodes:
            self._insert(node, f"sent {node.number}")
            barrier(node)
        self._conflict()
        self._leave_behind()
        for node in self.cluster.nodes:
            self._write_unsent(node)
        self.oracle.write(self.one, "CREATE TABLE late(k TEXT PRIMARY KEY); INSERT INTO late VALUES('unsent')")

    def _conflict(self) -> None:
        later = f"""UPDATE post SET title='wins', views=views+2 WHERE id=1;
                    UPDATE post SET title='lost to a delete' WHERE id=2;
                    INSERT INTO comment SELECT 'orphan', id, 'lost its parent' FROM post WHERE id=3;
                    UPDATE name SET v='wins' WHERE c=4; {_bulk("later")}"""
        with transaction(self.two, later):
            self._commit(self.two, f"""UPDATE post SET title='lost column', body='merged', views=views+1 WHERE id=1;
                                       DELETE FROM post WHERE id IN (2, 3);
                                       UPDATE name SET v='lost row' WHERE c=4; {_bulk("earlier")}""")
        self.oracle.expect(later)
        self.expected["lost"] += ["post OVERWRITTEN 1 lost column", "post DELETED 2 lost to a delete",
                                  "comment ORPHANED 2 lost its parent", "name OVERWRITTEN 1 lost row"]
        for node in self.cluster.nodes:
            barrier(node)

    def _leave_behind(self) -> None:
        self._leave_three_behind()
        self._leave_two_behind()

    def _leave_three_behind(self) -> None:
        majority = self.one, self.two
        # From format 4 on, the earlier of two equal UNIQUE values wins.
        loser = 3 if self.one.status()["clusterFormat"] >= 4 else 1
        owner = {1: "wins", 3: "wins", loser: "lost its email"}
        later = f"""UPDATE post SET title='shadows', views=views+30 WHERE id IN (4, 5);
                   DELETE FROM post WHERE id=6;
                   UPDATE name SET v='shadows' WHERE c=5;
                   INSERT OR {"IGNORE" if loser == 3 else "REPLACE"} INTO account VALUES(101, 'taken', '{owner[3]}');
                   INSERT INTO event VALUES('shadows a row')"""
        with transaction(self.three, later):
            self._commit(self.three, f"""UPDATE post SET body='merged in the shadow', views=views+10 WHERE id=4;
                                        UPDATE post SET title='lost shadowed column' WHERE id=5;
                                        UPDATE post SET title='lost to an unsent delete' WHERE id=6;
                                        UPDATE name SET v='lost shadowed row' WHERE c=5;
                                        INSERT INTO account VALUES(100, 'taken', '{owner[1]}');
                                        INSERT INTO event VALUES('is shadowed')""")
            for node in majority:
                node.pause()
        self.oracle.expect(later)
        self.expected["lost"] += ["post OVERWRITTEN 1 lost shadowed column", "post DELETED 1 lost to an unsent delete",
                                  "name OVERWRITTEN 1 lost shadowed row", f"account DISPLACED {loser} lost its email"]
        wait(lambda: self.three.status()["parkedRows"] and self.three.status()["changeSetsInFlight"],
             "node 3 to defer a row and to propose its own", 30)
        self.listings[3] = listing(self.three)
        self.three.kill()
        for node in majority:
            node.resume()
        self.cluster.await_ready(*majority)

    def _leave_two_behind(self) -> None:
        later = "UPDATE post SET title='unsent', views=views+200 WHERE id IN (7, 8)"
        with transaction(self.two, later):
            self._commit(self.two, """UPDATE post SET body='unapplied', views=views+100 WHERE id IN (4, 7, 9);
                                      UPDATE post SET title='lost to an unsent update' WHERE id=8;
                                      DELETE FROM post WHERE id=10""")
            self.listings.update({1: listing(self.one), 2: listing(self.two)})
            self.two.kill()
        self.oracle.expect(later)
        self.expected["lost"].append("post OVERWRITTEN 1 lost to an unsent update")
        self.one.stop()


class StoppedPrimary(_Stopped):
    """A cluster after two failovers, whose nodes all have the conflicts of the first one.

    Node 1 is the primary, with unsent commits that must stay. Node 2 is a standby with committed entries that it has
    not applied. Node 3 does not know that it was deposed, and has unsent commits that it must roll back.
    """

    unapplied = "UPDATE post SET body='unapplied' WHERE id=9; DELETE FROM post WHERE id=10"

    def make(self) -> None:
        """Runs the nodes' version until that state is on disk, and no node runs."""
        self._start()
        self._depose(self.two)
        self.two.start()
        self.cluster.await_ready()
        wait(lambda: all(len(node.conflicts()) >= len(self.expected["lost"]) for node in self.cluster.nodes),
             "the rollback", 60)
        self.listings = {node.number: listing(node) for node in self.cluster.nodes}
        self._depose(self.three)
        # Not after the stop: node 1 would then compare its tables, which hides a loss of change log rows.
        self.oracle.write(self.one, "CREATE TABLE late(k TEXT PRIMARY KEY); INSERT INTO late VALUES('sent')")
        self.one.ask("/api/v1/position", 60)
        with transaction(self.two, ""):
            self._commit(self.two, self.unapplied)
            self._kill_all()
        self._write_unsent(self.one)

    def _kill_all(self) -> None:
        self.expected["term"] = self.one.status()["primary"]["term"]
        self.cluster.kill_all()

    def _depose(self, node: Node) -> None:
        """Kills a primary whose application goes on writing. Node 1 then writes under some of the same keys."""
        n = node.number
        make_primary(self.cluster.nodes, node)
        self._insert(node, f"sent {n}")
        barrier(node)
        node.kill()
        node.create(f"""INSERT INTO post(title) VALUES('lost insert');
                        UPDATE post SET title='lost update', views=views+1 WHERE id={n};
                        DELETE FROM post WHERE id={10 + n};
                        UPDATE post SET id={-10 - n}, title='lost key change' WHERE id={15 + n};
                        INSERT INTO event VALUES('lost keyless row')""")
        self.expected["lost"] += [f"post ROLLED_BACK {n} {what}"
                                  for what in ("lost insert", "lost update", "lost key change", 10 + n, 15 + n)]
        self.expected["lost"].append(f"event ROLLED_BACK {n} lost keyless row")
        make_primary(self.cluster.nodes, self.one)
        self._insert(self.one, f"after node {n}")
        self.oracle.write(self.one, f"UPDATE post SET body='of the successor' WHERE id={n}")
        self.one.ask("/api/v1/position", 60)
