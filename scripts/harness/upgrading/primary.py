"""Chooses the primary of a cluster."""
from ..node import Node, wait


def serves(node: Node) -> bool:
    """Whether it is the primary, and takes writes."""
    return bool(node.alive and node.status()["primary"]["serving"])


def make_primary(nodes: list[Node], chosen: Node) -> None:
    """Waits for an election among the running nodes, and then hands the role to the chosen one."""
    wait(lambda: any(map(serves, nodes)), "a primary")
    if not serves(chosen):
        next(filter(serves, nodes)).ask(f"/api/v1/primary/move?to={chosen.number}", 60, "POST")
    wait(lambda: serves(chosen), f"{chosen.name} to be the primary")
