"""One tool on a running cluster in one way: what was seen, and what is wrong."""
import contextlib
import json
import os
import sqlite3
import subprocess
import tempfile
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from typing import Callable

from ..applications import Applications
from ..guarantees import fates, rows
from ..node import marmot, wait
from . import arrival, contents, judge, plain_notes, single_writer
from .application import Written, insert, note, write

SEEDS = 200  # rows that are there before, and that one of the migrations changes
REPEATS = 4  # of a tool whose deferred transaction has met another commit


@dataclass
class Outcome:
    """What a trial tells."""
    seconds: float = 0
    rows: int = 0
    overtaken: int = 0  # runs of the tool that had to be repeated
    conflicts: Counter = field(default_factory=Counter)  # by reason
    wrong: list = field(default_factory=list)


@dataclass(frozen=True)
class Way:
    """Who migrates, and who writes meanwhile."""
    migrate: Callable[["Trial"], object]
    sole_migrator: bool  # only node 1 finds migrations to apply
    sole_writer: bool = False  # only the application of node 1 writes


def seed(path: str) -> None:
    """Inserts the rows that precede the migrations."""
    with contextlib.closing(contents.connect(path)) as db:
        db.execute("BEGIN IMMEDIATE")
        for n in range(SEEDS):
            insert(db, note(0, n) | {"obsolete": "x"})
        db.execute("COMMIT")


class Trial:
    """Confined to the main thread."""

    def __init__(self, tool, packages, nodes):
        self.tool, self.packages, self.nodes = tool, packages, nodes
        self.outcome = Outcome()

    def run(self, way):
        """The whole of it, in a Way."""
        try:
            again = self.plain_result({})
            self.begin()
            keys = plain_notes.seeded_keys(self.nodes[0].db)
            former = len(self.conflicts())
            with Applications(self.nodes[:1] if way.sole_writer else self.nodes, write) as applications:
                time.sleep(1)  # so that rows of the old schema are on their way
                begun = time.monotonic()
                way.migrate(self)
                self.await_schema(judge.NEW)
                self.settle()
                self.outcome.seconds = time.monotonic() - begun
                time.sleep(1)  # so that rows of the new schema are written everywhere
            self.settle()
            written, conflicts = applications.results, self.conflicts()[former:]
            self.outcome.wrong += plain_notes.differences(
                self.nodes[0].db, self.plain_result(written), again, written,
                plain_notes.Concurrency(way.sole_migrator, [] if way.sole_writer else conflicts))
            self.outcome.wrong += contents.row_differences(
                "keys of seeded notes", plain_notes.seeded_keys(self.nodes[0].db), keys, "node 1", "node 1 before")
            if way.sole_writer:
                self.outcome.wrong += single_writer.logged_conflicts(self.nodes)
            self.judge(written, conflicts)
        except (RuntimeError, OSError, sqlite3.Error, subprocess.TimeoutExpired) as e:
            self.outcome.wrong.append(str(e))
        return self.outcome

    def plain_result(self, written: dict[int, Written]) -> contents.Contents:
        """Runs the same migrations on a plain file that has the same notes. The file stays beside the nodes."""
        folder = tempfile.mkdtemp(prefix=f"plain-{self.tool.name}-", dir=os.path.dirname(self.nodes[0].home))
        path = os.path.join(folder, "plain.db")

        def call(command: str) -> None:
            with open(os.path.join(folder, "tool.log"), "a", encoding="utf-8") as log:
                if self.tool.start(command, self.packages, path, log).wait(timeout=120):
                    raise RuntimeError(f"{self.tool.name} fails without Marmot, see {folder}")

        contents.create(path)
        call(self.tool.first)
        seed(path)
        plain_notes.insert_notes(path, written)
        call(self.tool.migrate)
        plain_notes.update_notes(path, written)
        return contents.read(path)

    def begin(self):
        """Empties the files of what an earlier trial left, and lets the tool make the first schema."""
        db = self.nodes[0].connect()
        for table in judge.tables(db):
            db.execute(f'DROP TABLE "{table}"')
        db.execute("PRAGMA user_version = 0")
        self.await_schema(set())
        if self.tool.says not in self.call(self.tool.first, self.nodes[0])[0]:
            raise RuntimeError(f"{self.tool.name} did nothing, see {self.nodes[0].home}")
        db.close()
        seed(self.nodes[0].db)
        self.await_schema(judge.OLD)
        self.settle()

    def call(self, command, *nodes, repeats=REPEATS):
        """Runs the tool on these nodes at the same time; what it said on each."""
        logs = [os.path.join(node.home, f"{self.tool.name}.log") for node in nodes]
        processes = []
        for node, path in zip(nodes, logs):
            with open(path, "w", encoding="utf-8") as log:
                processes.append(self.tool.start(command, self.packages, node.db, log))
        codes = [process.wait(timeout=120) for process in processes]
        said = []
        for node, path, code in zip(nodes, logs, codes):
            with open(path, encoding="utf-8") as log:
                said.append(log.read())
            # PocketBase exits with 0 after these errors.
            locked = said[-1].endswith(("database is locked (517)\n", "database is locked (5) (SQLITE_BUSY)\n"))
            if repeats and self.tool.deferred and locked:
                self.outcome.overtaken += 1
                said[-1] = self.call(command, node, repeats=repeats - 1)[0]
            elif code:
                self.outcome.wrong.append(f"{self.tool.name} failed on node {node.number}: {said[-1][-1500:]}")
        return said

    def migrate(self, *nodes):
        """Runs all further migrations on these nodes at the same time."""
        return self.call(self.tool.migrate, *nodes)

    def migrate_rolling(self) -> None:
        """Without a barrier, the migration can arrive after the tool has made its plan. The tool then runs again."""
        with contextlib.closing(contents.connect(self.nodes[0].db)) as db:
            before = arrival.read(db)
        done, wrong = threading.Event(), self.outcome.wrong
        with ThreadPoolExecutor() as pool:
            try:
                arrivals = {node: pool.submit(arrival.is_atomic, node.db, before, done) for node in self.nodes[1:]}
                self.migrate(self.nodes[0])
                for node, atomic in arrivals.items():
                    arrived, failures = atomic.done(), len(wrong)
                    said = self.migrate(node)[0]
                    if (len(wrong) > failures and "duplicate column name: colour" in said
                            and not arrived and atomic.result(60)):
                        wrong.pop()
                        self.outcome.overtaken += 1
                        self.migrate(node)
            finally:
                done.set()
        for atomic in arrivals.values():
            atomic.result()  # raises what its reader met

    def migrate_in_turn(self):
        """With a barrier before each further node, the tool has nothing left to do there."""
        self.migrate(self.nodes[0])
        for node in self.nodes[1:]:
            if not node.barrier(60) or self.tool.says in self.migrate(node)[0]:
                self.outcome.wrong.append(f"no barrier on node {node.number}, or {self.tool.name} migrated again")

    def await_schema(self, columns):
        """Returns when all files have the same schema, with these columns of `note`."""
        def there():
            schemas = [judge.schema(node.db) for node in self.nodes]
            return judge.columns_of(schemas[0]) == columns and all(schema == schemas[0] for schema in schemas)
        wait(there, f"the same schema on all nodes, with {len(columns)} columns", 60)

    def settle(self):
        """Returns when everybody has everything."""
        for node in self.nodes:
            if not node.barrier(60):
                raise RuntimeError(f"no barrier on node {node.number}: {node.explain()}")

    def conflicts(self):
        """What the first node's conflict log has; sooner or later all tell the same."""
        return self.nodes[0].conflicts()

    def judge(self, written, conflicts):
        """Looks at what there is, and whether the tool is content with it.

        written: what each application has Written, by node.
        """
        wrong, nodes = self.outcome.wrong, self.nodes
        wrong += judge.schemas({node.number: judge.schema(node.db) for node in nodes})
        found = {node.number: rows.read_contents(node.db) for node in nodes}
        for tables in found.values():
            tables.pop(judge.LOCK_TABLE, None)
        wrong += [str(anomaly) for anomaly in fates.unequal(found)]
        wrong += judge.notes(nodes[0].db, written, conflicts)
        wrong += [f"a write on node {node} failed: {text}" for node, each in written.items() for text in each.errors]
        for node in nodes:
            wrong += [f"node {node.number} holds {row}" for row in json.loads(node.ask("/api/v1/held")).get("rows", [])]
        try:
            marmot("verify", f"--pane=127.0.0.1:{nodes[0].pane}")
        except RuntimeError as e:
            wrong.append(str(e))
        for node, said in zip(nodes, self.migrate(*nodes)):
            if self.tool.says in said:
                wrong.append(f"{self.tool.name} finds something to do on node {node.number}: {said}")
        self.outcome.rows = sum(len(each.updates) for each in written.values())
        self.outcome.conflicts.update(entry["reason"] for entry in conflicts)
