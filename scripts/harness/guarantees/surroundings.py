"""Faults around the nodes: of the network, of clocks, of room on disks. Each returns whether it really happened."""
import functools
import itertools
import os
import struct
import time

from ..node import wait
from ..switch import CUT, Link
from ..tools import output
from .load import create


def of_network(faults, switch):
    """By name. The node that suffers is the central one, unless chance wants another."""
    def spoil(link, chosen):
        faults.cluster.await_ready()
        one, other = (node.number for node in faults.some(2))
        leader = faults.cluster.central()
        one = leader if leader not in (0, other) else one
        pairs = [pair for pair in itertools.permutations(faults.cluster.origins, 2) if chosen(pair, one, other)]
        faults.note(f"{link} from, to: {pairs}")
        switch.shape(dict.fromkeys(pairs, link))
        time.sleep(faults.random.uniform(3, 14))
        return switch.shape({}) > 0

    return {kind: functools.partial(spoil, *how) for kind, how in {
        "one node is cut off": (CUT, lambda pair, one, _: one in pair),
        "one node hears nothing": (CUT, lambda pair, one, _: pair[1] == one),
        "one node is not heard": (CUT, lambda pair, one, _: pair[0] == one),
        "two nodes do not reach each other": (CUT, lambda pair, *two: set(pair) == set(two)),
        "all nodes are cut off": (CUT, lambda *_: True),
        "frames are late and overtake each other": (Link(0.05, 0.1), lambda *_: True),
        "frames are lost and doubled": (Link(loss=0.1, double=0.1), lambda *_: True)}.items()}


def of_clocks(faults):
    """A clock stays wrong until it jumps again."""
    def jump(sign):
        node, other = faults.some(2)

        def ahead():
            return next(member["clockAheadMillis"] for member in other.status()["members"]
                        if member["node"] == node.number) / 1000

        faults.cluster.await_replicating()
        seconds, before = sign * faults.random.choice([60, 3600, 2 * 86400]), ahead()
        with open(node.variables["CLOCK_OFFSET"], "r+b") as clock:
            (offset,) = struct.unpack("q", clock.read())
            os.pwrite(clock.fileno(), struct.pack("q", offset + seconds), 0)
        faults.note(f"the clock of {node.name} jumps by {seconds} s")
        wait(lambda: abs(ahead() - before) > 20, "another node to notice the clock")
        return True

    return {"a clock jumps ahead": lambda: jump(1), "a clock jumps back": lambda: jump(-1)}


def of_full_disks(faults, excused):
    """excused: gives a context in which a node may log errors."""
    def fill(*disks):
        (node,) = faults.some(1)
        faults.cluster.await_ready()  # a start needs room
        faults.note(f"{node.name} has no room")
        folders = [getattr(node, disk) for disk in disks]
        create(node.db + "-is-full")
        with excused(node):
            node.create("PRAGMA wal_checkpoint(TRUNCATE)")  # else the write-ahead log has room of its own
            for folder in folders:
                used = os.statvfs(folder)
                output("mount", "-o", f"remount,nr_blocks={used.f_blocks - used.f_bfree + 8192}", folder)
            end, noticed = time.monotonic() + faults.random.uniform(4, 8), False
            while time.monotonic() < end:
                for folder in folders:
                    output("sh", "-c", '! cat /dev/zero >> "$0/filler"', folder)
                noticed |= not node.ready()
                time.sleep(0.2)
            for folder in folders:
                os.unlink(f"{folder}/filler")
                output("mount", "-o", "remount,size=2g", folder)
            faults.over = time.monotonic()
            faults.cluster.await_ready()
        os.unlink(node.db + "-is-full")
        return noticed

    return {"no room for file and WAL": lambda: fill("home"), "no room for the raft directory": lambda: fill("raft"),
            "no room for either": lambda: fill("home", "raft")}
