"""Nodes on machines of their own: network namespaces with a cable each to one bridge. Linux, as root, with iproute2."""
import contextlib
import ctypes
import os
import subprocess

from .node import Node

CLONE_NEWNET = 0x40000000
NETWORK = "10.77.9"
BRIDGE = f"{NETWORK}.254"  # where the nodes reach this process
RAFT, PANE = 8610, 6010
LIBC = ctypes.CDLL(None, use_errno=True)


def ip(*words):
    """Runs iproute2."""
    if subprocess.run(["ip", *words], check=False).returncode:
        raise RuntimeError(f"cannot run `ip {' '.join(words)}`: this makes its own network; run it as root,"
                           " with iproute2")


def isolate():
    """From now on this process has a network of its own, with the bridge."""
    if LIBC.unshare(CLONE_NEWNET):
        raise OSError(ctypes.get_errno(), "a network of its own is refused; run it as root")
    ip("link", "set", "lo", "up")
    ip("link", "add", "bridge0", "address", "02:00:00:00:00:fe", "type", "bridge")
    ip("address", "add", f"{BRIDGE}/24", "dev", "bridge0")
    ip("link", "set", "bridge0", "up")


class CabledNode(Node):
    """A node in a network namespace of its own; a context at whose end that is gone."""

    def __init__(self, number, home, switch=None):
        """switch: in place of the bridge."""
        super().__init__(number, home, f"{NETWORK}.{number}:{RAFT}", PANE)
        self.space, self.plug = f"marmot-{os.getpid()}-{number}", f"plug{number}"
        self.switch = switch

    def __enter__(self):
        ip("netns", "add", self.space)
        if self.switch:
            ip("link", "set", self.plug, "netns", self.space, "name", "eth0", "mtu", "9000")
        else:
            ip("link", "add", self.plug, "type", "veth", "peer", "name", "eth0", "netns", self.space)
            ip("link", "set", self.plug, "master", "bridge0", "up")
        ip("-n", self.space, "link", "set", "lo", "up")
        self.move(self.number)
        return self

    def __exit__(self, *_):
        self.kill()
        if not self.switch:
            ip("link", "delete", self.plug)
        ip("netns", "delete", self.space)

    @property
    def host(self):
        """Its IP address."""
        return self.address.partition(":")[0]

    def move(self, place):
        """Its machine gets the address that ends with this number, and the Ethernet address that goes with it."""
        self.address = f"{NETWORK}.{place}:{RAFT}"
        ip("-n", self.space, "address", "flush", "dev", "eth0")
        ip("-n", self.space, "link", "set", "eth0", "address", f"02:00:00:00:00:{place:02x}", "up")
        ip("-n", self.space, "address", "add", f"{self.host}/24", "dev", "eth0")

    def inside(self, *command):
        """The command, in the network of the node."""
        return ["nsenter", f"--net=/run/netns/{self.space}", *command]

    def command(self):
        return self.inside(*super().command())

    @contextlib.contextmanager
    def nearby(self):
        with open("/proc/thread-self/ns/net", "rb") as own, open(f"/run/netns/{self.space}", "rb") as its:
            if LIBC.setns(its.fileno(), CLONE_NEWNET):
                raise OSError(ctypes.get_errno(), f"the network of {self.name} cannot be entered")
            try:
                yield
            finally:
                LIBC.setns(own.fileno(), CLONE_NEWNET)
