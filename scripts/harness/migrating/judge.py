"""What must hold after the migrations."""
import sqlite3

from ..marker import declared
from .application import columns

# The columns of `note` before the migrations and after them.
OLD = {"id", "node", "n", "hits", "title", "total", "obsolete"}
NEW = {"id", "node", "n", "hits", "headline", "total", "colour", "size"}
# It stays on the node where knex ran.
LOCK_TABLE = "knex_migrations_lock"


def tables(db):
    """Those of applications and their tools."""
    return [name for (name,) in db.execute(
        "SELECT name FROM sqlite_schema WHERE type='table' AND name NOT LIKE 'sqlite%'"
        " AND substr(name, 1, 9) <> '__marmot_' AND name <> ?", (LOCK_TABLE,))]


def schema(path):
    """Everything in a file that a migration can change but rows: name -> text."""
    db = sqlite3.connect(path, timeout=60)
    try:
        found = {(kind, name): declared(text) for kind, name, text in db.execute(
            "SELECT type, name, sql FROM sqlite_schema WHERE substr(name, 1, 9) <> '__marmot_'"
            " AND name NOT LIKE 'sqlite_stat%'"  # what ANALYZE finds out is each file's own
            " AND tbl_name <> ?", (LOCK_TABLE,))}
        numbers = {(name,): db.execute(f"PRAGMA {name}").fetchone()[0] for name in ("user_version", "application_id")}
        return found | numbers | {("columns",): tuple(sorted(columns(db)))}
    finally:
        db.close()


def columns_of(found):
    """The columns of `note` in a schema."""
    return set(found[("columns",)])


def schemas(found):
    """found: node -> schema."""
    first = min(found)
    return [f"{' '.join(key)} is {text.get(key)!r} on node {node}, but {found[first].get(key)!r} on node {first}"
            for node, text in sorted(found.items()) for key in sorted(text.keys() | found[first].keys())
            if text.get(key) != found[first].get(key)]


def notes(path, written, conflicts):
    """Every acknowledged write must be there or in the conflict log, and each migration of rows done once.

    written: node -> what its application has Written.
    """
    db = sqlite3.connect(path, timeout=60)
    db.row_factory = sqlite3.Row
    there = {(row["node"], row["n"]): row for row in db.execute("SELECT * FROM note")}
    db.close()
    known = {(*key, row["hits"]) for key, row in there.items()}
    for entry in conflicts:
        loser = {value["column"]: value.get("value") for value in entry.get("losing", ())}
        if entry["table"] == "note" and {"node", "n", "hits"} <= loser.keys():
            known.add(tuple(int(loser[column]) for column in ("node", "n", "hits")))
    wanted = {(node, n, hits) for node, each in written.items() for n, hits in enumerate(each.updates)}
    seeds = [row for key, row in there.items() if key[0] == 0]
    return (told("neither there nor in the conflict log", sorted(wanted - known))
            + told("changed by the migration not just once", [row["n"] for row in seeds if row["total"] != 1])
            + told("without the value of their new column", [row["n"] for row in seeds if row["size"] != 5]))


def told(what, keys):
    """Some of them, if there are any."""
    return [f"{len(keys)} rows are {what}, such as {keys[:3]}"] if keys else []
