"""Several nodes that form one cluster."""
import os
import time
from concurrent.futures import ThreadPoolExecutor

from .node import Node, wait
from .ports import free_ports
from .program import ProgramEnded, failures, kill_together


def new_nodes(home, count, *options, kind=Node):
    """Nodes on loopback that have not started yet, each with a folder below `home`."""
    ports = free_ports(2 * count)
    nodes = [kind(i + 1, os.path.join(home, f"n{i + 1}"), f"127.0.0.1:{ports[i]}", ports[count + i])
             for i in range(count)]
    introduce(nodes, *options)
    return nodes


def three_nodes(home, schema):
    """Three new nodes, each with a file that has these tables."""
    nodes = new_nodes(home, 3)
    for node in nodes:
        node.create(schema)
    return nodes


def introduce(nodes, *options):
    """Tells each node the first members, and further options."""
    bootstrap = ",".join(f"{node.number}@{node.address}" for node in nodes)
    for node in nodes:
        node.options = [f"--bootstrap={bootstrap}", *options]


class Cluster:
    """A context at whose end no node runs any more. Confined to the main thread."""

    def __init__(self, nodes):
        self.nodes = nodes

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill_all()

    def start(self, limit=300):
        """Returns when all nodes are ready."""
        for node in self.nodes:
            node.start()
        self.await_ready(limit=limit)

    def await_ready(self, *nodes, limit=300):
        """Returns when these nodes are ready, or all if none is named; an error if one ended by itself."""
        nodes = nodes or self.nodes
        try:
            for node in nodes:
                wait(lambda n=node: n.ready() or failures(nodes), f"{node.name} to be ready", limit, 0.02)
        except TimeoutError as e:
            raise TimeoutError(f"{e}; " + "; ".join(node.explain() for node in nodes)) from e
        if ended := failures(nodes):
            raise ProgramEnded("; ".join(ended))

    def await_barriers(self, *nodes: Node, limit: float = 120) -> str:
        """Returns when these nodes, or all, have what was committed until now, and says when each step was over."""
        begin, steps = time.monotonic(), []
        for node in self.nodes:
            self.await_ready(node, limit=limit)
            steps.append(f"{node.name} ready at {time.monotonic() - begin:.1f} s")

        def barrier(node: Node) -> str:
            # One barrier for the whole time: under load, each new one would wait for newer writes.
            wait(lambda: node.barrier(int(limit)) or failures(self.nodes), f"a barrier on {node.name}", limit)
            return f"a barrier on {node.name} at {time.monotonic() - begin:.1f} s"

        # At once: a later barrier would also wait for what was written during the earlier ones.
        with ThreadPoolExecutor(len(self.nodes)) as pool:
            steps += pool.map(barrier, nodes or self.nodes)
        self.await_ready(limit=limit)
        return ", ".join(steps)

    def programs(self):
        """Everything that runs."""
        return self.nodes

    def kill_all(self):
        """Ends everything that still runs."""
        kill_together(self.programs())
