"""Loads by nodes, shards, bytes, tables and size of the database, as `marmot bench` measures them; with a picture."""
import json
import os

from ..node import marmot
from ..tools import installed, output
from . import report

SWEEPS = {"nodes": (2, 3, 5), "shards": (1, 4, 16, 64), "row-bytes": (100, 1000, 10_000, 100_000),
          "tables": (1, 20, 200), "database-rows": (10**4, 10**6, 10**7)}
MOST_BYTES = 10**8  # of one load


def point(option, value, rows):
    """Rows a second with Marmot and without, when all nodes write."""
    rows = min(rows, MOST_BYTES // value) if option == "row-bytes" else rows
    said = marmot("bench", "writers", "--json", f"--{option}={value}", f"--rows={rows}")
    (figure,) = (it for it in json.loads(said)["measurements"] if it["unit"] == "ROWS_A_SECOND")
    report(f"{option} {value}", f"{figure['value']:,.0f} rows/s, plain files {figure['bound']:,.0f}")
    return value, figure["value"], figure["bound"]


def run(_, options):
    """Writes the picture."""
    python = os.path.join(installed("matplotlib"), "python")
    points = {option: [point(option, value, 3 * options.rows) for value in values] for option, values in SWEEPS.items()}
    output(python, os.path.join(os.path.dirname(__file__), "plot.py"), options.picture, json.dumps(points))
