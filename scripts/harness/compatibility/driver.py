"""One copy of an application beside one SQLite file. Several copies can run at the same time."""
import abc
import argparse
import contextlib
import os
import signal
import socket
import subprocess
import tempfile
from dataclasses import dataclass
from pathlib import Path

from ..node import wait
from ..program import Program
from ..tools import output
from .answers import Answers

PROJECTS = Path(__file__).resolve().parent / "projects"
PASSWORD = "only-for-this-check-1"
START_LIMIT = 180  # seconds
STOP_LIMIT = 30  # seconds
COMMAND_LIMIT = 300  # seconds


def add_options(parser: argparse.ArgumentParser) -> None:
    """The options of every command that runs applications."""
    parser.add_argument("--packages", type=Path, default=Path(tempfile.gettempdir(), "marmot-migration-tools"),
                        help="where programs other than Python packages are kept between runs (%(default)s)")


@dataclass(frozen=True)
class Site:
    """Where a copy runs."""
    database: Path
    home: Path  # of this copy alone
    shared: Path  # of all copies: what an operator would put on a shared volume
    packages: Path  # where applications are installed
    ports: tuple[int, ...]


class Server(Program):
    """A program whose child processes end with it."""

    def __init__(self, name: str, log: Path, port: int | None) -> None:
        """port: on which it listens, if it does."""
        super().__init__(name, str(log))
        self.port = port

    def launch(self, command: list[str], environment: dict[str, str], folder: Path) -> None:
        """Starts it in a process group of its own."""
        with open(self.log, "ab") as log:
            # The process outlives this method on purpose: `stop` ends it.
            self.process = subprocess.Popen(  # pylint: disable=consider-using-with
                command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=environment, cwd=folder,
                start_new_session=True)

    def ready(self) -> bool:
        """Whether it accepts connections, or has no port; an error if it has exited."""
        if failure := self.failure():
            raise RuntimeError(failure)
        return self.port is None or self._listens()

    def stop(self) -> None:
        """Stops it as systemd does: SIGTERM for all its processes, then SIGKILL for those that are left."""
        self.stopped = True
        for ending in (signal.SIGTERM, signal.SIGKILL):
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.process.pid, ending)
            with contextlib.suppress(TimeoutError):
                wait(self._gone, f"{self.name} to stop", STOP_LIMIT)
        if not self._gone():
            raise RuntimeError(f"{self.name} does not stop, see {self.log}")

    def _gone(self) -> bool:
        return not self.alive and not self._listens()

    def _listens(self) -> bool:
        with socket.socket() as probe:
            return self.port is not None and probe.connect_ex(("127.0.0.1", self.port)) == 0


class Driver(abc.ABC):
    """Operates an application as its users do. Every method raises an error if the application reports one."""

    name: str
    version: str
    port_count = 1

    def __init__(self, site: Site) -> None:
        self.site = site
        self.port = site.ports[0] if site.ports else 0
        self.environment = dict(os.environ, DATABASE=str(site.database), DO_NOT_TRACK="true", PYTHONHASHSEED="0")
        self.environment.pop("PYTHONDONTWRITEBYTECODE", None)  # else each start compiles the application again
        self.servers: list[Server] = []
        for folder in (site.home, site.shared):
            folder.mkdir(parents=True, exist_ok=True)

    @classmethod
    @abc.abstractmethod
    def install(cls, packages: Path) -> None:
        """Installs the application, unless an earlier run has."""

    @abc.abstractmethod
    def start(self) -> None:
        """Returns when the application serves. On an empty file it creates its schema."""

    @abc.abstractmethod
    def write(self, batch: int) -> Answers:
        """Inserts, updates and deletes. Batch 0 comes first and creates the accounts; each batch has its own names."""

    @abc.abstractmethod
    def read(self) -> Answers:
        """What a user sees, without times and random values. It may write, as a login does."""

    def stop(self) -> None:
        """Stops whatever `start` has started; an error if a server had exited by itself."""
        servers, self.servers = self.servers, []
        failures = [failure for server in servers if (failure := server.failure())]
        for server in reversed(servers):
            server.stop()
        if failures:
            raise RuntimeError("; ".join(failures))

    def serve(self, name: str, command: list[str], port: int | None) -> None:
        """Starts a server, and waits until it listens on `port` if there is one."""
        server = Server(name, self.site.home / f"{name}.log", port)
        server.launch(command, self.environment, self.site.home)
        self.servers.append(server)
        wait(server.ready, f"{name} to listen", START_LIMIT)

    def call(self, *command: str) -> str:
        """Runs a command of the application to its end; its output."""
        return str(output(*command, env=self.environment, cwd=self.site.home, stdin=subprocess.DEVNULL,
                          timeout=COMMAND_LIMIT))

    def link_database(self, name: str) -> Path:
        """A data folder for an application that fixes the name of its file. SQLite follows the symbolic link."""
        link = self.site.home / "data" / name
        link.parent.mkdir(exist_ok=True)
        if not link.is_symlink():
            link.symlink_to(self.site.database)
        return link.parent


class Supervisable(Driver):
    """An application whose servers another program can start, such as `marmot run --exec`."""

    @abc.abstractmethod
    def configure(self) -> list[list[str]]:
        """Writes the configuration and completes `environment`; the command of each server."""
