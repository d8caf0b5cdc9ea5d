"""Delay and throughput where the nodes are far from each other, against what the simulation predicts."""
import contextlib
import itertools
import statistics

from ..cluster import Cluster, introduce
from ..guarantees.operations import post
from ..network import CabledNode, isolate
from ..switch import Link, Switch
from ..tools import installed
from . import report, scale, speed


def measure(nodes, switch, rows, round_trip, far, leader):
    """far: the nodes that are so many milliseconds from all others, there and back."""
    def way(one, other):
        return round_trip / 2 if one != other and {one, other} & set(far) else 0

    numbers = [node.number for node in nodes]
    switch.shape({pair: Link(way(*pair) / 1000) for pair in itertools.permutations(numbers, 2)})
    post(nodes[0], f"move?shards=order&to={leader}")
    delays = speed.delays(nodes, 30, 0.12)
    _, took = speed.load(nodes, rows)
    case = {"nodes": len(nodes), "round_trip": round_trip, "far": list(far), "leader": leader, "shared": True}
    away = f"node {far[0]}" if len(far) == 1 else "all"
    report(f"{len(nodes)} nodes, {away} {round_trip} ms away, node {leader} leads",
           f"median {statistics.median(delays):.0f} ms, longest {max(delays):.0f}"
           f" (simulated {scale.simulated(**case, **scale.RARE)[0]:.0f}); {rows / took:,.0f} rows/s"
           f" (simulated {scale.simulated(**case, **scale.LOAD)[1]:,.0f})")


def run(home, options):
    """Node 1 writes."""
    installed(scale.SIMPY)  # while there is a network
    isolate()
    for count in (3, 5, 7):
        everybody = range(1, count + 1)
        with contextlib.ExitStack() as stack:
            switch = stack.enter_context(Switch(count))
            nodes = [stack.enter_context(CabledNode(n, f"{home}/{count}/n{n}", switch)) for n in everybody]
            introduce(nodes, "--insecure")
            for node in nodes:
                node.create(speed.SCHEMA)
            Cluster(nodes).start()
            speed.load(nodes, options.rows)  # warms the JVMs up
            cases = [(0, everybody, 1), (50, everybody, 1)]
            for case in cases + ([(50, everybody, 3), (50, [3], 1), (50, [3], 3), (50, [1], 1), (50, [1], 3),
                                  (200, everybody, 1), (200, everybody, 3)] if count == 3 else []):
                measure(nodes, switch, options.rows, *case)
