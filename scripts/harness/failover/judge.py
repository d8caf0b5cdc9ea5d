"""Compares acknowledged writes with a file, and checks the applications' invariants. Runs no application."""
import sqlite3
from collections import defaultdict
from dataclasses import dataclass, field

TREE_STEP = 4  # characters for each level in the path of a Wagtail page


@dataclass(frozen=True)
class Write:
    """A row as a client knows it. The client chooses a unique name, and the application the key."""
    name: str
    key: str
    owner: str
    secret: str = field(default="", compare=False)


def losses(acknowledged: list[Write], stored: list[Write]) -> list[str]:
    """Each acknowledged write must be stored as it was acknowledged. Any other may be, but no write twice."""
    by_name = defaultdict(list)
    for write in stored:
        by_name[write.name].append(write)
    problems = [f"{name} is stored {len(rows)} times" for name, rows in by_name.items() if len(rows) > 1]
    for write in acknowledged:
        rows = by_name.get(write.name)
        if not rows:
            problems.append(f"{write.name} of {write.owner} was acknowledged as {write.key} and is lost")
        elif write not in rows:
            problems.append(f"{write.name} of {write.owner} was acknowledged as {write.key},"
                            f" but is {rows[0].key} of {rows[0].owner}")
    return problems


def issue_numbers(db: sqlite3.Connection) -> list[str]:
    """Gitea numbers the issues of its one repository from 1, and keeps two counters of them."""
    numbers = [number for (number,) in db.execute('SELECT "index" FROM issue ORDER BY 1')]
    problems = [f"issue {place} in order has the number {number}"
                for place, number in enumerate(numbers, 1) if place != number][:1]
    for counter in ("max_index FROM issue_index", "num_issues FROM repository"):
        if (values := db.execute(f"SELECT {counter}").fetchall()) != [(len(numbers),)]:
            problems.append(f"there are {len(numbers)} issues, but SELECT {counter} gives {values}")
    return problems


def page_tree(db: sqlite3.Connection) -> list[str]:
    """Wagtail's materialized paths: each is unique, has its parent and its depth, and counts its children."""
    pages = db.execute("SELECT path, depth, numchild FROM wagtailcore_page").fetchall()
    children = defaultdict(list)
    for path, _, _ in pages:
        children[path[:-TREE_STEP]].append(path)
    problems = [f"two pages below {parent} have the same path"
                for parent, paths in children.items() if len(set(paths)) < len(paths)]
    problems += [f"the parent {parent} is missing" for parent in children.keys() - {"", *(page[0] for page in pages)}]
    for path, depth, count in pages:
        if (depth * TREE_STEP, count) != (len(path), len(children[path])):
            problems.append(f"page {path} has {len(children[path])} children, but records {count} and depth {depth}")
    return problems


def shipments(db: sqlite3.Connection, interrupted: int) -> list[str]:
    """Huey runs a job at most once, and loses only those that its workers had taken when they were killed.

    interrupted: how many jobs that can have been.
    """
    problems = [f"the job of {name} ran {count} times" for name, count in db.execute(
        "SELECT name, count(*) FROM shipments GROUP BY name HAVING count(*) > 1")]
    (unshipped,) = db.execute("SELECT count(*) FROM orders WHERE name NOT IN (SELECT name FROM shipments)").fetchone()
    if unshipped > interrupted:
        problems.append(f"the jobs of {unshipped} orders never ran; killed workers explain at most {interrupted}")
    return problems
