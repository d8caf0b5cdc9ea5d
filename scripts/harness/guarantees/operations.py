"""What operators do while all this goes on. Each returns whether it really happened."""
import contextlib
import json
import os
import shutil
import urllib.error

from ..node import LAUNCHER, marmot, wait
from . import blog


def post(node, path):
    """What a node answers, as values. It is asked again while it says that this is safe, or that it does not know."""
    answers = []

    def answered():
        try:
            answers.append(json.loads(node.ask(f"/api/v1/{path}", 150, "POST")))
            return True
        except urllib.error.HTTPError as e:
            answers.append(json.load(e))
            if answers[-1]["kind"] in ("INVALID", "FAILED"):
                raise RuntimeError(f"{path} on {node.name}: {answers[-1]}") from e
            return False

    try:
        wait(answered, f"{path} on {node.name}", pause=1)
    except TimeoutError as e:
        raise TimeoutError(f"{e}: {answers[-1:]}") from e
    return answers[-1]


class Operations:
    """Confined to the main thread."""

    def __init__(self, faults, guest):
        self.faults, self.cluster, self.random, self.guest = faults, faults.cluster, faults.random, guest

    def kinds(self):
        """By name."""
        return {"a leader is moved": self.move, "drain and rebalance": self.drain, "resharding": self.reshard,
                "a backup": self.backup, "a node joins and is removed": self.visit, "migration": self.migrate}

    def _anybody(self):
        self.cluster.await_replicating()
        return self.random.choice(self.cluster.nodes)

    def move(self):
        post(self._anybody(), f"move?shards={self.random.randint(0, 1)}&to={self.random.choice(self.cluster.origins)}")
        return True

    def drain(self):
        post(self._anybody(), f"drain?node={self.random.choice(self.cluster.origins)}")
        post(self._anybody(), "rebalance")
        return True

    def reshard(self):
        post(self._anybody(), f"shards/set?shards={self.random.randint(1, 6)}")
        return True

    def backup(self):
        post(self._anybody(), f"snapshot/save?file={self.cluster.path('backup.db')}&replace=true")
        return "sound" in marmot("snapshot", "inspect", self.cluster.path("backup.db"))

    def visit(self):
        """Its file is compared before it goes."""
        guest, host = self.guest, self._anybody()
        guest.options = [f"--join={host.address}"]
        guest.start()
        self.cluster.await_ready(guest, limit=120)
        report = post(host, "verify")["report"]
        if not report["equal"]:
            raise RuntimeError(f"the files differ after a node has joined: {report}")
        post(host, f"remove?node={guest.number}")
        guest.process.wait(60)
        shutil.rmtree(guest.home)
        os.mkdir(guest.home)
        guest.number += 1  # a number that was removed never comes back
        return True

    def migrate(self):
        """The next fault may meet it on its way."""
        node = self._anybody()
        with contextlib.closing(node.connect()) as db:
            statements = blog.migration(db, self.random)
            self.faults.note(f"{node.name}: {statements[:60]}")
            db.executescript(f"BEGIN IMMEDIATE; {statements}; COMMIT")
        return True

    def upgrade(self, other):
        """One node after the other changes to the version that it does not run."""
        for node in self.faults.some(self.random.randint(1, len(self.cluster.nodes))):
            self.cluster.await_ready()
            node.stop()
            node.launcher = other if node.launcher == LAUNCHER else LAUNCHER
            node.start()
        return True
