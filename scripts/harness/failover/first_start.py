"""The command scripts/check first-start."""
import argparse
import contextlib
import http.client
import itertools
import json
import os
import shlex
import socket
import statistics
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Callable

from .. import command, network, pins
from ..cluster import Cluster, introduce
from ..compatibility.client import Refused
from ..migrating import contents, single_writer
from ..node import wait
from ..tools import installed
from .server import APPLICATION_PORTS, PROXY_PORT, Machine
from .workload import Entrance

PORT = APPLICATION_PORTS[0]
LIMIT = 600  # seconds for the first start, and for the migrations that follow it
WATCHED = 20  # seconds at least
JSON = {"Content-Type": "application/json"}


@dataclass(frozen=True)
class Application:
    """configure returns its command. unfinished counts the migrations that still run in the background."""
    packages: tuple[str, ...]
    configure: Callable[[Machine, str], str]
    health: str
    write: Callable[[Entrance, str], object]
    names: str
    unfinished: str = "SELECT 0"


def _synapse(machine: Machine, programs: str) -> str:
    home = Path(machine.home, "synapse")
    home.mkdir()
    (home / "key").write_text("ed25519 a_test " + "A" * 43, encoding="utf-8")
    unlimited = {"per_second": 1000, "burst_count": 1000}
    (home / "config.yaml").write_text(json.dumps({
        "server_name": "localhost", "report_stats": False, "trusted_key_servers": [], "macaroon_secret_key": "test",
        "signing_key_path": str(home / "key"), "media_store_path": str(home / "media"), "pid_file": str(home / "pid"),
        "database": {"name": "sqlite3", "args": {"database": machine.db}},
        "listeners": [{"port": PORT, "type": "http", "bind_addresses": ["127.0.0.1"],
                       "resources": [{"names": ["client"]}]}],
        "enable_registration": True, "enable_registration_without_verification": True, "bcrypt_rounds": 4,
        "rc_registration": unlimited}), encoding="utf-8")
    return shlex.join([f"{programs}/python", "-m", "synapse.app.homeserver", "-c", str(home / "config.yaml")])


def _prefect(machine: Machine, programs: str) -> str:
    machine.variables.update(PREFECT_HOME=f"{machine.home}/prefect", PREFECT_SERVER_ANALYTICS_ENABLED="false",
                             DO_NOT_TRACK="1", PREFECT_SERVER_UI_ENABLED="false",
                             PREFECT_API_DATABASE_CONNECTION_URL=f"sqlite+aiosqlite:///{machine.db}")
    return shlex.join([f"{programs}/prefect", "server", "start", "--host", "127.0.0.1", "--port", str(PORT)])


def _register(entrance: Entrance, name: str) -> object:
    body = {"username": name, "password": "correct horse", "auth": {"type": "m.login.dummy"}}
    return entrance.send("POST /_matrix/client/v3/register", 200, JSON, json.dumps(body))


def _add_flow(entrance: Entrance, name: str) -> object:
    return entrance.send("POST /api/flows/", 201, JSON, json.dumps({"name": name}))


APPLICATIONS = {
    "synapse": Application(pins.SYNAPSE, _synapse, "/health", _register,
                           "SELECT substr(name, 2, instr(name, ':') - 2) FROM users",
                           "SELECT count(*) FROM background_updates"),
    "prefect": Application(pins.PREFECT, _prefect, "/api/health", _add_flow, "SELECT name FROM flow")}


class FirstStart:
    """Runs once, on three servers without a database."""

    def __init__(self, application: Application, programs: str, home: Path) -> None:
        self.application = application
        self.machines = [Machine(number, str(home / f"n{number}")) for number in (1, 2, 3)]
        introduce(self.machines, "--create-db", "--writers=primary", f"--proxy=127.0.0.1:{PROXY_PORT}",
                  f"--proxy-to=127.0.0.1:{PORT}")
        secret = os.urandom(24).hex()
        for machine in self.machines:
            machine.options.append(f"--exec={application.configure(machine, programs)}")
            machine.variables.update(MARMOT_CLUSTER_SECRET=secret, PYTHONDONTWRITEBYTECODE="")
        self.names: list[str] = []
        self.seconds: list[float] = []
        self.problems: list[str] = []
        self.over = False

    def run(self) -> str:
        """Returns the figures."""
        with contextlib.ExitStack() as stack:
            for machine in self.machines:
                stack.enter_context(machine)
            begun = time.monotonic()
            Cluster(self.machines).start()
            wait(self._listening, "the application to listen", LIMIT, 0.1)
            listens = time.monotonic()
            with ThreadPoolExecutor(len(self.machines)) as pool:
                clients = [pool.submit(self._client, machine) for machine in self.machines]
                try:
                    time.sleep(WATCHED)
                    wait(self._migrated, "the migrations in the background", LIMIT, 1)
                finally:
                    self.over = True
            for client in clients:
                client.result()
            watched = time.monotonic() - listens
            self._judge()
        return (f"listens after {listens - begun:.0f} s; {len(self.seconds)} requests in {watched:.0f} s,"
                f" median {statistics.median(self.seconds):.1f} s, slowest {max(self.seconds):.1f} s")

    def _listening(self) -> list[Machine]:
        found = []
        for machine in self.machines:
            with machine.nearby(), socket.socket() as probe:
                if probe.connect_ex(("127.0.0.1", PORT)) == 0:
                    found.append(machine)
        return found

    def _migrated(self) -> bool:
        for machine in self._listening():
            with contextlib.closing(contents.connect(machine.db)) as db:
                return not db.execute(self.application.unfinished).fetchone()[0]
        return False

    def _client(self, machine: Machine) -> None:
        entrance = Entrance(machine, PROXY_PORT)
        for count in itertools.takewhile(lambda _: not self.over, itertools.count()):
            sent, name = time.monotonic(), f"n{machine.number}-{count}"
            try:
                if count % 2:
                    self.application.write(entrance, name)
                    self.names.append(name)
                else:
                    entrance.send(f"GET {self.application.health}", 200, {})
            except (Refused, OSError, http.client.HTTPException) as e:
                self.problems.append(f"request {name} failed: {repr(e)[:300]}")
            self.seconds.append(time.monotonic() - sent)
            time.sleep(0.25)

    def _judge(self) -> None:
        self.problems += single_writer.settle(list(self.machines), 90)
        starts = sum(machine.said().count("application started") for machine in self.machines)
        if starts != 1:
            self.problems.append(f"the application was started {starts} times")
        for machine in self.machines:
            with contextlib.closing(contents.connect(machine.db)) as db:
                missing = set(self.names) - {name for name, in db.execute(self.application.names)}
            self.problems += [f"{machine.name} lacks {name}" for name in sorted(missing)]
        self.machines[0].tell("verify")


def options() -> argparse.ArgumentParser:
    """Those of scripts/check first-start."""
    parser: argparse.ArgumentParser = command.parser("check first-start", """\
Starts applications without a database under --writers primary, --exec and --proxy. Each must be started once. From
the moment at which it listens until its migrations in the background are over, no request may fail.

Needs root and iproute2. Exit code 0: no problem was found.""")
    parser.add_argument("--app", action="append", metavar="NAME", choices=list(APPLICATIONS),
                        help="check this application; can be repeated (all: %(choices)s)")
    return parser


def main() -> None:
    """scripts/check first-start."""
    chosen = options().parse_args()
    programs = {name: installed(*APPLICATIONS[name].packages) for name in chosen.app or APPLICATIONS}
    with command.folder(chosen.dir, "check") as home:
        network.isolate()
        failed = False
        for name, folder in programs.items():
            start = FirstStart(APPLICATIONS[name], folder, Path(home, name))
            print(f"{name}: {start.run()}", flush=True)
            single_writer.print_problems(start.problems, home)
            failed = failed or bool(start.problems)
        if failed:
            sys.exit(f"failed; files and logs: {home}")
