"""Single inserts on all nodes while Marmot does not replicate. No row may be lost or renumbered."""
import time
from functools import partial
from typing import Callable

from ..node import Node, wait
from .shop import ROWS, SCHEMA, Clerk, Shop
from .trial import Outcome, Trial

ORDERS = 10_000  # on each node
EARLY_ORDERS = 200
AFTER_CREATE = 3  # seconds; rows that are inserted at once count as seeds


def stopped(trial: Trial) -> Outcome:
    """Marmot is stopped on every node."""
    return _outage(trial, Node.stop)


def killed(trial: Trial) -> Outcome:
    """Marmot is killed on every node."""
    return _outage(trial, Node.kill)


def _outage(trial: Trial, end: Callable[[Node], object]) -> Outcome:
    trial.create(SCHEMA)
    trial.start()
    with Shop(trial.nodes) as shop:
        with shop.writing(Clerk.order):
            time.sleep(1)
            trial.on_all(end)
        shop.repeat(Clerk.order, ORDERS)
        with shop.writing(Clerk.order):
            trial.start()
            time.sleep(1)
        return trial.compare(shop.acknowledged(), ROWS)


def bootstrap(trial: Trial) -> Outcome:
    """Two nodes of a new cluster wait for the third, whose application starts after its node."""
    trial.create(SCHEMA)
    _start_all_but_last(trial)
    return _write_around_last_start(trial)


def blank(trial: Trial) -> Outcome:
    """The same on files without tables: each application creates them while its node waits."""
    trial.create("")
    _start_all_but_last(trial)
    for node in trial.nodes[:-1]:
        node.create(SCHEMA.replace("CREATE TABLE", "CREATE TABLE IF NOT EXISTS"))
    time.sleep(AFTER_CREATE)
    return _write_around_last_start(trial)


def _start_all_but_last(trial: Trial) -> None:
    *early, last = trial.nodes
    for node in early:
        node.start()
    for node in early:
        wait(partial(_waits, node), f"{node.name} to wait for {last.name}")


def _write_around_last_start(trial: Trial) -> Outcome:
    *early, last = trial.nodes
    with Shop(trial.nodes) as shop:
        shop.repeat(Clerk.order, EARLY_ORDERS, len(early))
        with shop.writing(Clerk.order, len(early)):
            last.start()
            trial.await_ready()
        trial.settle()  # the last node has the tables now
        shop.repeat(Clerk.order, EARLY_ORDERS)
        return trial.compare(shop.acknowledged(), ROWS)


def _waits(node: Node) -> bool:
    if failure := node.failure():
        raise RuntimeError(failure)
    try:
        return any("waiting for the first comparison" in reason for reason in node.status().get("reasons", ()))
    except OSError:
        return False
