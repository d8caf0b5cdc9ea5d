"""The command scripts/check keys."""
import argparse
import http.client
import sqlite3
import sys
import time
from pathlib import Path
from typing import Callable

from .. import command
from ..compatibility.driver import add_options
from ..migrating.single_writer import print_problems
from . import collisions, growth, introspection, outages, seeds
from .applications import Datasette, Hub, Sequelize
from .trial import Outcome, Trial

SCENARIOS: dict[str, Callable[[Trial], Outcome]] = {
    "jupyterhub": Hub().check, "datasette": Datasette().check, "sequelize": Sequelize().check,
    "stopped": outages.stopped, "killed": outages.killed, "bootstrap": outages.bootstrap, "blank": outages.blank,
    "rebuild": collisions.rebuild, "overrun": collisions.overrun, "growth": growth.growth, "seeds": seeds.seeds,
    "orms": introspection.orms}


def options() -> argparse.ArgumentParser:
    """Those of scripts/check keys."""
    parser: argparse.ArgumentParser = command.parser("check keys", f"""\
Inserts on all three nodes of a new cluster with default options, into tables whose keys SQLite chooses.

Every acknowledged row must keep its key and its owner:
  jupyterhub, datasette, sequelize  an active copy of the application on each node
  stopped, killed   {outages.ORDERS:,} orders with lines on each node while Marmot does not run
  bootstrap, blank  while the cluster waits for its last node; blank begins without tables
  growth            the nodes take turns in small blocks; at most {growth.MOST_KEYS_PER_ROW} keys per row
  seeds             a migration's rows get 1, 2, 3, and a start value holds on all nodes
  orms              six ORMs read the same schema as from a plain file
A row may be renumbered, but must keep its owner:
  rebuild           around a table rebuild
  overrun           statements of many rows, with child rows and a join table

The applications need npm, Sequelize a C++ compiler and SQLite's headers, and orms Active Record.
Exit code 0: no problem was found.""")
    parser.add_argument("names", nargs="*", metavar="NAME", help="the scenarios to run (all)")
    add_options(parser)
    return parser


def check(name: str, trial: Trial) -> bool:
    """Prints the row of one scenario; whether it passed."""
    begun = time.monotonic()
    with trial:
        try:
            outcome = SCENARIOS[name](trial)
        except (RuntimeError, OSError, sqlite3.Error, http.client.HTTPException) as e:
            outcome = Outcome(problems=[f"{type(e).__name__}: {e}"])
    result = "; ".join(filter(None, ("FAILED" if outcome.problems else "passed", outcome.remark)))
    print(f"{name:<12}{outcome.rows:>8}{outcome.renumbered:>12}{time.monotonic() - begun:>9.1f}  {result}", flush=True)
    print_problems(outcome.problems, str(trial.home))
    return not outcome.problems


def main() -> None:
    """scripts/check keys."""
    parser = options()
    chosen = parser.parse_intermixed_args()
    names = command.scenarios(parser, chosen.names, SCENARIOS, chosen.dir)
    with command.folder(chosen.dir, "check") as home:
        print(f"{'scenario':<12}{'rows':>8}{'renumbered':>12}{'seconds':>9}  result", flush=True)
        failed = [name for name in names
                  if not check(name, Trial(Path(home, name), chosen.packages.resolve()))]
        if failed:
            sys.exit(f"{', '.join(failed)} failed; files and logs: {home}")
