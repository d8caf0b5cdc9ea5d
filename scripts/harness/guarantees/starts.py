"""First starts of new clusters whose servers lose their power while the nodes elect their first leaders."""
import os
import random
import shutil
import sys
import time

from .. import command, power
from ..cluster import Cluster, new_nodes
from . import fates, rows
from .load import furnish
from .options import parse, parser


def options():
    """Those of scripts/check starts."""
    made = parser("check starts", """\
Starts new clusters, cuts the power of one node to all of them during the first elections, and checks
that all members come back and replicate.

See docs/internals/testing.md. Needs the built jar and a C compiler. Exit code 0: all clusters came back.""")
    made.add_argument("--count", type=int, default=10, help="how many clusters (%(default)s)")
    return made


def first_start(nodes, chance):
    """One new cluster; what was done, how long it then took, and what is wrong."""
    with Cluster(nodes) as cluster:
        for node in nodes:
            node.start()
        told = []
        for _ in range(chance.randint(1, 3)):
            after, off = chance.uniform(0.5, 5), chance.sample(nodes, chance.randint(1, len(nodes)))
            time.sleep(after)
            for node in off:
                node.lose_power(chance)
            for node in off:
                node.start()
            told.append(f"power cut of {[node.number for node in off]} after {after:.1f} s")
        begin = time.monotonic()
        try:
            cluster.await_ready(limit=90)
            told.append(f"ready {time.monotonic() - begin:.1f} s later")
            wrong = trouble(nodes)
        except (OSError, RuntimeError) as e:
            wrong = [str(e)]
        return ", ".join(told), wrong


def trouble(nodes):
    """A write on each node must be everywhere, and each node must count all as members."""
    for node in nodes:
        rows.write(node.db, node.number)
    wrong = [f"no barrier on node {node.number}: {node.explain()}" for node in nodes if not node.barrier(30)]
    contents = {node.number: rows.read_contents(node.db) for node in nodes}
    wrong += [str(anomaly) for anomaly in fates.unequal(contents)]
    for node in nodes:
        members = node.status().get("members", [])
        if len(members) != len(nodes):
            wrong.append(f"node {node.number} counts {len(members)} members: {members}")
    return wrong


def main():
    """scripts/check starts."""
    chosen = parse(options())
    print(f"seed {chosen.seed}, {chosen.count} first starts of {chosen.nodes} nodes", flush=True)
    with command.folder(chosen.dir, "check") as home:
        preloaded = power.library(home)
        failed = 0
        for number in range(1, chosen.count + 1):
            place = os.path.join(home, f"start-{number}")
            text, wrong = first_start(furnish(new_nodes(place, chosen.nodes), preloaded),
                                      random.Random(f"{chosen.seed}/{number}"))
            print(f"{number}: {text}" + "".join(f"\n  {line}" for line in wrong), flush=True)
            failed += bool(wrong)
            if not wrong and not chosen.dir:
                shutil.rmtree(place)
        print(f"{failed} of {chosen.count} first starts failed" + (f"; files and logs: {home}" if failed else ""))
        if failed:
            sys.exit(1)
