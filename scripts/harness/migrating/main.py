"""The command scripts/check-migrations: chooses tools and ways, and prints what came of them."""
import itertools
import os
import sys
import tempfile
import time

from .. import command
from ..cluster import Cluster, new_nodes
from . import kills as kills_of_marmot
from .tools import TOOLS
from .trial import Trial

WAYS = {
    "one": lambda trial: trial.migrate(trial.nodes[0]),
    "rolling": lambda trial: [trial.migrate(node) for node in trial.nodes],
    "barrier": Trial.migrate_in_turn,
    "together": lambda trial: trial.migrate(*trial.nodes),
}


def options():
    """Those of scripts/check-migrations."""
    made = command.parser("check-migrations", f"""\
Installs migration tools and runs them on clusters of three nodes whose applications write all the while.

  {', '.join(tool.name for tool in TOOLS)}

See docs/internals/testing.md. Needs the built jar. Exit code 0: all files ended alike, and nothing was lost.""")
    made.add_argument("tools", nargs="*", metavar="TOOL", help="one or more of those above (all)")
    made.add_argument("--way", choices=WAYS, action="append",
                      help="on one node, rolling over all, the same with barriers, or on all together (all four)")
    made.add_argument("--kill", type=int, metavar="N",
                      help="no tools: kill Marmot N times while a large table is changed by statements")
    made.add_argument("--power", action="store_true", help="with --kill: the server loses what was not synced")
    made.add_argument("--seed", type=int, help="with --kill: chooses the moments; else the clock does")
    made.add_argument("--packages", default=os.path.join(tempfile.gettempdir(), "marmot-migration-tools"),
                      help="where the tools are installed, and found the next time (%(default)s)")
    return made


def trials(pairs, packages, home):
    """Yields the outcome of each pair of a tool and a way. Only after a failure a new cluster is started."""
    left = list(pairs)
    while left:
        nodes = new_nodes(os.path.join(home, f"cluster-{len(left)}"), 3, "--replicate-schema=on", "--shards=2")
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


def kill(home, kills, seed, cuts):
    """Prints what the kills did; the number of things that are wrong."""
    seed = int(time.time()) if seed is None else seed
    print(f"{kills} kills, seed {seed}", flush=True)
    wrong = kills_of_marmot.run(home, kills, seed, cuts)
    print("\n".join(["FAILED", *wrong] if wrong else ["equal, nothing lost"]), flush=True)
    return len(wrong)


def main():
    """scripts/check-migrations."""
    made = options()
    chosen = made.parse_args()
    if unknown := set(chosen.tools) - {tool.name for tool in TOOLS}:
        made.error(f"cannot check {', '.join(unknown)}: choose from {', '.join(tool.name for tool in TOOLS)}")
    tools = [tool for tool in TOOLS if tool.name in chosen.tools or not chosen.tools]
    packages = os.path.abspath(chosen.packages)
    with command.folder(chosen.dir, "check") as home:
        if chosen.kill:
            if failed := kill(home, chosen.kill, chosen.seed, chosen.power):
                sys.exit(f"{failed} failed; files and logs: {home}")
            return
        for tool in tools:
            tool.package.prepare(packages)
        print(f"{'tool':<12}{'way':<10}{'seconds':>8}{'rows':>8}  result", flush=True)
        failed = 0
        for tool, way, outcome in trials(itertools.product(tools, chosen.way or WAYS), packages, home):
            print(f"{tool.name:<12}{way:<10}{outcome.seconds:>8.1f}{outcome.rows:>8}  "
                  + ", ".join(["FAILED" if outcome.wrong else "equal",
                               *(f"{number} {reason}" for reason, number in outcome.conflicts.items())])
                  + "".join(f"\n  {line}" for line in outcome.wrong),
                  flush=True)
            failed += bool(outcome.wrong)
        if failed:
            sys.exit(f"{failed} failed; files and logs: {home}")
