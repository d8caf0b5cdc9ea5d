"""What is done to the processes while they work, and how often it really happened."""
import functools
import time
from collections import Counter

from ..node import wait
from ..program import kill_together
from . import rows
from .load import create
from .recoveries import Recoveries

OFTEN = ["kill", "pause", "migration"] * 2


class Faults:
    """What is done to processes. Confined to the main thread."""

    def __init__(self, cluster, random, short, recovery_limit):
        self.cluster, self.random, self.short = cluster, random, short
        self.count = Counter()
        self.downs = []
        self.log = []
        self.recoveries = Recoveries(recovery_limit)
        self.over = None  # when the present fault ended, if it has waited for the nodes after that

    def of_processes(self):
        """By name. Each counts itself, if it really happened."""
        basic = {"kill": self.kill, "kill two at once": self.kill_two, "pause": self.pause,
                 "kill writer in or after a transaction": self.kill_writer, "writing without sidecar": self.down}
        # What this process writes is not seen by the library that loses power.
        loads = {} if self.cluster.nodes[0].disk else {"kills under a load": self.kill_under_load}
        return basic if self.short else basic | loads | {
            "pause one, kill another": self.pause_and_kill, "kill all at once": self.kill_all,
            "stop and start": self.stop, "kill writer anywhere": self.kill_writer_anywhere}

    def of_power(self):
        """The same for losses of power."""
        number = len(self.cluster.nodes)
        return {kind: functools.partial(self.power, kind, sizes) for kind, sizes in {
            "power cut of one": [1], "power cut of two": [2], "power cut of all": [number],
            "power cut of all, another while they start": [number, None],
            "power cuts of all, again and again while they elect": [number] * 6}.items()}

    def play(self, kinds, until):
        """Each kind at least once, in random order, again and again; yields after each.

        A kind that does not count itself returns whether it really happened.
        """
        deck, missing = [], set(kinds)
        while time.monotonic() < until or missing:
            if not deck:
                deck = list(kinds) + [kind for kind in OFTEN if kind in kinds and not self.short]
                self.random.shuffle(deck)
            kind = deck.pop()
            missing.discard(kind)
            self.note(kind)
            if not self.short:  # a run takes many minutes
                print(f"{time.strftime('%H:%M:%S')} {kind}; kinds still to come: {len(missing)}", flush=True)
            self.over = None
            if kinds[kind]():
                self.count[kind] += 1
            yield kind

    def note(self, text):
        self.log.append(f"{time.strftime('%H:%M:%S')} ({time.monotonic():.3f} s) {text}")

    def some(self, number):
        return self.random.sample(self.cluster.nodes, number)

    def delay(self, longest):
        time.sleep(self.random.uniform(0, longest))

    def _killed(self, kind, nodes):
        if kill_together(nodes):
            self.count[kind] += 1
        self.note(f"{kind}: nodes {[node.number for node in nodes]} are dead")

    def kill(self):
        """One node."""
        (node,) = self.some(1)
        self._killed("kill", [node])
        self.delay(1 if self.short else 3)
        node.start()

    def kill_two(self):
        """Two nodes at one instant, so that no majority is left of three."""
        nodes = self.some(2)
        self._killed("kill two at once", nodes)
        for node in nodes:
            self.delay(0.5 if self.short else 2)
            node.start()

    def kill_all(self):
        """All nodes at one instant."""
        nodes = self.some(len(self.cluster.nodes))
        self._killed("kill all at once", nodes)
        for node in nodes:
            self.delay(1)
            node.start()

    def kill_under_load(self):
        """While the raft logs take their largest entries, and begin new segments."""
        (origin,) = self.some(1)
        for _ in range(3):
            count = self.random.choice([3000, 6000])
            rows.load(origin.db, origin.number, [self.random.randbytes(300) for _ in range(count)])
            self.delay(0.6)
            nodes = self.some(self.random.randint(1, len(self.cluster.nodes)))
            self._killed("kills under a load", nodes)
            for node in nodes:
                node.start()
            self.over = time.monotonic()
            self.cluster.await_ready(limit=self.recoveries.limit)
        rows.load(origin.db, origin.number, [])

    def power(self, kind, sizes):
        """Power cuts one after the other, the later ones while the nodes start and elect; None: of any number."""
        nodes, down, missed = self.cluster.nodes, set(), 0
        for turn, size in enumerate(sizes):
            if turn:
                time.sleep(self.random.uniform(0.5, 5))
            chosen = self.random.sample(range(len(nodes)), size or self.random.randint(1, len(nodes)))
            lost = [self.cluster.lose_power(index, self.random) for index in chosen]
            missed += lost.count(False)
            self.note(f"{kind}: nodes {[nodes[index].number for index in chosen]} are off")
            down.update(chosen)
            for index in chosen:
                nodes[index].start()
                self.cluster.start_writer(index)
        self.count[kind] += missed == 0
        self.over = time.monotonic()
        # What a node had applied and not synced comes again until it is ready.
        self.cluster.await_ready(limit=self.recoveries.limit)
        for index in down:
            self.cluster.start_reader(index)

    def pause(self):
        (node,) = self.some(1)
        self._paused("pause", node, lambda: None)

    def _paused(self, kind, node, meanwhile):
        seconds = self.random.choice([0.5, 1.5, 2.5]) if self.short else 0.5 * 30 ** self.random.random()
        if node.pause():
            self.count[kind] += 1
        self.note(f"{kind}: node {node.number} stands still for {seconds:.1f} s")
        try:
            meanwhile()
            time.sleep(seconds)
        finally:
            node.resume()

    def pause_and_kill(self):
        paused, other = self.some(2)
        self._paused("pause one, kill another", paused, lambda: self._killed("kill", [other]))
        other.start()

    def stop(self):
        """As an operator does."""
        (node,) = self.some(1)
        node.stop()
        self.count["stop and start"] += 1
        node.start()

    def down(self):
        """The application goes on while its sidecar is down."""
        (node,) = self.some(1)
        node.kill()
        begin = time.monotonic()
        time.sleep(self.random.uniform(2, 3) if self.short else self.random.uniform(3, 12))
        self.downs.append((node.number, begin, time.monotonic()))
        self.note(f"node {node.number} was down for {time.monotonic() - begin:.1f} s")
        node.start()

    def kill_writer(self):
        """In the middle of a transaction, or just after its commit."""
        index = self.random.randrange(len(self.cluster.nodes))
        process = self.cluster.writers[index].process
        create(self.cluster.path(f"die-{index + 1}"))
        wait(lambda: process.poll() is not None, "the writer to die", 120)
        if process.returncode == -9:
            self.count["kill writer in or after a transaction"] += 1
            self.cluster.start_writer(index)

    def kill_writer_anywhere(self):
        """Whatever it does just now."""
        index = self.random.randrange(len(self.cluster.nodes))
        if self.cluster.writers[index].process.poll() is None:
            self.cluster.writers[index].kill()
            self.count["kill writer anywhere"] += 1
            self.cluster.start_writer(index)

    def coverage(self, kinds, history):
        """How often each kind really happened; for a sidecar that is down: transactions meanwhile."""
        written = sum(1 for node, begin, end in self.downs for tx in history.by_origin[node]
                      if tx.acked is not None and begin < tx.acked < end)
        return {kind: self.count[kind] for kind in kinds if kind != "writing without sidecar"} | (
            {"transactions without sidecar": written} if "writing without sidecar" in kinds else {})
