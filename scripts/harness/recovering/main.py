"""The command scripts/check recovery."""
import contextlib
import datetime
import itertools
import json
import os
import random
import shlex
import shutil
import subprocess
import threading
import time
import urllib.error
import urllib.request
from pathlib import Path
from typing import Iterator

from .. import command, network, pins
from ..command import expect
from ..directories.hosts import repeating
from ..manual.page import steps_of
from ..manual.session import ROOT
from ..node import wait
from ..setting_up import USER, Server, install, shows
from ..tools import Service, conda_program, output
from . import application
from .shop import MODES, Shop, get, wipe

STEPS = steps_of(ROOT / "docs/operations/recovery.md")
CREDENTIALS = {"MARMOT_STORE_AWS_ACCESS_KEY_ID": "checker", "MARMOT_STORE_AWS_SECRET_ACCESS_KEY": "secret"}
ATTEMPTS = 5


def _lines(section: str) -> list[str]:
    return [line for step in STEPS if step.section == section for line in step.commands.splitlines()]


def _answering(line: str) -> str:
    """The line on a terminal, where the operator says yes."""
    return f"script -qec {shlex.quote(line)} /dev/null <<< y"


class Drill:
    """The sections of the page. With `kills`, each command is first interrupted at a random point."""

    def __init__(self, shop: Shop, chance: random.Random, kills: bool) -> None:
        self.shop, self.chance, self.kills = shop, chance, kills
        self.words = (f"word{number}" for number in itertools.count())

    def _any(self) -> Server:
        return self.chance.choice(self.shop.servers)

    def _add(self) -> str:
        word = next(self.words)
        self.shop.perform(self._any(), "add", word)
        return word

    def _interrupt_restore(self, server: Server, line: str) -> None:
        """Most of the time of a restore passes before it changes anything, so this waits for one of its steps."""
        steps = self.chance.choice([("comparing",), ("stopping", "becoming"), ("restoring", "writing", "replicating"),
                                    ("replicating",)])
        victims = self.chance.choice([[server], [self._any()], self.shop.servers, self.shop.servers])
        with subprocess.Popen(server.shell(f"{line} --yes"), stdout=subprocess.DEVNULL,
                              stderr=subprocess.DEVNULL) as typed:
            wait(lambda: typed.poll() is not None or any(
                work["what"] == "Restore" and work.get("step", "").startswith(steps)
                for one in self.shop.servers for work in one.api("work").get("work", [])), "the step", pause=0.01)
            time.sleep(self.chance.expovariate(10))  # the random point
            for victim in victims:
                victim.kill()
            self.shop.revive()
        held = "waits for a restore" in str(server.api("status").get("warnings"))
        print(f"  {len(victims)} killed while {steps[0]}: exit code {typed.returncode}, held: {held}", flush=True)

    def _restore(self, line: str, wanted: Path) -> str:
        """Meanwhile a client gets the former data, the wanted data, or an error."""
        allowed = {None, application.page(self.shop.plain), application.page(wanted)}
        turns = itertools.cycle(self.shop.servers)

        def read() -> None:
            if (page := get(next(turns))) not in allowed:
                raise RuntimeError(f"a client got half-restored data: {page}")
        with repeating(read, pause=0.1):
            if self.kills:
                self._interrupt_restore(self._any(), line)
            for _ in range(ATTEMPTS if self.kills else 1):
                done = subprocess.run(self._any().shell(_answering(line)), capture_output=True, text=True, timeout=300,
                                      check=False)
                if done.returncode == 0:
                    break
                print(f"  exit code {done.returncode}: {done.stdout[-300:].strip()}", flush=True)
            done.check_returncode()
        self.shop.plain = wanted
        self.shop.expect(line)
        return done.stdout

    def _copy(self) -> Path:
        return Path(shutil.copytree(self.shop.plain, self.shop.plain.with_name("plain-" + next(self.words))))

    def mistake(self) -> None:
        """A deletion, its restore, and the undo of that."""
        restore, undo = _lines("undo-a-mistake")
        self.shop.await_store()
        word = self._add()
        good, moment = self._copy(), datetime.datetime.now(datetime.timezone.utc).isoformat()
        self.shop.perform(self._any(), self.chance.choice(["delete", "migrate"]), word)
        self._add()
        bad = self.shop.plain
        printed = self._restore(restore.replace("10m ago", moment), good)
        if not self.kills:
            shows(STEPS[0], printed)
        self._add()
        self._restore(undo, bad)
        self._add()

    def _interrupt_start(self, server: Server, line: str) -> None:
        if self.kills:
            with subprocess.Popen(server.shell(f"exec {line}"), stdout=subprocess.DEVNULL,
                                  stderr=subprocess.DEVNULL) as typed:
                time.sleep(self.chance.uniform(0.5, 7))  # the random point
                typed.kill()

    def lose_two(self) -> None:
        """Any server survives."""
        self._add()
        survivor = self._any()
        for server in self.shop.servers:
            if server is not survivor:
                wipe(server)
        line, running = _lines("two-of-three-servers-are-lost")[0] + " --yes", survivor.process
        threading.Thread(target=running.wait, daemon=True).start()  # as the node's shell would
        self._interrupt_start(survivor, line)
        survivor.begin(line)
        self.shop.join(survivor)
        self._add()
        self.shop.expect(f"{line} on {survivor.name}")

    def lose_all(self) -> None:
        """Only the store is left."""
        self._add()
        self.shop.await_store()
        for server in self.shop.servers:
            wipe(server)
        first = self._any()
        line = _lines("all-servers-are-lost")[0].replace("$OPTIONS", self.shop.options).replace(
            "$STORE", shlex.quote(self.shop.store))
        self._interrupt_start(first, line)
        first.begin(line)
        self.shop.join(first)
        self._add()
        self.shop.expect("a new cluster from the store")

    def repair(self) -> None:
        """A stop lasts through a failover and a restart, and the operator's change replicates."""
        stop, start, restart, logs = _lines("stop-the-application-for-a-repair")
        self._any().do(stop)
        primary, change = self.shop.primary(), f"INSERT INTO notes(word) VALUES('{next(self.words)}')"
        primary.do(f'sqlite3 -cmd ".timeout 9000" shop/shop.db "{change}" && marmot barrier')
        output("sqlite3", self.shop.plain / "shop.db", change)
        primary.kill()
        self.shop.primary()
        self.shop.revive()
        for server in self.shop.servers:
            server.do("! : < /dev/tcp/127.0.0.1/8000")
            expect(f"the proxy of {server.name}", _refusal(server), "503, Retry-After 1")
        self._any().do(start)
        self.shop.expect("a repair")
        self._any().do(restart)
        expect("the output", self._any().do(logs), "shop started")

    def move(self) -> None:
        """All servers come back with other addresses."""
        first, other = _lines("all-addresses-have-changed")
        for server in self.shop.servers:
            server.kill()
            server.move(int(server.host.rpartition(".")[2]) % 200 + 10)
        for server in self.shop.servers:
            server.begin((first if server is self.shop.servers[0] else other).replace(
                "$FIRST", self.shop.servers[0].host).replace("$OWN", server.host))
        self.shop.revive()
        self.shop.expect("new addresses")


def _refusal(server: Server) -> str:
    try:
        with urllib.request.urlopen(f"http://{server.host}:8080", timeout=5) as response:
            return str(response.status)
    except urllib.error.HTTPError as refusal:
        return f"{refusal.code}, Retry-After {refusal.headers['Retry-After']}"


@contextlib.contextmanager
def _s3(home: Path, weed: str) -> Iterator[str]:
    """SeaweedFS, which checks signatures. Yields the query of a store's URL."""
    key, secret = CREDENTIALS.values()
    home.mkdir()
    (home / "s3.json").write_text(json.dumps({"identities": [{
        "name": key, "credentials": [{"accessKey": key, "secretKey": secret}], "actions": ["Admin"]}]}))
    with Service(home, "s3", [weed, "server", f"-dir={home}", "-ip=127.0.0.1", "-master.telemetry=false",
                              "-master.volumeSizeLimitMB=256", "-volume.max=50", "-s3", "-s3.ip.bind=0.0.0.0",
                              f"-s3.config={home}/s3.json"], 8333):
        output(weed, "shell", "-master=127.0.0.1:9333", input=b"s3.bucket.create -name backups")
        yield f"?endpoint=http://{network.BRIDGE}:8333"


def main() -> None:
    """scripts/check recovery."""
    made = command.parser("check recovery", """\
Follows docs/operations/recovery.md#undo-a-mistake as an ordinary user, from the installed archive, in network namespaces. The oracle is
the application on a plain directory. Linux, as root; needs iproute2.""")
    drills = ["mistake", "lose_two", "lose_all", "repair", "move"]
    made.add_argument("modes", nargs="*", help=f"of {', '.join(MODES)} (all three)")
    made.add_argument("--drills", nargs="+", choices=drills, default=drills[:3], help="in their order (%(default)s)")
    made.add_argument("--rounds", type=int, default=1, help="of these drills (%(default)s)")
    made.add_argument("--kills", action="store_true", help="interrupt each recovery at a random point, and repeat it")
    made.add_argument("--s3", action="store_true", help="keep the store in SeaweedFS; needs rclone")
    made.add_argument("--seed", type=int, default=random.randrange(1_000_000))
    options = made.parse_args()
    modes = command.scenarios(made, options.modes, MODES, options.dir)
    with command.folder(options.dir, "recover") as folder, contextlib.ExitStack() as services:
        home, chance = Path(folder), random.Random(options.seed)
        install(home / "opt")
        weed = conda_program(pins.S3_SERVER, "bin/weed") if options.s3 else ""
        network.isolate()
        query = services.enter_context(_s3(home / "s3", weed)) if weed else ""
        (home / "opt/stores").mkdir()
        os.chown(home / "opt/stores", USER, USER)
        for mode in modes:
            print(f"{mode}, seed {options.seed}", flush=True)
            with contextlib.ExitStack() as stack:
                servers = [stack.enter_context(Server(number, home / mode, home / "opt")) for number in (1, 2, 3)]
                for server in servers:
                    server.variables = CREDENTIALS
                drill = Drill(Shop(servers, mode, f"s3://backups/{mode}{query}" if weed else f"/opt/stores/{mode}",
                                   home / mode / "plain"), chance, options.kills)
                drill.shop.found()
                for name in options.drills * options.rounds:
                    getattr(drill, name)()
