"""What replicating the schema costs while it does not change: two clusters side by side, in turns."""
import os
import statistics

from ..cluster import Cluster, new_nodes
from . import report, speed

MOST = 1.02  # of the time that it takes without
ROWS = 20_000  # of a turn
COMMITS = 100  # of a turn


def _delay(nodes):
    return statistics.median(speed.delays(nodes, COMMITS, 0.005))


def _load(nodes):
    return 1000 * speed.load(nodes, ROWS)[1]


def compare(what, measure, first, second, turns):
    """The speed of a machine changes, so each figure counts against that of the other cluster in the same turn."""
    for nodes in (first, second) * 5:  # Java compiles what is used often
        measure(nodes)
    pairs = []
    for turn in range(turns):
        pairs.append((measure(first), measure(second)) if turn % 2 else (measure(second), measure(first))[::-1])
    ratios = [a / b for a, b in pairs]
    ratio = statistics.geometric_mean(ratios)
    error = 2 * statistics.stdev(ratios) / turns ** 0.5
    one, other = map(statistics.median, zip(*pairs))
    report(f"{what}, {turns} turns", f"{one:.2f} ms against {other:.2f} ms; ratio {ratio:.3f} +- {error:.3f}",
           f"<= {MOST}", ratio <= MOST)


def run(home, options):
    """The cluster whose turn it is not has nothing to do."""
    on, off = (new_nodes(os.path.join(home, mode), 3, f"--replicate-schema={mode}") for mode in ("on", "off"))
    for node in on + off:
        node.create(speed.SCHEMA)
    with Cluster(on + off) as both:
        both.start()
        compare("median delay with schema changes on, against off", _delay, on, off, options.turns)
        compare(f"a load of {ROWS} rows, the same", _load, on, off, options.turns)
