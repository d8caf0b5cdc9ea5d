"""Disks that are lost, set back or damaged; then the operator does what docs/operations/recovery.md says."""
import contextlib
import functools
import glob
import os
import pathlib
import shutil
import time

from ..feeding.progress import await_sink
from ..node import marmot, wait
from ..program import kill_together
from ..tools import output
from . import rows
from .operations import post

FILE, RAFT = "app.db*", "raft/node-*"


def remove(node, *parts):
    """Takes them from its server."""
    output("sh", "-c", f"rm -rf {' '.join(parts)}", cwd=node.home)


def spoil(path):
    """Changes the bytes of one row."""
    file = pathlib.Path(path)
    file.write_bytes(file.read_bytes().replace(rows.RELIC.encode(), rows.RELIC.upper().encode()))


class Losses:
    """Confined to the main thread."""

    def __init__(self, faults, excused):
        """excused: gives a context in which a node may log errors."""
        self.faults, self.cluster, self.excused = faults, faults.cluster, excused

    def kinds(self):
        """By name."""
        what = {"a file": [FILE], "a raft directory": [RAFT], "a server": [FILE, RAFT]}
        kinds = {f"{name} is {fate}": functools.partial(act, parts=parts) for name, parts in what.items()
                 for fate, act in (("lost", self.lose), ("set back", self.set_back))}
        kinds |= {"a raft log is damaged": self.damage_log, "a row is damaged in a file": self.damage_row,
                  "a mirror is damaged": self.damage_mirror, "a fetched snapshot is damaged": self.damage_snapshot,
                  "a backup is damaged": self.damage_backup}
        return {name: functools.partial(self._befall, act) for name, act in kinds.items()}

    def _befall(self, act):
        """One server at a time, while the others are well."""
        (node,) = self.faults.some(1)
        self.cluster.await_replicating()
        if any("--sink" in option for option in node.options):
            await_sink(node, "log")
        self.faults.note(f"it befalls {node.name}")
        with self.excused(node):
            act(node)
        return True

    @contextlib.contextmanager
    def _down(self, node, parts):
        """What has not left a server is lost with its file, as the README says: so its applications end before."""
        index = self.cluster.nodes.index(node)
        if FILE in parts:
            kill_together(self.cluster.applications(index))
            self.cluster.await_replicating()
        node.kill()
        yield
        self.faults.over = time.monotonic()
        self.cluster.await_replicating()
        node.options = [option for option in node.options if option not in ("--replace", "--adopt")]
        if FILE in parts:
            self.cluster.start_writer(index)
            self.cluster.start_reader(index)

    def _rejoin(self, node):
        remove(node, RAFT)
        other = self.faults.random.choice([one for one in self.cluster.nodes if one is not node])
        node.options = [f"--join={other.address}", *node.options[1:], "--replace"]

    def lose(self, node, parts):
        """Nothing of them is left."""
        with self._down(node, parts):
            remove(node, *parts)
            if RAFT in parts:
                self._rejoin(node)
            node.start()

    def set_back(self, node, parts):
        """To an image of some seconds before, with which it must refuse to start."""
        image = self.cluster.path("image")
        with self._down(node, parts):
            output("sh", "-c", f'mkdir "$0" && cp -a --parents {" ".join(parts)} "$0"', image, cwd=node.home)
            node.start()
        time.sleep(2)
        with self._down(node, parts):
            remove(node, *parts)
            shutil.copytree(image, node.home, dirs_exist_ok=True)
            shutil.rmtree(image)
            node.start()
            wait(lambda: not node.alive, f"{node.name} to refuse its older copy", 60)
            if RAFT in parts:
                self._rejoin(node)
            node.options += ["--adopt"] if FILE in parts else []
            node.start()

    def damage_log(self, node):
        """It may go on, if it never needs that entry."""
        with self._down(node, [RAFT]):
            path = pathlib.Path(self.faults.random.choice(sorted(glob.glob(f"{node.raft}/*/raft/*/current/log_*"))))
            content = bytearray(path.read_bytes()) or bytearray(1)
            at = self.faults.random.randrange(len(content.rstrip(b"\0")) or 1)
            content[at] ^= 0x10
            path.write_bytes(content)
            self.faults.note(f"byte {at} of {path}")
            node.start()
            wait(lambda: not node.alive or node.ready(), f"{node.name} to refuse its raft log, or to replicate", 60)
            if not node.alive:
                self._rejoin(node)
                node.start()

    def damage_row(self, node):
        """SQLite has no checksums, so only a comparison finds it."""
        with self._down(node, [FILE]):
            node.create("PRAGMA wal_checkpoint(TRUNCATE)")
            spoil(node.db)
            node.start()
            self.cluster.await_replicating()
            if post(node, "verify")["report"]["equal"]:
                raise RuntimeError(f"verify does not find the damaged row of {node.name}")
            node.stop()
            node.options.append("--adopt")
            node.start()

    def damage_snapshot(self, node):
        """Its file is lost, and a fetch that was broken off has left wrong bytes, with which the next one goes on."""
        with self._down(node, [FILE]):
            node.create("PRAGMA wal_checkpoint(TRUNCATE)")
            (directory,) = pathlib.Path(node.home).glob(RAFT)
            os.makedirs(directory / "snapshots", exist_ok=True)
            spoil(shutil.copy(node.db, directory / "snapshots/incoming.db"))
            remove(node, FILE)
            node.start()

    def damage_backup(self, node):
        """It must not pass for sound, although SQLite finds nothing wrong."""
        path = self.cluster.path("damaged.db")
        post(node, f"snapshot/save?file={path}&replace=true")
        spoil(path)
        try:
            marmot("snapshot", "inspect", path)
        except RuntimeError as refusal:
            self.faults.note(str(refusal).strip())
            return
        raise RuntimeError(f"the damage in {path} is not found")

    def damage_mirror(self, node):
        """The node makes another by itself."""
        with self._down(node, []):
            for path in glob.glob(f"{node.raft}/*/mirror/*"):
                os.truncate(path, 1000)
            node.start()
