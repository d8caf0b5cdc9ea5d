"""Single inserts on all nodes while Marmot does not replicate. No row may be lost or renumbered."""
import time
from functools import partial
from typing import Callable

from ..node import Node, wait
from .shop import ROWS, SCHEMA, Clerk, Shop
from .trial import Outcome, Trial

ORDERS = 10_000  # on each node
EARLY_ORDERS = 200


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
    *early, last = trial.nodes
    for node in early:
        node.start()
    for node in early:
        wait(partial(_waits, node), f"{node.name} to wait for {last.name}")
    with Shop(trial.nodes) as shop:
        shop.repeat(Clerk.order, EARLY_ORDERS, len(early))
        with shop.writing(Clerk.order, len(early)):
            last.start()
            trial.await_ready()
        shop.repeat(Clerk.order, EARLY_ORDERS)
        return trial.compare(shop.acknowledged(), ROWS)


def _waits(node: Node) -> bool:
    if failure := node.failure():
        raise RuntimeError(failure)
    try:
        return any("waiting for the first comparison" in reason for reason in node.status().get("reasons", ()))
    except OSError:
        return False
