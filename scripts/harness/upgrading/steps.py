"""What the upgrades of all formats do and observe."""
import os
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Callable

from ..cluster import Cluster
from ..command import expect
from ..node import LAUNCHER, Node, wait
from ..ports import free_ports

SCHEMA = "CREATE TABLE item(id INTEGER PRIMARY KEY, v TEXT); INSERT INTO item VALUES(1, ''), (2, ''), (3, '');"
ADVICE = "stop all nodes of the older version, and start them with the newer one"


def kill_first_start(node: Node) -> None:
    """Starts this version, and kills it soon after the first step of its upgrade."""
    node.launcher = LAUNCHER
    with open(os.path.join(node.raft, f"node-{node.number}", "identity"), "rb") as former:
        node.start()
        wait(lambda: os.fstat(former.fileno()).st_nlink == 0 or node.failure(), "the start", pause=0.001)
    time.sleep(0.1 * (node.number - 1))
    if not node.kill():
        raise RuntimeError(node.failure())


def upgrade_all(cluster: Cluster, what: str, resumed: Callable[[], object]) -> None:
    """Stops all nodes, starts this version, and prints the time from the first signal until `resumed` returns."""
    begin = time.monotonic()
    with ThreadPoolExecutor(len(cluster.nodes)) as threads:
        for stop in [threads.submit(node.stop) for node in cluster.nodes]:
            stop.result()
    stopped = time.monotonic()
    for node in cluster.nodes:
        node.launcher = LAUNCHER
        node.start()
    resumed()
    print(f"  {what} paused for {time.monotonic() - begin:.1f} s, of which the stop took {stopped - begin:.1f} s",
          flush=True)
    cluster.await_ready()


def expect_advice(node: Node, other: Node) -> None:
    """Waits until a node's status says what to do about a member of the other version, and its log if it is new."""
    def reason() -> str:
        try:
            return str(node.status()["members"][other.number - 1].get("reason", ""))
        except (OSError, LookupError):  # it is starting
            return ""
    try:
        wait(lambda: ADVICE in reason() or node.failure(), "the advice", 60)
    finally:
        expect(f"{node.name} says of {other.name}", reason(), ADVICE)
    if node.launcher == LAUNCHER:
        wait(lambda: ADVICE in node.said(), f"the advice in the log of {node.name}", 60)


def expect_refused(node: Node, what: str, wanted: str) -> None:
    """Starts a node, which must exit with these words."""
    node.start()
    try:
        wait(lambda: not node.alive, f"{what} to be refused", 120)
    finally:
        node.kill()
    expect(what, node.said()[-600:], wanted)


def expect_no_way_back(node: Node, old: str, wanted: str, state: Callable[[], object]) -> None:
    """The old release must refuse a stopped node that this one has converted, and leave its state alone."""
    before, node.launcher = state(), old
    expect_refused(node, f"the old version on {node.name}", wanted)
    expect("it changed nothing", str(state() == before), "True")
    node.launcher = LAUNCHER


def newcomer(home: str, number: int, launcher: str, member: Node) -> Node:
    """A node that joins through a member."""
    raft, pane = free_ports(2)
    node = Node(number, os.path.join(home, f"n{number}"), f"127.0.0.1:{raft}", pane)
    node.launcher, node.options = launcher, [f"--join={member.address}"]
    return node
