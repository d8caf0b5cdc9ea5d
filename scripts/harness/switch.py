"""An Ethernet switch that delays, loses and doubles frames, for each direction between two nodes.

It does what tc's netem does, which many kernels of containers lack. Linux, as root.
"""
import collections
import contextlib
import fcntl
import heapq
import multiprocessing
import os
import random
import select
import struct
import time

TUNSETIFF, TAP_WITHOUT_HEADER = 0x400454CA, 0x1002

# Seconds, seconds more by chance, and the parts of the frames that are lost and doubled.
Link = collections.namedtuple("Link", "delay jitter loss double", defaults=(0, 0, 0, 0))
CUT = Link(loss=1)


def _forward(taps, orders):
    links, late, spoiled = {}, [], 0
    while True:
        ready, _, _ = select.select([orders, *taps.values()], [], [],
                                    max(0, late[0][0] - time.monotonic()) if late else None)
        if orders in ready:
            links = orders.recv()
            orders.send(spoiled)
            spoiled = 0
        for source in [place for place, tap in taps.items() if tap in ready]:
            try:
                frame = os.read(taps[source], 1 << 16)
            except OSError:  # its machine is gone
                del taps[source]
                continue
            for target in taps.keys() - {source} if frame[0] & 1 else taps.keys() & {frame[5]}:
                link = links.get((source, target), Link())
                copies = 0 if random.random() < link.loss else 1 + (random.random() < link.double)
                spoiled += copies != 1 or link.delay > 0
                for _ in range(copies):
                    heapq.heappush(late, (time.monotonic() + link.delay + random.random() * link.jitter, target, frame))
        while late and late[0][0] <= time.monotonic():
            _, target, frame = heapq.heappop(late)
            with contextlib.suppress(OSError, KeyError):  # nobody is plugged in there
                os.write(taps[target], frame)


class Switch:
    """A context with the devices plug1, plug2 and so on; an Ethernet address ends with the number of its plug."""

    def __init__(self, plugs):
        self.taps = {place: os.open("/dev/net/tun", os.O_RDWR) for place in range(1, plugs + 1)}
        for place, tap in self.taps.items():
            fcntl.ioctl(tap, TUNSETIFF, struct.pack("16sH22x", f"plug{place}".encode(), TAP_WITHOUT_HEADER))
        self.orders, its = multiprocessing.Pipe()
        self.process = multiprocessing.Process(target=_forward, args=(self.taps, its), daemon=True)

    def __enter__(self):
        self.process.start()
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.join()
        for tap in self.taps.values():
            os.close(tap)

    def shape(self, links):
        """links: by (from, to); all others are perfect. Returns how many frames the former ones have spoiled."""
        self.orders.send(links)
        return self.orders.recv()
