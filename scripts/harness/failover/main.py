"""The command scripts/check failover."""
import argparse
import math
import random
import statistics
import sys
import tempfile
from pathlib import Path

from .. import command, network
from ..migrating.single_writer import print_problems
from . import recipes
from .campaign import Campaign, Plan, Result
from .directory import DirectoryCampaign
from .dokuwiki import DokuWiki
from .server import FAULTS
from .workload import Workload
from .workloads import WORKLOADS

RECIPES: dict[str, recipes.Recipe] = {**recipes.RECIPES, DokuWiki.name: DokuWiki()}
COLUMNS = (*FAULTS, "acknowledged", "failed", "rolled back", "election s", "outage s")


def options() -> argparse.ArgumentParser:
    """Those of scripts/check failover."""
    parser: argparse.ArgumentParser = command.parser("check failover", """\
Runs unmodified applications under --writers primary, --exec and --proxy. Clients write through every proxy while
the primary is killed, loses its power, is cut off or is paused. Every acknowledged write must then be on every node,
with its id and owner, the application's invariants must hold, and the files must be equal.

The table counts failovers by fault, writes, and rows that deposed primaries rolled back. Its times are medians, from
the fault to a new primary and to the first acknowledged write.

Needs root, iproute2, a C compiler, npm, Git, and micromamba for Gitea and ntfy. MediaWiki and DokuWiki are Debian's.
Exit code 0: no problem was found.""")
    parser.add_argument("--app", action="append", metavar="NAME", choices=sorted({*WORKLOADS, *RECIPES}),
                        help=f"check this application; can be repeated (all: {', '.join(WORKLOADS)})")
    parser.add_argument("--data-dir", action="store_true",
                        help=f"replicate the whole directory, and count files set aside (all: {', '.join(RECIPES)})")
    parser.add_argument("--fault", action="append", metavar="NAME", choices=FAULTS,
                        help="use this fault; can be repeated (all: %(choices)s)")
    parser.add_argument("--failovers", type=int, default=4, metavar="N", help="for each application (%(default)s)")
    parser.add_argument("--minutes", type=float, default=math.inf,
                        help="begin no further failover of an application after this time")
    parser.add_argument("--witness", action="store_true", help="two servers and a witness, not three servers")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 30),
                        help="chooses the order and the moments of the faults, and what a power cut loses")
    parser.add_argument("--bypass-proxy", action="store_true",
                        help="write to the application directly; the check must then find lost writes")
    parser.add_argument("--packages", type=Path, default=Path(tempfile.gettempdir(), "marmot-migration-tools"),
                        help="where programs other than Python packages are kept between runs (%(default)s)")
    return parser


def print_row(name: str, cells: tuple[object, ...], verdict: str) -> None:
    """One line of the table."""
    print(f"{name:<12}" + "".join(f"{cell:>{len(title) + 2}}" for cell, title in zip(cells, COLUMNS)) + f"  {verdict}",
          flush=True)


def print_result(name: str, result: Result) -> None:
    """The row of one application."""
    done = result.failovers
    times = [f"{statistics.median(seconds):.1f}" if seconds else "-"
             for seconds in ([each.elected for each in done], [each.served for each in done])]
    print_row(name, (*(sum(each.fault == fault for each in done) for fault in FAULTS), result.acknowledged,
                     result.failed, result.rolled_back, *times), "FAILED" if result.problems else "nothing lost")
    if pauses := result.pauses.values():
        print(f"{'':<14}paused {sum(each.count for each in pauses):.0f} times,"
              f" for {sum(each.total for each in pauses):.2f} s in all"
              f" and {1000 * max(each.longest for each in pauses):.0f} ms at most", flush=True)


def main() -> None:
    """scripts/check failover."""
    parser = options()
    chosen = parser.parse_args()
    if chosen.failovers < 1:
        parser.error("--failovers must be at least 1")
    workloads: dict[str, Workload] = {**RECIPES} if chosen.data_dir else WORKLOADS
    campaign = DirectoryCampaign if chosen.data_dir else Campaign
    names, packages = list(dict.fromkeys(chosen.app or workloads)), chosen.packages.resolve()
    if unknown := set(names) - set(workloads):
        parser.error(f"{unknown.pop()} is checked only {'without' if chosen.data_dir else 'with'} --data-dir")
    with command.folder(chosen.dir, "check") as home:
        for name in names:
            workloads[name].install(packages)
        network.isolate()
        print(f"seed {chosen.seed}, {'two servers and a witness' if chosen.witness else 'three servers'}")
        print_row("application", COLUMNS, "result")
        failed = []
        for name in names:
            chance = random.Random(f"{chosen.seed} {name}")
            kinds = chosen.fault or FAULTS
            faults = [fault for _ in range(chosen.failovers) for fault in chance.sample(kinds, len(kinds))]
            folder = Path(home, name)
            folder.mkdir()
            plan = Plan(faults[:chosen.failovers], chosen.minutes, chosen.witness, chosen.bypass_proxy, packages)
            result = campaign(workloads[name], plan, folder, chance).run()
            print_result(name, result)
            print_problems(result.problems, str(folder))
            failed += [name] if result.problems else []
        if failed:
            sys.exit(f"{', '.join(failed)} failed; files and logs: {home}")
