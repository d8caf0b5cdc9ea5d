"""One tool on a running cluster in one way: what was seen, and what is wrong."""
import json
import os
import sqlite3
import subprocess
import time
from collections import Counter
from dataclasses import dataclass, field

from ..applications import Applications
from ..guarantees import fates, rows
from ..node import marmot, wait
from . import judge
from .application import insert, note, write

SEEDS = 200  # rows that are there before, and that one of the migrations changes


@dataclass
class Outcome:
    """What a trial tells."""
    seconds: float = 0
    rows: int = 0
    conflicts: Counter = field(default_factory=Counter)  # by reason
    wrong: list = field(default_factory=list)


class Trial:
    """Confined to the main thread."""

    def __init__(self, tool, packages, nodes):
        self.tool, self.packages, self.nodes = tool, packages, nodes
        self.outcome = Outcome()

    def run(self, way):
        """The whole of it; way: a function of this trial that migrates."""
        try:
            self.begin()
            former = len(self.conflicts())
            with Applications(self.nodes, write) as applications:
                time.sleep(1)  # so that rows of the old schema are on their way
                begun = time.monotonic()
                way(self)
                self.await_schema(judge.NEW)
                self.settle()
                self.outcome.seconds = time.monotonic() - begun
                time.sleep(1)  # so that rows of the new schema are written everywhere
            self.settle()
            self.judge(applications.results, self.conflicts()[former:])
        except (RuntimeError, OSError, sqlite3.Error, subprocess.TimeoutExpired) as e:
            self.outcome.wrong.append(str(e))
        return self.outcome

    def begin(self):
        """Empties the files of what an earlier trial left, and lets the tool make the first schema."""
        db = self.nodes[0].connect()
        for table in judge.tables(db):
            db.execute(f'DROP TABLE "{table}"')
        db.execute("PRAGMA user_version = 0")
        self.await_schema(set())
        if self.tool.says not in self.call(self.tool.first, self.nodes[0])[0]:
            raise RuntimeError(f"{self.tool.name} did nothing, see {self.nodes[0].home}")
        db.execute("BEGIN IMMEDIATE")
        for n in range(SEEDS):
            insert(db, note(0, n) | {"obsolete": "x"})
        db.execute("COMMIT")
        db.close()
        self.await_schema(judge.OLD)
        self.settle()

    def call(self, command, *nodes):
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
            if code:
                self.outcome.wrong.append(f"{self.tool.name} failed on node {node.number}: {said[-1][-1500:]}")
        return said

    def migrate(self, *nodes):
        """Runs all further migrations on these nodes at the same time."""
        return self.call(self.tool.migrate, *nodes)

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

    def judge(self, applications, conflicts):
        """Looks at what there is, and whether the tool is content with it.

        applications: what each of them returned, by node.
        """
        written = {node: notes for node, (notes, _) in applications.items()}
        wrong, nodes = self.outcome.wrong, self.nodes
        wrong += judge.schemas({node.number: judge.schema(node.db) for node in nodes})
        wrong += [str(anomaly) for anomaly in fates.unequal({n.number: rows.read_contents(n.db) for n in nodes})]
        wrong += judge.notes(nodes[0].db, written, conflicts)
        for node in nodes:
            wrong += [f"a write on node {node.number} failed: {text}" for text in applications[node.number][1]]
            wrong += [f"node {node.number} holds {row}" for row in json.loads(node.ask("/api/v1/held")).get("rows", [])]
        try:
            marmot("verify", f"--pane=127.0.0.1:{nodes[0].pane}")
        except RuntimeError as e:
            wrong.append(str(e))
        for node, said in zip(nodes, self.migrate(*nodes)):
            if self.tool.says in said:
                wrong.append(f"{self.tool.name} finds something to do on node {node.number}: {said}")
        self.outcome.rows = sum(len(notes) for notes in written.values())
        self.outcome.conflicts.update(entry["reason"] for entry in conflicts)
