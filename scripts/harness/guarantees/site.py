"""The servers of a run, with what its faults need: a network, small disks, clocks."""
import contextlib
import os
import pathlib
import shutil

from .. import cluster, network, power
from ..compiling import compiled
from ..switch import Switch
from ..tools import output
from .load import furnish


@contextlib.contextmanager
def own_disk(folder):
    """A file system that can be filled; what is on it in the end stays in the folder."""
    os.makedirs(folder, exist_ok=True)
    output("mount", "-t", "tmpfs", "-o", "size=2g,mode=700", "tmpfs", folder)
    try:
        yield
        shutil.copytree(folder, folder + "-kept")
    finally:
        output("umount", "--lazy", folder)
    os.rename(folder + "-kept", folder)


class Site(contextlib.ExitStack):
    """A context with `nodes`, and `guest`: one more server, whose node joins and leaves."""

    def __init__(self):
        super().__init__()
        self.switch, self.nodes, self.guest = None, [], None

    def build(self, home, chosen, *options):
        """For the chosen groups of faults."""
        count = chosen.nodes + 1
        if "network" in chosen.faults:
            network.isolate()
            self.switch = self.enter_context(Switch(count))
            servers = [self.enter_context(network.CabledNode(number, f"{home}/n{number}", self.switch))
                       for number in range(1, count + 1)]
        else:
            servers = cluster.new_nodes(home, count)
        *self.nodes, self.guest = servers
        self.callback(self.guest.kill)
        cluster.introduce(self.nodes, *options)
        secret = os.urandom(24).hex()
        for node in servers:
            node.log = f"{node.home}.log"  # not on a disk that is filled or lost
            node.variables["MARMOT_CLUSTER_SECRET"] = secret
            if not chosen.mixed:  # Applications go on inserting while their nodes are dead.
                node.variables["MARMOT_KEY_RESERVE"] = "2048"
        for node in self.nodes if "full" in chosen.faults else ():
            self.enter_context(own_disk(node.home))
            self.enter_context(own_disk(node.raft))
        if "clocks" in chosen.faults:
            library = compiled("clock.c", f"{home}/clock.so", "-shared", "-fPIC", "-ldl")
            for node in self.nodes:
                pathlib.Path(f"{node.home}.clock").write_bytes(bytes(8))
                node.variables.update(LD_PRELOAD=library, CLOCK_OFFSET=f"{node.home}.clock")
        if chosen.writers == "all" and not chosen.mixed:
            furnish(self.nodes, power.library(home) if "power" in chosen.faults else None, chosen.lying_disk)
