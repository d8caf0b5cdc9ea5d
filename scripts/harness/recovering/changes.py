"""Random changes to any schema, and to the files beside a database."""
import contextlib
import random
import shutil
import sqlite3
from pathlib import Path

from ..migrating import contents
from ..migrating.contents import quoted

AWKWARD = """
CREATE TABLE subscriber(email TEXT PRIMARY KEY, name);
CREATE TABLE message(id INTEGER PRIMARY KEY, body TEXT);
CREATE VIRTUAL TABLE search USING fts5(body, content=message, content_rowid=id);
CREATE TRIGGER fill AFTER INSERT ON message BEGIN INSERT INTO search(rowid, body) VALUES(new.id, new.body); END;
CREATE TABLE account(id INTEGER PRIMARY KEY AUTOINCREMENT, place INT UNIQUE, name TEXT);
CREATE TABLE purchase(id INTEGER PRIMARY KEY, account REFERENCES account ON DELETE CASCADE, note);
CREATE TABLE label(name TEXT COLLATE NOCASE, n INT, v UNIQUE, PRIMARY KEY(name, n)) WITHOUT ROWID;
CREATE TABLE journal(entry);
""" + "".join(f"""
INSERT INTO subscriber VALUES('s{n}', {n}); INSERT INTO message(body) VALUES('hello w{n}');
INSERT INTO account VALUES({n}, {n}, 'a{n}');
INSERT INTO purchase VALUES({n}, {n}, x'0{n}'); INSERT INTO label VALUES('l{n}', {n}, {n});
INSERT INTO journal VALUES({n} % 3);""" for n in range(1, 10))

# An index that only an insert trigger fills would be wrong on a plain file, too.
ONLY_INSERTED = "message"
# SQLite versions round differently.
UNREPLICATED = "line"
# A new cluster would refuse it, so it comes later.
LATER = """BEGIN IMMEDIATE;
CREATE TABLE line(id INTEGER PRIMARY KEY, net REAL, gross AS (round(net * 1.19, 2)) STORED);
INSERT INTO line(net) SELECT id + 0.5 FROM account; COMMIT"""


def _other(value: object, chance: random.Random) -> object:
    if isinstance(value, str):
        return f"{value[:40]}{chance.randrange(100)}"
    if isinstance(value, bytes):
        return chance.randbytes(len(value) + 1)
    return value + chance.randrange(1, 50) if isinstance(value, (int, float)) and abs(value) < 2 ** 62 else value


def _change_rows(db: sqlite3.Connection, table: str, chance: random.Random) -> None:
    columns = [name for (name,) in db.execute("SELECT name FROM pragma_table_info(?)", (table,))]
    rows = db.execute(f"SELECT {', '.join(map(quoted, columns))} FROM {quoted(table)} LIMIT 200").fetchall()
    if not rows:
        return
    row = dict(zip(columns, chance.choice(rows)))
    key = contents.primary_key(db, table) or columns
    where, named = " AND ".join(f"{quoted(name)} IS ?" for name in key), [row[name] for name in key]
    references, column = contents.foreign_keys(db, table), chance.choice(columns)
    action = "insert" if table == ONLY_INSERTED else chance.choice(["insert", "insert", "update", "swap", "delete"])
    if action == "insert":
        new = {name: value if name.lower() in references else _other(value, chance) for name, value in row.items()}
        if len(key) == 1 and (isinstance(row[key[0]], int) or table == "subscriber" and chance.random() < 0.3):
            new[key[0]] = None
        db.execute(f"INSERT INTO {quoted(table)}({', '.join(map(quoted, new))}) VALUES({', '.join('?' * len(new))})",
                   list(new.values()))
    elif action == "delete":
        db.execute(f"DELETE FROM {quoted(table)} WHERE {where}", named)
    elif action == "update" or column in key:
        db.execute(f"UPDATE {quoted(table)} SET {quoted(column)} = ? WHERE {where}",
                   [_other(row[column], chance), *named])
    else:
        second = dict(zip(columns, chance.choice(rows)))
        for value, whose in ((_other(row[column], chance), row), (row[column], second), (second[column], row)):
            db.execute(f"UPDATE {quoted(table)} SET {quoted(column)} = ? WHERE {where}",
                       [value, *(whose[name] for name in key)])


def _change_schema(db: sqlite3.Connection, table: str, chance: random.Random) -> None:
    name = f"added{chance.randrange(10 ** 6)}"
    first = db.execute("SELECT name FROM pragma_table_info(?)", (table,)).fetchone()[0]
    statements = [[f"ALTER TABLE {quoted(table)} ADD COLUMN {name} DEFAULT 7"],
                  [f"CREATE INDEX {name} ON {quoted(table)}({quoted(first)})"],
                  [f"CREATE TABLE {name}(k TEXT NOT NULL PRIMARY KEY, v)", f"INSERT INTO {name} VALUES('k', 1)"],
                  [f"PRAGMA user_version = {chance.randrange(100)}"]]
    mentions = db.execute(f"SELECT count(*) FROM sqlite_schema WHERE {contents.APPLICATION_OBJECTS}"
                          " AND tbl_name != ?1 AND instr(lower(sql), lower(?1))", (table,)).fetchone()[0]
    if not mentions:
        statements.append([f"DROP TABLE {quoted(table)}"])
    for statement in chance.choice(statements):
        db.execute(statement)


def change_database(path: str, chance: random.Random) -> int:
    """Returns how many transactions it has committed; the schema refuses the others."""
    committed = 0
    with contextlib.closing(contents.connect(path)) as db:
        # Chroma references a table that does not exist, and so cannot enforce its foreign keys.
        dangling = db.execute("SELECT 1 FROM sqlite_schema, pragma_foreign_key_list(name)"
                              " WHERE lower([table]) NOT IN (SELECT lower(name) FROM sqlite_schema)").fetchall()
        db.execute(f"PRAGMA foreign_keys = {int(not dangling)}")
        migrates = chance.random() < 0.4
        for _ in range(chance.randrange(10, 80)):
            db.execute("BEGIN IMMEDIATE")
            table = chance.choice([name for name in contents.table_names(db) if name != "tick"])
            try:
                alters = migrates and table != UNREPLICATED and chance.random() < 0.05
                (_change_schema if alters else _change_rows)(db, table, chance)
                db.execute("COMMIT")
                committed += 1
            except sqlite3.IntegrityError:
                db.execute("ROLLBACK")
    return committed


def change_files(top: Path, chance: random.Random) -> None:
    """A few names are files, folders and links in turn."""
    for _ in range(chance.randrange(3, 15)):
        path = top.joinpath(*chance.choices("abc", k=chance.randrange(1, 4)))
        if any(above.is_symlink() or above.is_file() for above in path.parents):
            continue
        if path.is_dir() and not path.is_symlink():
            shutil.rmtree(path)
        path.unlink(missing_ok=True)
        path.parent.mkdir(parents=True, exist_ok=True)
        action = chance.choice(["file", "file", "file", "link", "folder", "nothing"])
        if action == "file":
            path.write_bytes(chance.randbytes(chance.choice([0, 100, 300_000])))
            path.chmod(chance.choice([0o600, 0o644, 0o755]))
        elif action == "link":
            path.symlink_to(f"nowhere{chance.randrange(3)}")
        elif action == "folder":
            path.mkdir()
