"""scripts/check migrations --history: runs the migrations of real projects on node 1 of three, and on plain files."""
import contextlib
import datetime
import hashlib
import os
import pathlib
import re
import shutil
import sqlite3
import subprocess
import threading
import time
from dataclasses import dataclass, field
from typing import Callable

from ..cluster import Cluster, new_nodes
from ..tools import installed
from . import contents, seeding, single_writer
from .catalog import STEPWISE, Project
from .oracle import Oracle

HISTORIES = pathlib.Path(__file__).resolve().parent / "histories"
SETTLE_LIMIT = 45  # seconds
SCRIPT_LIMIT = 1800  # seconds


@dataclass
class Progress:
    """How far a history got on one file."""
    migrations: int = 0
    seeded: set[str] = field(default_factory=set)
    problems: list[str] = field(default_factory=list)


def _exceptions(log: str) -> str:
    """The exceptions in a script's log, the root cause first; else the end of the log."""
    return " | ".join(re.findall(r"(?m)^[\w.]+(?:Error|Exception): .*", log)) or log[-300:]


@dataclass(frozen=True)
class History:
    """The migrations of a project at one pace."""
    project: Project
    pace: str

    @property
    def name(self) -> str:
        """The name of its folders."""
        return f"{self.project.name}-{self.pace}"

    def migrate(self, path: str, settle: Callable[[], list[str]]) -> Progress:
        """Runs it on a file, with a log beside the file; `settle` is called at each pause and returns problems."""
        progress = Progress()
        for script in self.project.scripts:
            if not progress.problems:
                self._run_script(script, path, settle, progress)
        return progress

    def _run_script(self, script: str, path: str, settle: Callable[[], list[str]], progress: Progress) -> None:
        folder = pathlib.Path(f"{path}.project")
        folder.mkdir(exist_ok=True)
        command = [os.path.join(installed(*self.project.scripts[script]), "python"), str(HISTORIES / script)]
        environment = dict(os.environ, DATABASE=path, STEPWISE="yes" if self.pace == STEPWISE else "no",
                           PYTHONHASHSEED="0", DO_NOT_TRACK="true", MLFLOW_DISABLE_TELEMETRY="true")
        with open(folder / "migrate.log", "a", encoding="utf-8", buffering=1) as log, subprocess.Popen(
                command, cwd=folder, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log,
                text=True) as process:
            assert process.stdin and process.stdout
            watchdog = threading.Timer(SCRIPT_LIMIT, process.kill)
            watchdog.start()
            try:
                for line in process.stdout:
                    log.write(line)
                    if line.startswith("@applied "):
                        progress.migrations += int(line.split()[1])
                    elif line == "@pause\n":
                        self._seed(path, settle, progress)
                        if progress.problems:
                            return
                        print(file=process.stdin, flush=True)
                if process.wait():
                    reason = _exceptions((folder / "migrate.log").read_text(encoding="utf-8"))
                    progress.problems.append(f"{script} exited with code {process.returncode}: {reason}")
            finally:
                watchdog.cancel()
                process.kill()

    def _seed(self, path: str, settle: Callable[[], list[str]], progress: Progress) -> None:
        progress.problems += settle()
        if progress.problems or not self.project.rows:
            return
        try:
            if tables := seeding.seed(path, self.project.rows, self.project.values):
                progress.seeded |= tables
                progress.problems += settle()
        except sqlite3.Error as e:
            progress.problems.append(f"seeding failed: {e}")

    def unproven(self, path: str, name: str) -> list[str]:
        """A problem unless the project's own query holds on the file called `name`."""
        with contextlib.closing(contents.connect(path)) as db:
            try:
                holds = db.execute(self.project.proof).fetchone()[0]
            except sqlite3.Error as e:
                return [f"cannot run on {name}: {self.project.proof}: {e}"]
        return [] if holds else [f"false on {name}: {self.project.proof}"]

    def oracle(self, cache: str) -> Oracle:
        """Runs it twice on plain files, unless the cache has their results."""
        folder = pathlib.Path(cache, f"plain-{self.name}-{self._fingerprint()}")
        paths = [str(folder / name) for name in ("plain.db", "again.db")]
        if not (folder / "complete").exists():
            shutil.rmtree(folder, ignore_errors=True)
            folder.mkdir(parents=True)
            for path in paths:
                contents.create(path)
                if lines := self.migrate(path, list).problems or self.unproven(path, "the plain file"):
                    raise RuntimeError(f"{self.name} fails without Marmot, see {path}.project: {lines[0]}")
                time.sleep(1)  # so that timestamps in whole seconds differ
            (folder / "complete").touch()
        return Oracle(*map(contents.read, paths))

    def _fingerprint(self) -> str:
        """Covers what the plain result depends on. That includes the date, which is the same in both runs."""
        sources = sorted(HISTORIES.rglob("*.py")) + [pathlib.Path(seeding.__file__), pathlib.Path(__file__)]
        facts = (self, sqlite3.sqlite_version, datetime.date.today(), [path.read_bytes() for path in sources])
        return hashlib.sha256(repr(facts).encode()).hexdigest()[:12]

    def check(self, oracle: Oracle, home: str) -> Progress:
        """Runs it on node 1 of a new cluster with default options."""
        nodes = new_nodes(home, 3)
        for node in nodes:
            node.create("")
        with Cluster(nodes) as cluster:
            cluster.start()
            progress = self.migrate(nodes[0].db, lambda: single_writer.settle(nodes, SETTLE_LIMIT))
            if progress.problems:  # an unfinished history differs from the plain file everywhere
                progress.problems += single_writer.node_problems(nodes)
                return progress
            progress.problems += single_writer.settle(nodes, SETTLE_LIMIT)
            progress.problems += [line for node in nodes for line in self.unproven(node.db, node.name)]
            progress.problems += single_writer.problems(nodes, oracle)
        return progress


def run(histories: list[History], cache: str, home: str) -> int:
    """Prints a row for each history; the number of those that failed. The seconds are those on the cluster."""
    oracles = [history.oracle(cache) for history in histories]
    print(f"{'project':<15}{'pace':<9}{'migrations':>11}{'tables':>8}{'seeded':>8}{'rows':>7}{'masked':>8}"
          f"{'seconds':>9}  result", flush=True)
    failed = 0
    for history, oracle in zip(histories, oracles):
        folder, begun = os.path.join(home, history.name), time.monotonic()
        os.mkdir(folder)
        progress = history.check(oracle, folder)
        tables = oracle.plain.tables.values()
        print(f"{history.project.name:<15}{history.pace:<9}{progress.migrations:>11}{len(tables):>8}"
              f"{len(progress.seeded):>8}{sum(len(table.rows) for table in tables):>7}{len(oracle.stable):>8}"
              f"{time.monotonic() - begun:>9.1f}  {'FAILED' if progress.problems else 'equal'}", flush=True)
        single_writer.print_problems(progress.problems, folder)
        failed += bool(progress.problems)
    return failed
