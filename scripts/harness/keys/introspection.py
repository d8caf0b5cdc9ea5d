"""ORMs must read from a node's file what they read from a plain one, apart from Marmot's own tables and views."""
import contextlib
import json
import os
import sqlite3
from pathlib import Path
from typing import Any

from .. import pins
from ..migrating.tools import Package
from ..tools import installed, output
from .applications import SEQUELIZE
from .trial import Outcome, Trial

TABLES = {
    "inline": "id INTEGER PRIMARY KEY, v TEXT",
    "declared": "id integer NOT NULL PRIMARY KEY AUTOINCREMENT, v text UNIQUE",
    "clause": "id INTEGER NOT NULL, v TEXT, PRIMARY KEY (id)",
    "quoted": "`id` integer, `v` text, primary key (`id`)",
    "named": "\n\tid INTEGER NOT NULL, \n\tv TEXT, \n\tup INTEGER, \n\tCONSTRAINT pk PRIMARY KEY (id), \n\t"
             "CONSTRAINT uq UNIQUE (v), \n\tCONSTRAINT fk FOREIGN KEY(up) REFERENCES inline (id), \n\t"
             "CONSTRAINT ck CHECK (up > 0)\n"}
READERS = Package("npm install --no-audit --no-fund --no-update-notifier --prefix {packages}/readers "
                  + pins.SCHEMA_READERS, "{packages}/readers/node_modules/sql.js/package.json")


def _read(file: Path, packages: Path) -> dict[str, Any]:
    here = Path(__file__).parent
    modules = os.pathsep.join(str(packages / each / "node_modules") for each in ("readers", "sequelize"))
    read: dict[str, Any] = {}
    for program in ([f"{installed(*pins.DJANGO, *pins.ALEMBIC)}/python", here / "introspect.py"],
                    ["node", here / "introspect.js"], ["ruby", here / "introspect.rb"]):
        read.update(json.loads(output(*map(str, program), str(file), *TABLES, env=dict(os.environ, NODE_PATH=modules))))
    return read


def orms(trial: Trial) -> Outcome:
    """Django, SQLAlchemy, Sequelize, Knex, TypeORM and Active Record."""
    for package in (SEQUELIZE, READERS):
        package.prepare(str(trial.packages))
    schema = "".join(f'CREATE TABLE "{name}" ({columns});' for name, columns in TABLES.items())
    trial.create(schema)
    trial.start()
    plain, copy = trial.home / "plain.db", trial.home / "copy.db"
    with contextlib.closing(sqlite3.connect(plain)) as db:
        db.executescript(schema)
    with contextlib.closing(trial.nodes[0].connect()) as db:
        db.execute("VACUUM INTO ?", (str(copy),))  # TypeORM's driver here reads no write-ahead log
    expected, found = _read(plain, trial.packages), _read(copy, trial.packages)
    return Outcome(remark=f"{len(expected)} answers compared", problems=[
        f"{question}: {found.get(question)}, but from a plain file {answer}"
        for question, answer in expected.items() if found.get(question) != answer or str(answer).startswith("error")])
