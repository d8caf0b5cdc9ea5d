"""Clusters that do not fit on this machine, by the simulation in queues.py."""
import itertools
import json
import os

from ..tools import installed, output
from . import report

SIMPY = "simpy~=4.1"
RARE = {"writers": 1, "rate": 1, "rows": 1}
LOAD = {"writers": 1, "rate": 150, "rows": 1000}


def simulated(**case):
    """The median delay in milliseconds, and rows a second."""
    return json.loads(output(os.path.join(installed(SIMPY), "python"),
                             os.path.join(os.path.dirname(__file__), "queues.py"), json.dumps(case)))


def run(*_):
    """Each node has a machine of its own; the one that writes alone does not lead."""
    for nodes, round_trip in itertools.product((3, 5, 9, 25), (0.5, 50, 200)):
        cluster = {"nodes": nodes, "round_trip": round_trip, "far": list(range(1, nodes + 1)), "leader": 2,
                   "shared": False}
        delay, arrive = simulated(**cluster, writers=nodes, rate=10_000, rows=1)
        report(f"{nodes} nodes, {round_trip} ms apart",
               f"a rare commit {simulated(**cluster, **RARE)[0]:.0f} ms; of 10,000 a second {arrive:,.0f} arrive,"
               f" after {delay:.0f} ms; a load {simulated(**cluster, **LOAD)[1]:,.0f} rows/s")
