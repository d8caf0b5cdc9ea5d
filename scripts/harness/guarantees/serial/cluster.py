"""Servers with a proxy and three applications each, and perhaps a witness."""
import json
import os
import sys
from dataclasses import asdict
from typing import Optional

from ...cluster import Cluster
from ...network import CabledNode
from ...node import SCRIPTS, Node, wait
from ...ports import free_ports
from ...program import Program, failures
from ..load import create
from . import application, workload


class ServerProcess(Program):
    """One of the programs of `application`, on the machine of a node."""

    good_ends = (0,)

    def __init__(self, node: Node, task: application.Task) -> None:
        super().__init__(f"{task.kind} {task.node}", task.journal.replace(".jsonl", ".log"))
        self.node, self.task = node, task

    def start(self) -> None:
        """Returns at once."""
        command = [sys.executable, "-m", application.__name__, json.dumps(asdict(self.task))]
        self.run(self.node.inside(*command) if isinstance(self.node, CabledNode) else command,
                 dict(os.environ, PYTHONPATH=SCRIPTS))


class PrimaryCluster(Cluster):
    """The last node is the witness, if there is one. Confined to the main thread."""

    def __init__(self, home: str, nodes: list[Node], witness: bool) -> None:
        super().__init__(nodes)
        self.home, self.origins = home, [node.number for node in nodes]
        self.servers = nodes[:-1] if witness else nodes
        self.applications: list[ServerProcess] = []
        if witness:
            nodes[-1].options.append("--witness")
        for node in self.servers:
            node.create(workload.SCHEMA)
            proxy, web = free_ports(2)
            node.options += [f"--proxy=127.0.0.1:{proxy}", f"--proxy-to=127.0.0.1:{web}", "--proxy-hold=4s"]
            self.applications += [ServerProcess(node, application.Task(
                kind, node.number, node.db, [node.pane, proxy, web], f"{home}/{kind}-{node.number}.jsonl",
                f"{home}/stop-{kind}")) for kind in ("writer", "web", "reader")]

    def primary(self) -> Optional[Node]:
        """The node that serves as the primary now."""
        for node in (node for node in self.servers if node.alive):
            try:
                node.ask("/primary", 1)
                return node
            except OSError:
                continue  # a standby answers 503
        return None

    def central(self) -> int:
        """The number of the primary; 0 if there is none."""
        primary = self.primary()
        return primary.number if primary else 0

    def await_replicating(self) -> None:
        """Returns when all nodes are ready, and one serves."""
        self.await_ready(limit=120)
        wait(lambda: self.primary() or failures(self.nodes), "a primary", 60)

    def finish(self, *kinds: str) -> None:
        """Tells these applications to end, and waits for that."""
        for kind in kinds:
            create(f"{self.home}/stop-{kind}")
        for process in (process for process in self.applications if process.task.kind in kinds):
            process.process.wait(timeout=180)

    def programs(self) -> list[Program]:
        return [*self.nodes, *self.applications]
