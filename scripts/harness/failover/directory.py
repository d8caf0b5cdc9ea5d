"""The failovers of an application whose whole directory replicates."""
import contextlib
import hashlib
import os
import re
import shlex
import sqlite3
import stat
from pathlib import Path

from .. import power
from ..cluster import introduce
from .campaign import LIMIT, Campaign, Pauses
from .judge import Write
from .recipes import Recipe
from .server import APPLICATION_PORTS, PROXY_PORT, Machine
from .workload import Entrance

SIDECARS = ("-wal", "-shm", "-journal")


class DirectoryMachine(Machine):
    """A node with --data-dir."""

    @property
    def data(self) -> Path:
        """Its directory."""
        return Path(self.home, "data")

    @property
    def marker(self) -> str:
        return f"MARMOT_DATA_DIR={self.data}"

    def command(self) -> list[str]:
        return [f"--data-dir={self.data}" if word.startswith("--db-path=") else word for word in super().command()]

    def application(self) -> list[int]:
        """All processes in its network but Marmot's and the clients': php-fpm overwrites its environment."""
        sessions, others = {}, {os.getsid(0), self.process.pid}
        for path in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):  # it has exited
                if (path / "ns/net").samefile(f"/run/netns/{self.space}"):
                    sessions[int(path.name)] = session = os.getsid(int(path.name))
                    if re.search(b"\0marmot-(watchdog|reaper)\0", (path / "cmdline").read_bytes()):
                        others.add(session)
        return [pid for pid, session in sessions.items() if session not in others]

    def measured(self, *names: str) -> list[float]:
        """The values of metrics of its application."""
        values = dict(re.findall(r"(?m)^marmot_application_(\w+)\S* (\S+)$", self.ask("/metrics").decode()))
        return [float(values[name]) for name in names]

    def set_aside(self) -> int:
        """How many files it has set aside."""
        return sum(path.is_file() for path in Path(self.raft, f"node-{self.number}", "set-aside").rglob("*"))


def is_database(path: Path) -> bool:
    """By its header."""
    with contextlib.suppress(FileNotFoundError, IsADirectoryError), open(path, "rb") as file:
        return file.read(16) == b"SQLite format 3\0"
    return False


def pages(path: Path) -> bytes:
    """Those of a database at its last commit, which must be sound."""
    options = "mode=ro" if any(Path(f"{path}{suffix}").exists() for suffix in SIDECARS) else "immutable=1"
    with contextlib.closing(sqlite3.connect(f"{path.as_uri()}?{options}", timeout=LIMIT, uri=True)) as db:
        if (verdict := db.execute("PRAGMA integrity_check").fetchone()[0]) != "ok":
            raise RuntimeError(f"{path} is damaged: {verdict}")
        return db.serialize()


def listing(root: Path) -> dict[str, str]:
    """What an application would find in a directory, by path."""
    found = {}
    for path in root.rglob("*"):
        name = str(path.relative_to(root))
        with contextlib.suppress(FileNotFoundError):  # the application has just removed it
            info = path.lstat()
            if path.is_symlink():
                found[name] = f"a link to {os.readlink(path)}"
            elif path.is_dir():
                found[name] = stat.filemode(info.st_mode)
            elif is_database(path):
                found[name] = f"{stat.filemode(info.st_mode)} {hashlib.sha256(pages(path)).hexdigest()[:16]}"
            elif path.is_file() and not (name.endswith(SIDECARS) and is_database(Path(str(path).rpartition("-")[0]))):
                found[name] = (f"{stat.filemode(info.st_mode)} {info.st_mtime_ns}"
                               f" {hashlib.sha256(path.read_bytes()).hexdigest()[:16]}")
    return found


class DirectoryCampaign(Campaign):
    """All servers begin without files. `rolled_back` counts the files that they have set aside."""

    machine_type = DirectoryMachine
    _before_fault: list[Write]

    @property
    def _recipe(self) -> Recipe:
        assert isinstance(self.workload, Recipe)
        return self.workload

    @property
    def _servers(self) -> list[DirectoryMachine]:
        return [machine for machine in self.machines if isinstance(machine, DirectoryMachine)]

    def _furnish(self) -> None:
        """Applications store their paths, so each sees its server's directory at the same one."""
        seen = self.home / "data"
        seen.mkdir()
        before, command = (
            "unshare --mount sh -c " + shlex.quote(f'mount --bind "$MARMOT_DATA_DIR" {seen} && cd {seen} && ({text})')
            if text else "" for text in self._recipe.commands(seen, self.home))
        introduce(self.nodes)
        secret, preloaded = os.urandom(24).hex(), power.library(str(self.home))
        for machine in self._servers:
            machine.options += [f"--exec-before={before}", f"--exec={command}", f"--proxy=127.0.0.1:{PROXY_PORT}",
                                f"--proxy-to=127.0.0.1:{APPLICATION_PORTS[0]}", *self._recipe.options]
            machine.variables["PYTHONDONTWRITEBYTECODE"] = ""
            machine.disk = power.Disk(machine.home, preloaded)
        for node in self.nodes:
            node.variables["MARMOT_CLUSTER_SECRET"] = secret

    def _prepare(self) -> None:
        self._await(lambda: any(machine.measured("healthy")[0] for machine in self._servers), "the application", 0.5)
        if not self._primary(self.machines).application():
            raise RuntimeError("the check cannot see the processes of the application")
        self._recipe.prepare(Entrance(self.machines[0], PROXY_PORT))

    def _fail_over(self, fault: str) -> None:
        super()._fail_over(fault)
        self.result.problems += [f"after {fault}: {line}" for line in self._recipe.inspect_start(self._before_fault)]

    def _strike(self, victim: Machine, fault: str) -> float:
        self._count_pauses()
        begun = super()._strike(victim, fault)
        self._before_fault = self.load.acknowledged()
        return begun

    def _count_pauses(self) -> None:
        for machine in self._servers:
            self.result.pauses[machine.process.pid] = Pauses(
                *machine.measured("pauses_total", "paused_seconds_total", "longest_pause_seconds"))

    def _inspect(self, acknowledged: list[Write]) -> None:
        self._count_pauses()
        self.machines[0].tell("verify")
        self.result.problems += [f"the standby {machine.name} still runs {left}" for machine in self._servers
                                 if not machine.is_primary() and (left := machine.application())]
        for machine in self._servers:
            self.result.problems += [f"{machine.name}: {line}" for line in self._recipe.inspect(machine.data)]
            self.result.rolled_back += machine.set_aside()

    def _differences(self) -> list[str]:
        self._await(lambda: all(machine.barrier(5) for machine in self.machines), "every server to catch up", 0.3)
        (first, name), *others = [(listing(machine.data), machine.name) for machine in self._servers]
        return [f"{path} is {first.get(path)} on {name}, but {files.get(path)} on {other}"
                for files, other in others for path in sorted(first.keys() | files.keys())
                if first.get(path) != files.get(path)]
