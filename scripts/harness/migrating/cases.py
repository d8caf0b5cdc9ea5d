"""scripts/check migrations --cases: plays SQL scripts on three nodes and on a plain file.

    -- case: NAME           begins a case
    -- seed                 the content of every file before the cluster starts
    -- step                 runs on node 1; then the cluster settles
    -- step while stopped   the same, with Marmot stopped on node 1 and started again afterwards
    -- check                runs on node 2; each statement must give the rows or the error of the plain file

Each case has a new cluster, because its seed precedes the first start and a failure may stop a node for good.
"""
import contextlib
import os
import re
import shutil
import sqlite3
import time
from dataclasses import dataclass, field
from typing import Iterator

from ..cluster import Cluster, new_nodes
from . import contents, single_writer
from .oracle import Oracle

MARKER = re.compile(r"(?m)^-- (case: *\S+|seed|step|step while stopped|check)[ \t]*$")
SETTLE_LIMIT = 15  # seconds


@dataclass
class Case:
    """The sections are pairs of a marker and its SQL."""
    name: str
    seed: str = ""
    sections: list[tuple[str, str]] = field(default_factory=list)


def parse(text: str) -> list[Case]:
    """The cases of a file; a ValueError if it is malformed."""
    preamble, *parts = MARKER.split(text)
    if re.sub(r"(?m)^\s*--.*", "", preamble).strip() or not parts or not parts[0].startswith("case:"):
        raise ValueError("it must begin with a line '-- case: NAME'")
    for line in re.findall(r"(?m)^-- (?:case|seed|step|check)\b.*", text):
        if not MARKER.match(line):
            raise ValueError(f"'{line}' looks like a marker, but is none")
    cases: list[Case] = []
    for marker, sql in zip(parts[::2], parts[1::2]):
        if marker.startswith("case:"):
            name = marker.removeprefix("case:").strip()
            if not re.fullmatch(r"\w[\w.-]*", name) or name in (case.name for case in cases):
                raise ValueError(f"the name {name} is used twice, or has more than letters, digits, '.' and '-'")
            if re.sub(r"(?m)^\s*--.*", "", sql).strip():
                raise ValueError(f"case {name} has SQL before its first '-- seed' or '-- step'")
            cases.append(Case(name))
        elif marker != "seed":
            cases[-1].sections.append((marker, sql))
        elif cases[-1].sections:
            raise ValueError(f"the seed of case {cases[-1].name} must precede its steps")
        else:
            cases[-1].seed += sql
    if idle := [case.name for case in cases if not case.sections]:
        raise ValueError(f"case {idle[0]} has no '-- step' or '-- check'")
    return cases


def statements(sql: str) -> Iterator[str]:
    """Splits a script at the semicolons that end statements."""
    statement = ""
    for piece in sql.split(";"):
        statement += piece + ";"
        if sqlite3.complete_statement(statement):
            yield statement.strip()
            statement = ""
    if statement:
        yield statement[:-1].strip()


def _outcome(db: sqlite3.Connection, statement: str) -> str:
    try:
        return repr(db.execute(statement).fetchall())
    except sqlite3.Error as e:
        return f"the error '{e}'"


def _play_section(marker: str, sql: str, cluster: Cluster, writer: sqlite3.Connection,
                  plain: sqlite3.Connection) -> list[str]:
    """Runs one section on both sides; the statement whose outcome differs, if there is one."""
    first, second = cluster.nodes[:2]
    if marker == "check":
        with contextlib.closing(contents.connect(second.db)) as db:
            outcomes = [(each, _outcome(db, each), _outcome(plain, each)) for each in statements(sql)]
        return [f"{statement} gives {found} on {second.name}, but {expected} on the plain file"
                for statement, found, expected in outcomes if found != expected]
    try:
        for statement in statements(sql):
            plain.execute(statement).fetchall()
    except sqlite3.Error as e:
        return [f"the case is wrong: a step fails on the plain file: {e}"]
    if marker == "step while stopped":
        first.stop()
    for statement in statements(sql):
        try:
            writer.execute(statement).fetchall()
        except sqlite3.Error as e:
            return [f"{statement} fails on {first.name}, but not on the plain file: {e}"]
    if marker == "step while stopped":
        first.start()
        cluster.await_ready(first, limit=60)
    return []


def play(case: Case, home: str) -> list[str]:
    """The problems after the first section that has any."""
    nodes = new_nodes(home, 3)
    path = os.path.join(home, "plain.db")
    try:
        contents.create(path, case.seed)
    except sqlite3.Error as e:
        return [f"the case is wrong: its seed fails: {e}"]
    for node in nodes:
        shutil.copy(path, node.db)
    with Cluster(nodes) as cluster, contextlib.closing(contents.connect(path)) as plain:
        cluster.start()
        with contextlib.closing(contents.connect(nodes[0].db)) as writer:
            for marker, sql in case.sections:
                if lines := (_play_section(marker, sql, cluster, writer, plain)
                             or single_writer.settle(nodes, SETTLE_LIMIT)
                             + single_writer.problems(nodes, Oracle(contents.read(path)))):
                    return lines
    return []


def run(cases: list[Case], home: str) -> int:
    """Prints a row for each case; the number of cases that failed."""
    width = max(len(case.name) for case in cases) + 2
    print(f"{'case':<{width}}{'seconds':>8}  result", flush=True)
    failed = 0
    for case in cases:
        folder, begun = os.path.join(home, case.name), time.monotonic()
        os.mkdir(folder)
        try:
            lines = play(case, folder)
        except (RuntimeError, TimeoutError) as e:
            lines = [str(e)]
        print(f"{case.name:<{width}}{time.monotonic() - begun:>8.1f}  {'FAILED' if lines else 'equal'}", flush=True)
        single_writer.print_problems(lines, folder)
        failed += bool(lines)
    return failed
