"""The command line of scripts/check."""
import argparse
import os
import shlex
import signal
import sys
from pathlib import Path
from typing import NoReturn, Sequence

from .packages import install
from .runner import TIERS, Check, clock, run_all
from .table import CHECKS

ROOT = Path(__file__).resolve().parents[3]
USAGE = """\
scripts/check [--packages]           list the checks
       scripts/check NAME [ARGUMENT...]     run one check with your arguments and no time limit
       scripts/check --tier TIER [NAME...]  run a tier, or some of its checks, as the table says"""


def main(arguments: list[str], checks: Sequence[Check] = CHECKS) -> int:
    """Returns the exit code."""
    os.chdir(ROOT)
    by_name = {check.name: check for check in checks}
    if arguments and arguments[0] in by_name:
        _become(by_name[arguments[0]], arguments[1:])
    parser = argparse.ArgumentParser(prog="check", usage=USAGE, epilog="Exit code 0: every check passed.", description=(
        "Checks install the packages that they need, and run in the root of the repository."))
    parser.add_argument("names", nargs="*", help=argparse.SUPPRESS)
    parser.add_argument("--tier", action="append", choices=TIERS, help="can be repeated")
    parser.add_argument("--packages", action="store_true", help="also list the packages of each check")
    if arguments and not arguments[0].startswith("-"):
        parser.error(f"there is no check {arguments[0]}: choose from {', '.join(by_name)}")
    options = parser.parse_intermixed_args(arguments)
    if not options.tier:
        _print_table(checks, options.packages)
        return 0
    runs = [(check, run) for tier in TIERS if tier in options.tier
            for check in checks for run in check.runs if run.tier == tier]
    known = dict.fromkeys(check.name for check, _ in runs)
    if unknown := [name for name in options.names if name not in known]:
        parser.error(f"this tier has no check {', '.join(unknown)}: choose from {', '.join(known)}")
    for stop in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(stop, lambda *_: sys.exit("stopped"))  # Unwinds, so that the running check is stopped too.
    return 0 if run_all([(check, run) for check, run in runs if check.name in (options.names or known)]) else 1


def _become(check: Check, arguments: list[str]) -> NoReturn:
    try:
        environment = install([] if {"-h", "--help"} & set(arguments) else check.packages)
    except (RuntimeError, OSError) as e:
        sys.exit(f"cannot run the check {check.name}: {e}")
    command = check.command_line(shlex.join(arguments))
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)  # Python ignores it, and pipelines would inherit that.
    os.execvpe(command[0], command, environment)


def _print_table(checks: Sequence[Check], with_packages: bool) -> None:
    for check in checks:
        print(f"{check.name:<20}{check.about}")
        for run in check.runs:
            print(f"{'':<22}{run.tier:<10}{clock(run.budget):>6}  {run.arguments}".rstrip())
        if with_packages:
            print(f"{'':<22}packages:", *(package.name for package in check.packages))
    budgets = {tier: sum(run.budget for check in checks for run in check.runs if run.tier == tier) for tier in TIERS}
    print("\nBudgets in minutes:", ", ".join(f"{tier} {clock(seconds)}" for tier, seconds in budgets.items()))
    print(f"\nusage: {USAGE}")
