"""Three servers from init and join with default options, beside the same application on a plain directory."""
import contextlib
import functools
import http.client
import json
import shlex
import shutil
import sqlite3
import urllib.request
from pathlib import Path

from .. import command
from ..node import wait
from ..setting_up import STATE, Server, join_line
from . import application

MODES = {"directory": "--data-dir /srv/shop", "primary": "--db-path /srv/shop/shop.db",
         "all": "--db-path /srv/shop/shop.db --writers all"}


def get(server: Server) -> str | None:
    """The application's page through this server's proxy, if that serves it."""
    try:
        with urllib.request.urlopen(f"http://{server.host}:8080", timeout=30) as response:
            return str(response.read().decode())
    except (OSError, http.client.HTTPException):
        return None


def wipe(server: Server) -> None:
    """Replaces it by a new machine that has only the application."""
    server.kill()
    for folder in ("srv/shop", STATE):
        shutil.rmtree(server.root / folder, ignore_errors=True)
    shutil.copy(application.__file__, server.root / "srv/app.py")


class Shop:
    """Confined to the main thread."""

    def __init__(self, servers: list[Server], mode: str, store: str, plain: Path) -> None:
        self.servers, self.mode, self.store, self.plain = servers, mode, store, plain
        self.options = (f"{MODES[mode]} --exec 'python3 /srv/app.py' --proxy 0.0.0.0:8080 --proxy-to 127.0.0.1:8000"
                        f" --snapshot-store {shlex.quote(store)}")
        self._ids: set[int] = set()

    def found(self) -> None:
        """Sets the cluster up, and its oracle."""
        self.plain.mkdir()
        with contextlib.closing(sqlite3.connect(self.plain / "shop.db")) as db:
            db.executescript(application.SCHEMA)
        for server in self.servers:
            wipe(server)
        self.servers[0].do(f"mkdir shop && sqlite3 shop/shop.db {shlex.quote(application.SCHEMA)}")
        self.servers[0].begin(f"marmot init {self.options}")
        self._decline_join(self.servers[1], join_line(self.servers[0].printed("token revoke")))
        self.join(self.servers[0])

    @staticmethod
    def _decline_join(server: Server, line: str) -> None:
        """On a terminal it asks before it replaces data."""
        server.do("mkdir shop && sqlite3 shop/shop.db 'CREATE TABLE own AS SELECT 1' && cp -r shop own")
        command.expect("a join over data", server.do(f"script -qec {shlex.quote(line)} /dev/null <<< n", 1), "[y/N]")
        server.do("diff -r shop own && rm -r shop own")

    def join(self, first: Server) -> None:
        """Runs the command that a server has printed on the others."""
        line = join_line(first.printed("token revoke"))
        others = [server for server in self.servers if server is not first]
        for server in others:
            server.begin(line)
        for server in others:
            server.printed()
        self.revive()

    def revive(self) -> None:
        """Starts the nodes that were killed, and waits for all."""
        for server in self.servers:
            if not server.alive:
                server.begin("marmot run")
        wait(lambda: all(server.ready() for server in self.servers), "the nodes", pause=0.2)

    def primary(self) -> Server:
        """Any server if all write."""
        found: list[Server] = wait(
            lambda: [one for one in self.servers if one.alive and one.api("primary").get("serving")],
            "a primary", pause=0.2)
        return found[0]

    def perform(self, server: Server, action: str, word: str) -> None:
        """Through a proxy, and on the plain directory."""
        with urllib.request.urlopen(f"http://{server.host}:8080/{action}/{word}", b"", 60) as response:
            ids = set(json.load(response))
        if self.mode != "directory" and ids & self._ids:
            raise RuntimeError(f"the id {min(ids & self._ids)} was used again")
        self._ids |= ids
        application.perform(self.plain, self.mode == "directory", action, word)
        server.api("barrier", "POST")

    def await_store(self) -> None:
        """Returns when the store has all writes."""
        server = self.primary()
        position = int(server.api("position")["position"])
        wait(lambda: any(int(sink.get("position", -1)) >= position for sink in server.api("feed").get("sinks", [])),
             "the store", pause=0.3)

    def expect(self, what: str) -> None:
        """All servers must have the plain directory's data."""
        wanted = application.page(self.plain)
        for server in self.servers:
            wait(functools.partial(get, server), f"the application behind {server.name}")
            if (found := get(server)) != wanted:
                raise RuntimeError(f"{what}: {server.name} serves {found}, and a plain directory has {wanted}")
        self.servers[0].api("barrier", "POST")
        if not (report := self.servers[0].api("verify", "POST")["report"]).get("equal"):
            raise RuntimeError(f"{what}: the nodes differ: {report}")
        print(f"  {what}: the data is right", flush=True)
