"""Django and Sequelize insert in bulk on every node, and use the returned keys in later transactions."""
import json
import os
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from ..keys.applications import SEQUELIZE
from ..network import CabledNode
from . import passwords
from .trial import Outcome, Trial

ROWS = 1_000_000
WRITERS = 6
PACKAGES = Path(tempfile.gettempdir(), "marmot-migration-tools")
SCHEMA = """CREATE TABLE item(id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT NOT NULL);
CREATE TABLE note(id INTEGER PRIMARY KEY, name TEXT NOT NULL, item_id INTEGER NOT NULL REFERENCES item);
CREATE INDEX note_item ON note(item_id);"""


def install() -> None:
    """Needs a network."""
    passwords.python()
    SEQUELIZE.prepare(str(PACKAGES))


def _write(node: CabledNode) -> list[tuple[str, str, int]]:
    """The table, name and key of each row that the node's two applications were told."""
    here = Path(__file__).parent
    programs = {"django": [passwords.python(), str(here / "bulk_django.py")],
                "sequelize": ["node", str(here / "bulk_sequelize.js")]}

    def run(name: str) -> str:
        done = subprocess.run([*programs[name], node.db, f"{name}{node.number}", str(-(-ROWS // WRITERS // 2))],
                              env=dict(os.environ, NODE_PATH=str(PACKAGES / "sequelize/node_modules")),
                              capture_output=True, text=True, check=False)
        if done.returncode:
            raise RuntimeError(f"{name} failed on {node.name}: {done.stderr[-2000:]}")
        return done.stdout

    with ThreadPoolExecutor(len(programs)) as pool:
        lines = "".join(pool.map(run, programs)).splitlines()
    return [(table, name, key) for line in lines for table, name, key in json.loads(line)]


def bulk(trial: Trial) -> Outcome:
    """Each item has one note of the same name."""
    trial.begin(SCHEMA)
    told = {row for rows in trial.under_faults(_write) for row in rows}
    stored = set(trial.read("SELECT 'item', name, id FROM item UNION ALL SELECT 'note', name, id FROM note"))
    moved = told - stored
    misattached = trial.read("SELECT note.name, item.name FROM note LEFT JOIN item ON item.id = item_id"
                             " WHERE item.name IS NOT note.name")
    problems = [f"{name} in {table} was told the key {key}, and is not there" for table, name, key in sorted(moved)]
    problems += [f"{name} in {table} was never acknowledged as {key}" for table, name, key in sorted(stored - told)]
    problems += [f"the note of {meant} belongs to {found}" for meant, found in misattached]
    problems += [f"a conflict in {table}: {entry['reason']}" for table in ("item", "note")
                 for entry in trial.lost(table)]
    return trial.outcome(f"of {len(told):,} rows, {len(moved)} renumbered or lost and {len(misattached)} misattached;"
                         f" the largest key is {max(key for _, _, key in stored):,}", problems)
