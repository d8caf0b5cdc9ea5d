"""A simulation with time: what a commit waits for on its way, in a cluster without faults. It has the steps and limits
of the protocol, not its code. Runs in a Python that has SimPy; its argument is a Case as JSON. Times are milliseconds.
"""
import collections
import json
import random
import statistics
import sys

import simpy  # pylint: disable=import-error

# far: the nodes that are a round trip from all others; rate: commits a second of all writers, each of so many rows;
# shared: all nodes are on one machine. A machine has two cores.
Case = collections.namedtuple("Case", "nodes round_trip far leader writers rate rows shared")

# Processor time, from profiles of three nodes: for a change set or transaction, and for each row of it.
CAPTURE, APPLY, OWN_APPLY = (1.3, 0.007), (0.7, 0.010), (0.2, 0.005)
APPEND, MESSAGE = 0.4, 0.15  # of an entry on each node; to send one, and again to take it
WRITE = 0.007  # of the application, for a row
NOTICE, SYNC, ROW_ON_WIRE = 0.5, 0.2, 0.0008  # waiting; 100 bytes at 1 Gbit/s

# The defaults of a node.
WINDOW, GATHERED, INLINE, MOST_CAPTURED, MOST_APPLIED, SHARDS, PAUSE = 4, 500, 40, 50_000, 7_500, 4, 5
END = 20_000


class Server:
    """What is waited for on one node."""

    def __init__(self, clock, number, cores):
        self.number, self.cores = number, cores
        self.cable, self.record = simpy.Resource(clock), simpy.Resource(clock)
        self.wake, self.ordered = simpy.Store(clock), simpy.Store(clock)
        self.commits, self.in_flight = [], 0


class Model:
    """One run. Its generators are processes of SimPy."""

    def __init__(self, case):
        self.case, self.clock, self.chance = case, simpy.Environment(), random.Random(1)
        shared = simpy.Resource(self.clock, 2)
        self.servers = [Server(self.clock, number, shared if case.shared else simpy.Resource(self.clock, 2))
                        for number in range(1, case.nodes + 1)]
        self.delays = []

    def work(self, server, time):
        """Threads take turns on the cores."""
        while time > 0:
            with server.cores.request() as core:
                yield core
                yield self.clock.timeout(min(time, 3))
            time -= 3

    def send(self, source, target, rows=0):
        """One message."""
        if source is not target:
            yield from self.work(source, MESSAGE)
            with source.cable.request() as cable:
                yield cable
                yield self.clock.timeout(rows * ROW_ON_WIRE)
            far = source.number in self.case.far or target.number in self.case.far
            yield self.clock.timeout(far * self.case.round_trip / 2)
            yield from self.work(target, MESSAGE)

    def round(self, origin, leader, rows, then):
        """An entry of Raft; `then` is told each node that learns of its commit."""
        answers, committed = [], self.clock.event()

        def copy(server):
            yield from self.send(leader, server, rows)
            yield from self.work(server, APPEND)
            yield self.clock.timeout(SYNC)
            yield from self.send(server, leader)
            answers.append(server)
            if len(answers) == self.case.nodes // 2 + 1:
                committed.succeed()
            yield committed
            yield from self.send(leader, server)
            then(server)
            yield from self.send(server, leader)

        yield from self.send(origin, leader, rows)
        for server in self.servers:
            self.clock.process(copy(server))
        yield committed
        yield from self.send(leader, origin)

    def application(self, server):
        """Commits at random times."""
        due = 0
        while True:
            due += self.chance.uniform(500, 1500) * self.case.writers / self.case.rate
            yield self.clock.timeout(max(0, due - self.clock.now))
            if self.case.rows > 1:
                yield from self.work(server, WRITE * self.case.rows)
            server.commits.append(self.clock.now)
            server.wake.put(None)

    def origin(self, server):
        """Few rows wait until what is on its way has come back."""
        while True:
            yield server.wake.get()
            server.wake.items.clear()
            if len(server.commits) * self.case.rows >= (GATHERED if server.in_flight else 1) \
                    and server.in_flight < WINDOW:
                yield self.clock.timeout(NOTICE)
                commits = server.commits[:MOST_CAPTURED // self.case.rows]
                del server.commits[:len(commits)]
                yield from self.work(server, CAPTURE[0] + CAPTURE[1] * len(commits) * self.case.rows)
                yield self.clock.timeout(SYNC)
                server.in_flight += 1
                self.clock.process(self.travel(server, commits))

    def travel(self, origin, commits):
        """Through a shard if it is large, then through the order log."""
        rows = len(commits) * self.case.rows
        changes = {"origin": origin, "commits": commits, "rows": rows, "lacking": self.case.nodes - 1}
        if rows > INLINE:
            yield from self.round(origin, self.chance.choice(self.servers[-SHARDS:]), rows, lambda _: None)
        with origin.record.request() as turn:
            yield turn
            yield from self.round(origin, self.servers[self.case.leader - 1], rows * (rows <= INLINE),
                                  lambda server: server.ordered.put(changes))

    def applier(self, server):
        """Takes what is there, and then leaves the lock to the application: as long again where that writes."""
        while True:
            batch = [(yield server.ordered.get())]
            while server.ordered.items and sum(changes["rows"] for changes in batch) < MOST_APPLIED:
                batch.append(server.ordered.items.pop(0))
            costs = [OWN_APPLY if changes["origin"] is server else APPLY for changes in batch]
            held = max(costs)[0] + sum(cost[1] * changes["rows"] for cost, changes in zip(costs, batch))
            yield from self.work(server, held)
            for changes in batch:
                self.applied(server, changes)
            if APPLY in costs:
                yield self.clock.timeout(max(PAUSE, held if server.number <= self.case.writers else held / 3))

    def applied(self, server, changes):
        """The second half of the run counts."""
        if changes["origin"] is server:
            server.in_flight -= 1
            server.wake.put(None)
            return
        changes["lacking"] -= 1
        if not changes["lacking"] and self.clock.now > END / 2:
            self.delays += [self.clock.now - commit for commit in changes["commits"]]

    def run(self):
        """The median delay until all have a commit, and the rows a second that arrive."""
        for server in self.servers:
            self.clock.process(self.applier(server))
        for server in self.servers[:self.case.writers]:
            self.clock.process(self.application(server))
            self.clock.process(self.origin(server))
        self.clock.run(END)
        return statistics.median(self.delays), len(self.delays) * self.case.rows / (END / 2000)


if __name__ == "__main__":
    print(json.dumps(Model(Case(**json.loads(sys.argv[1]))).run()))
