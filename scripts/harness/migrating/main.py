"""The command scripts/check migrations: chooses tools and ways, and prints what came of them."""
import argparse
import itertools
import os
import sys
import tempfile
import time

from .. import command
from ..cluster import Cluster, new_nodes
from . import cases, history
from . import kills as kills_of_marmot
from .catalog import ONCE, PROJECTS, STEPWISE
from .tools import TOOLS
from .trial import Trial, Way

WAYS = {
    "alone": Way(lambda trial: trial.migrate(trial.nodes[0]), sole_migrator=True, sole_writer=True),
    "one": Way(lambda trial: trial.migrate(trial.nodes[0]), sole_migrator=True),
    "rolling": Way(Trial.migrate_rolling, sole_migrator=False),
    "barrier": Way(Trial.migrate_in_turn, sole_migrator=True),
    "together": Way(lambda trial: trial.migrate(*trial.nodes), sole_migrator=False),
}


def options():
    """Those of scripts/check migrations."""
    made = command.parser("check migrations", f"""\
Runs migrations on clusters of three nodes and on plain SQLite files, and compares the results.

By default it installs these migration tools and runs them while the nodes' applications write:
  {', '.join(tool.name for tool in TOOLS)}
With --history it installs these projects and runs their whole migration history on seeded data:
  {', '.join(project.name for project in PROJECTS)}

See scripts/harness/migrating/README.md. Needs the built jar. Exit code 0: every node has what the plain file has.""")
    made.add_argument("names", nargs="*", metavar="NAME", help="the tools, projects or cases to run (all)")
    mode = made.add_mutually_exclusive_group()
    mode.add_argument("--history", action="store_true", help="no tools: run the migrations of projects on node 1")
    mode.add_argument("--cases", metavar="FILE", help="no tools: play the SQL cases of this file")
    mode.add_argument("--kill", type=int, metavar="N",
                      help="no tools: kill Marmot N times while a large table is changed by statements")
    made.add_argument("--pace", choices=(ONCE, STEPWISE), action="append",
                      help="with --history: migrate to the head in one call, or pause and seed after each migration"
                           " (both, but stepwise only for short histories)")
    made.add_argument("--way", choices=WAYS, action="append",
                      help="on the only node that writes, on one of three that write, rolling over all, the same with"
                           " barriers, or on all together (all five); with --kill, alone makes node 1 the only writer")
    made.add_argument("--power", action="store_true", help="with --kill: the server loses what was not synced")
    made.add_argument("--seed", type=int, help="with --kill: chooses the moments; else the clock does")
    made.add_argument("--packages", default=os.path.join(tempfile.gettempdir(), "marmot-migration-tools"),
                      help="where the tools and the plain results of histories are kept (%(default)s)")
    return made


def trials(pairs, packages, home):
    """Yields the outcome of each pair of a tool and a way. Only after a failure a new cluster is started."""
    # A sole writer needs an empty conflict log, so its trials come first.
    left = sorted(pairs, key=lambda pair: not WAYS[pair[1]].sole_writer)
    while left:
        nodes = new_nodes(os.path.join(home, f"cluster-{len(left)}"), 3)
        for node in nodes:
            node.create("")
        with Cluster(nodes) as cluster:
            cluster.start()
            good = True
            while left and good:
                tool, way = left.pop(0)
                outcome = Trial(tool, packages, nodes).run(WAYS[way])
                good = not outcome.wrong
                yield tool, way, outcome


def kill(home, kills, seed, cuts, alone):
    """Prints what the kills did; the number of things that are wrong."""
    seed = int(time.time()) if seed is None else seed
    print(f"{kills} kills, seed {seed}", flush=True)
    wrong = kills_of_marmot.run(home, kills, seed, cuts, alone)
    print("\n".join(["FAILED", *wrong] if wrong else ["equal, nothing lost"]), flush=True)
    return len(wrong)


def check_tools(names: list[str], ways: list[str], packages: str, home: str) -> int:
    """Prints a row for each tool and way; the number of those that failed."""
    tools = [tool for tool in TOOLS if tool.name in names]
    for tool in tools:
        tool.package.prepare(packages)
    print(f"{'tool':<12}{'way':<10}{'seconds':>8}{'rows':>8}  result", flush=True)
    failed = 0
    for tool, way, outcome in trials(itertools.product(tools, ways), packages, home):
        print(f"{tool.name:<12}{way:<10}{outcome.seconds:>8.1f}{outcome.rows:>8}  "
              + ", ".join(["FAILED" if outcome.wrong else "equal",
                           *([f"{outcome.overtaken} overtaken"] if outcome.overtaken else []),
                           *(f"{number} {reason}" for reason, number in outcome.conflicts.items())])
              + "".join(f"\n  {line}" for line in outcome.wrong),
              flush=True)
        failed += bool(outcome.wrong)
    return failed


def read_cases(made: argparse.ArgumentParser, path: str) -> list[cases.Case]:
    """Exits with a usage error if the file is missing or malformed."""
    try:
        with open(path, encoding="utf-8") as file:
            return cases.parse(file.read())
    except (OSError, ValueError) as e:
        return made.error(f"cannot read the cases in {path}: {e}")


def main():
    """scripts/check migrations."""
    made = options()
    chosen = made.parse_intermixed_args()
    if chosen.pace and not chosen.history or chosen.way and (chosen.history or chosen.cases):
        made.error("--pace applies only to --history, and --way only to tools and --kill")
    all_cases = read_cases(made, chosen.cases) if chosen.cases else []
    known = [each.name for each in all_cases or (PROJECTS if chosen.history else TOOLS)]
    if unknown := set(chosen.names) - set(known):
        made.error(f"cannot check {', '.join(unknown)}: choose from {', '.join(known)}")
    names, packages = chosen.names or known, os.path.abspath(chosen.packages)
    with command.folder(chosen.dir, "check") as home:
        if chosen.kill:
            failed = kill(home, chosen.kill, chosen.seed, chosen.power, "alone" in (chosen.way or ()))
        elif chosen.cases:
            failed = cases.run([case for case in all_cases if case.name in names], home)
        elif chosen.history:
            failed = history.run([history.History(project, pace) for project in PROJECTS if project.name in names
                                  for pace in dict.fromkeys(chosen.pace or project.paces)], packages, home)
        else:
            failed = check_tools(names, chosen.way or list(WAYS), packages, home)
        if failed:
            sys.exit(f"{failed} failed; files and logs: {home}")
