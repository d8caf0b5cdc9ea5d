"""Loopback ports that stay free until a program binds them, and while it is down.

They lie below the ephemeral range, from which the system gives ports to any connection. A process reserves a hundred
at a time by holding the first of them, as FreePorts.java does.
"""
import errno
import itertools
import random
import socket
import threading
from collections.abc import Iterator

BATCH = 100
BATCHES = range(11000, 21000, BATCH)


def _binds(probe: socket.socket, port: int) -> bool:
    try:
        probe.bind(("127.0.0.1", port))
    except OSError as error:
        if error.errno != errno.EADDRINUSE:
            raise
        return False
    return True


def _ports() -> Iterator[int]:
    reserved = []  # open until the process ends
    for first in random.SystemRandom().sample(BATCHES, len(BATCHES)):
        reserved.append(socket.socket())
        if not _binds(reserved[-1], first):
            reserved.pop().close()
            continue
        for port in range(first + 1, first + BATCH):
            with socket.socket() as probe:
                free = _binds(probe, port)
            if free:
                yield port
    raise RuntimeError(f"the ports from {BATCHES.start} to {BATCHES.stop - 1} are in use")


_UNUSED, _LOCK = _ports(), threading.Lock()


def free_ports(count: int) -> list[int]:
    """Each is given out once."""
    with _LOCK:
        return list(itertools.islice(_UNUSED, count))
