"""The command scripts/check merging."""
import argparse
import random
import sqlite3
import sys
import time
from pathlib import Path
from typing import Callable

from .. import command, network
from ..feeding import strict
from ..migrating.single_writer import print_problems
from . import backlog, bulk, bypass, counters, hot, lag, large, memory, parents, passwords, restarts, shop, site, values
from .trial import Outcome, Trial

SCENARIOS: dict[str, Callable[[Trial], Outcome]] = {
    "counter": counters.counter, "transfers": counters.transfers, "parents": parents.parents, "shop": shop.shop,
    "site": site.site, "django": passwords.django, "memory": memory.partition, "bulk": bulk.bulk,
    "bypass": bypass.bypass, "search": bypass.search, "values": values.values,
    "backlog": backlog.backlog, "hot": hot.hot, "lag": lag.lag, "large": large.large, "restarts": restarts.restarts}


def check(name: str, trial: Trial) -> bool:
    """Runs one scenario and prints its row; whether it passed."""
    begun = time.monotonic()
    try:
        with trial:
            outcome = SCENARIOS[name](trial)
    except (RuntimeError, OSError, sqlite3.Error) as e:
        outcome = Outcome("it did not finish", [f"{type(e).__name__}: {e}"])
    print(f"{name:<11}{trial.faults['partition']:>11}{trial.faults['kill']:>7}{time.monotonic() - begun:>9.0f}"
          f"  {'FAILED' if outcome.problems else 'passed'}; {outcome.remark}", flush=True)
    print_problems(outcome.problems, str(trial.home))
    return not outcome.problems


def options() -> argparse.ArgumentParser:
    """Those of scripts/check merging."""
    parser: argparse.ArgumentParser = command.parser("check merging", f"""\
Writes the same rows on all three nodes of a new cluster, while one node after another is partitioned.

  counter    each node adds 1 to one counter {counters.WRITES:,} times
  transfers  between {counters.ACCOUNTS} accounts, which keep their sum
  parents    posts are deleted while others comment on them and tag them; foreign keys hold
  shop       all find or create the same customers and counters, and move stock to deleted depots; a plain file
             is the oracle, and PostgreSQL applies the feed
  site       posts keep their ids through three table rebuilds; a hit counter, a cache and a stale expiry job
  django     {passwords.USERS:,} passwords change while their users log in on the other nodes
  bulk       Django and Sequelize insert {bulk.ROWS:,} rows, up to 1,000 at once; each keeps its key and its parent
  bypass     blob writes and others that no trigger sees replicate, also with a primary; lost pages do not
  values     a row of --mebibytes passes a conflict, kills, a join, restores and the feed; prints times and memory
  memory     one node rewrites a large table during a partition of --minutes
  backlog    a node returns with {backlog.SIZES[0]:,} rows, then with {backlog.SIZES[1]:,}; prints both times
  hot        all write the same three rows for --minutes, without partitions; prints how the lag develops
  lag        two nodes lag by --rows row writes, and their conflicts end as after a small lag; prints times and memory
  search     prints how long a node compares a file of --rows rows with its mirror
  large      a --transaction of so many rows meets a small write, and ends as a small one does; prints times
  restarts   each node updates its own column of shared rows through restarts, kills, power cuts and
             returns by snapshot, without partitions; no update is lost (needs a C compiler)

Needs Linux, root and iproute2. Exit code 0: no problem was found.""")
    parser.add_argument("names", nargs="*", metavar="NAME", help="the scenarios to run (all but the last four)")
    parser.add_argument("--kills", action="store_true", help="also kill Marmot")
    parser.add_argument("--overwrite", action="store_true", help="turn merging off, so that the checks fail")
    parser.add_argument("--minutes", type=float, default=2, help="hot, memory: how long (%(default)s)")
    parser.add_argument("--rows", type=int, default=lag.ROWS, help="lag, search: how many are written (%(default)s)")
    parser.add_argument("--transaction", type=int, default=large.ROWS, help="large: its rows (%(default)s)")
    parser.add_argument("--mebibytes", type=int, default=9, help="values: the size of the row (%(default)s)")
    parser.add_argument("--faults", type=int, default=100, help="restarts: how many (%(default)s)")
    parser.add_argument("--seed", type=int, default=random.randrange(1_000_000),
                        help="bypass, restarts: decides the writes or faults, and their nodes (a random one)")
    return parser


def main() -> None:
    """scripts/check merging."""
    parser = options()
    chosen = parser.parse_intermixed_args()
    if chosen.faults < 1:
        parser.error(f"--faults: must be at least 1 (got {chosen.faults})")
    if chosen.rows <= lag.SMALL:
        parser.error(f"--rows: must be above {lag.SMALL} (got {chosen.rows})")
    if chosen.transaction <= large.SMALL:
        parser.error(f"--transaction: must be above {large.SMALL} (got {chosen.transaction})")
    usual = [name for name in SCENARIOS if name not in ("lag", "search", "large", "restarts")]
    names = command.scenarios(parser, chosen.names or usual, SCENARIOS, chosen.dir)
    with command.folder(chosen.dir, "check") as home:
        if "django" in names:
            passwords.python()  # installs it while there is a network
        if "bulk" in names:
            bulk.install()
        if "shop" in names:
            strict.install()
        network.isolate()
        print(f"{'scenario':<11}{'partitions':>11}{'kills':>7}{'seconds':>9}  result", flush=True)
        if failed := [name for name in names if not check(name, Trial(Path(home, name), chosen))]:
            sys.exit(f"{', '.join(failed)} failed; files and logs: {home}")
