"""The command scripts/check applications."""
import argparse
import sys
import time
from pathlib import Path

from .. import command
from ..migrating.single_writer import print_problems
from .chroma import Chroma
from .driver import Driver, add_options
from .gitea import Gitea
from .huey import Huey
from .jupyterhub import JupyterHub
from .jvm import Jvm
from .mlflow import MLflow
from .pocketbase import PocketBase
from .scenario import Scenario
from .wagtail import Wagtail

DRIVERS: list[type[Driver]] = [Gitea, Wagtail, JupyterHub, MLflow, Chroma, Huey, PocketBase, Jvm]


def options() -> argparse.ArgumentParser:
    """Those of scripts/check applications."""
    parser: argparse.ArgumentParser = command.parser("check applications", """\
Installs unmodified applications. Boots each on an empty file of a three-node cluster, restarts it, writes through
node 1 and reads through the others. Then compares answers and files with those of the same actions on a plain file.

Needs the built jar, Go, npm, Maven, Git, and micromamba for Gitea. See docs/internals/testing.md.
Exit code 0: no application behaves differently on the cluster.""")
    parser.add_argument("--only", action="append", metavar="NAME", choices=[driver.name for driver in DRIVERS],
                        help="check this application; can be repeated (all: %(choices)s)")
    add_options(parser)
    return parser


def check(scenario: Scenario) -> bool:
    """Prints the row of one application; whether it passed. The seconds are those on the cluster."""
    expected = scenario.on_plain_file()
    begun = time.monotonic()
    outcome = scenario.on_cluster(expected)
    tables = expected.file.tables.values()
    result = "FAILED" if outcome.problems else "equal, ids have gaps" if outcome.gaps else "equal"
    print(f"{scenario.driver.name:<12}{scenario.driver.version:<24}{len(expected.answers):>8}{len(tables):>8}"
          f"{sum(len(table.rows) for table in tables):>8}{time.monotonic() - begun:>9.1f}  {result}", flush=True)
    print_problems(outcome.problems, str(scenario.home))
    return not outcome.problems


def main() -> None:
    """scripts/check applications."""
    chosen = options().parse_args()
    drivers = [driver for driver in DRIVERS if not chosen.only or driver.name in chosen.only]
    packages = chosen.packages.resolve()
    with command.folder(chosen.dir, "check") as home:
        for driver in drivers:
            driver.install(packages)
        print(f"{'application':<12}{'version':<24}{'answers':>8}{'tables':>8}{'rows':>8}{'seconds':>9}  result",
              flush=True)
        failed = [driver.name for driver in drivers
                  if not check(Scenario(driver, packages, Path(home, driver.name)))]
        if failed:
            sys.exit(f"{', '.join(failed)} failed; files and logs: {home}")
