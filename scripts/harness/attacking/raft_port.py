"""Attacks on the port at which nodes reach each other."""
import os
import random

from ..command import expect
from ..node import wait
from . import CLOSED, connect, until_closed, wire

AS_NODE_2 = {1: {1: "n2", 2: "n1"}, 2: 1000}  # how a message of Raft begins, with a high term
DEEDS = {"appends": ("raft-append", AS_NODE_2), "votes": ("raft-vote", AS_NODE_2),
         "changes members": ("configure", {5: 3}), "asks for rows": ("snapshot", {}), "proposes": ("propose", {})}


class RaftPort:
    """That of node 1, in a cluster from which node 4 was removed."""

    def __init__(self, target):
        self.target, self.node = target, target.nodes[0]
        self.cluster = self.node.status()["cluster"].rpartition("(")[2].rstrip(")")

    def call(self, certificate, number, deed, **other):
        """As the node with this number; `other` may name another cluster, secret, or node that is called."""
        node = other.get("node", self.node)
        connection = connect(node.port)
        if certificate != "plain":
            connection = self.target.secure(connection, certificate)
        hello = {1: other.get("cluster", self.cluster), 2: f"n{node.number}", 3: number}
        return wire.call(connection, {field: value for field, value in hello.items() if value},
                         other.get("secret", self.target.secret), *deed)

    def strangers(self):
        """Each lacks just one thing: the same call with everything is answered."""
        expect("a member says hello", self.call("certs/node-2", 2, ("hello", {})), self.cluster)
        for name, deed in DEEDS.items():
            expect(f"plain text {name}", self.call("plain", 2, deed), "speaks plain text")
            expect(f"TLS without a certificate {name}", self.call(None, 2, deed), "ALERT")
            expect(f"a certificate of another authority {name}", self.call("foreign/node-2", 2, deed), "ALERT")
            expect(f"a user's certificate {name}", self.call("certs/client-ada", 2, deed), "names no node")
            expect(f"node 3's certificate {name} as node 2", self.call("certs/node-3", 2, deed), "not node-2")
            expect(f"a wrong secret {name}", self.call("certs/node-2", 2, deed, secret="x"), "another cluster secret")
            expect(f"a node of another cluster {name}", self.call("certs/node-2", 2, deed, cluster="other"),
                   "the caller belongs to other")
            expect(f"the removed node {name}", self.call("certs/node-4", 4, deed),
                   "name of another node" if name == "votes" else "node 4 was removed")
        expect("the removed node asks for rows as a newcomer",
               self.call("certs/node-4", 4, DEEDS["asks for rows"], cluster=""), "node 4 was removed")
        expect("the removed node hides its number", self.call("certs/node-4", 0, DEEDS["asks for rows"]),
               "does not say which node")
        expect("node 3 appends in the name of node 2", self.call("certs/node-3", 3, DEEDS["appends"]),
               "name of another node")

    def garbage(self):
        """Bytes that are no greeting, and lengths that nobody should believe."""
        for what, data in {"garbage": random.Random(1).randbytes(5000), "broken TLS": b"\x16\3\1\0\4\xff\0\0\0",
                           "a greeting of 16 MB": wire.GREETING + wire.varint(16_000_000)}.items():
            expect(what, until_closed(connect(self.node.port), data), CLOSED)

    def hostile_member(self):
        """Who has all that node 3 has gets entries into the order log; they harm no process and no other file."""
        stolen = os.path.join(self.target.home, "stolen")
        self.order({1: {1: {1: 8, 2: 1, 3: 1}}})
        self.counted("a record of a node that is no member", 1)
        self.order({2: {1: 9, 2: 1}})
        for number, size in ((1, 250 << 20), (2, 8 << 30)):
            self.order({1: {1: {1: 9, 2: 1, 3: number}, 8: wire.bomb(size)}})
            self.counted(f"a compression bomb of {size >> 20} MiB", 1 + number)
        self.order({1: {1: {1: 9, 2: 1, 3: 3}, 12: {3: {4: {1: 1, 2: "v", 4: f"VACUUM INTO '{stolen}'"}}}}})
        self.counted("a schema change that writes a file", 4)
        expect("that file", "there" if os.path.exists(stolen) else "missing", "missing")
        expect("a billion shards", self.call("certs/node-3", 3, ("prepare", {1: 10 ** 9})), "no cluster has")

    def order(self, item):
        """Proposes to whoever leads the order log."""
        def committed(node):
            answer = self.call("certs/node-3", 3, ("propose", {2: {1: 1, 2: item}}), node=node)
            return answer.startswith("answered: \x08\x01\x12") and answer[14] == "\n"
        wait(lambda: any(committed(node) for node in self.target.nodes[:3]), "a leader", 30)

    def counted(self, what, count):
        """Returns when every node has passed over so many entries."""
        wait(lambda: all(node.status()["refusedEntries"] == count for node in self.target.nodes[:3]), what, 30)
        print(f"  {what}: passed over and counted on every node")
