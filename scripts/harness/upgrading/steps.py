"""What the upgrades of all formats do and observe."""
import os
import time

from ..command import expect
from ..node import LAUNCHER, Node, wait

SCHEMA = "CREATE TABLE item(id INTEGER PRIMARY KEY, v TEXT); INSERT INTO item VALUES(1, ''), (2, ''), (3, '');"
ADVICE = "stop all nodes of that version, and start them with the new one"


def _formats(node: Node) -> str:
    status = node.status()
    return f"{status['clusterFormat']} of {[member['supportedFormat'] for member in status['members']]}"


def expect_formats(node: Node, wanted: str) -> None:
    """Waits until a node reports this format of the cluster, and these of its members."""
    try:
        wait(lambda: _formats(node) == wanted, "the formats", 30)
    finally:
        expect(f"{node.name} reports format", _formats(node), wanted)


def expect_newest_format(nodes: list[Node]) -> None:
    """Waits until the upgraded nodes use their newest format."""
    newest = nodes[0].status()["members"][0]["supportedFormat"]
    for node in nodes:
        expect_formats(node, f"{newest} of {[newest] * len(nodes)}")


def kill_first_start(node: Node, file: str) -> None:
    """Starts this version, and kills it soon after it replaces a file that it writes when it opens the database."""
    node.launcher = LAUNCHER
    with open(os.path.join(node.raft, f"node-{node.number}", file), "rb") as former:
        node.start()
        wait(lambda: os.fstat(former.fileno()).st_nlink == 0 or node.failure(), "the start", pause=0.001)
    time.sleep(0.1 * (node.number - 1))
    if not node.kill():
        raise RuntimeError(node.failure())


def expect_advice(node: Node, other: Node) -> None:
    """Waits until a node's status says what to do about a member of the other version."""
    def reason() -> str:
        try:
            return str(node.status()["members"][other.number - 1].get("reason", ""))
        except (OSError, LookupError):  # it is starting
            return ""
    try:
        wait(lambda: ADVICE in reason() or node.failure(), "the advice", 60)
    finally:
        expect(f"{node.name} says of {other.name}", reason(), ADVICE)
