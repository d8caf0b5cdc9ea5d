"""Three servers that `marmot init` and `marmot join` set up, and HAProxy in front of them."""
import contextlib
import json
import re
import shlex
import time
import urllib.request
from pathlib import Path
from typing import Any, Iterator

from ..cluster import Cluster
from ..migrating import single_writer
from ..network import CabledNode, ip
from ..node import marmot, wait
from ..setting_up import join_line
from ..tools import Service

PROXY, BALANCER, STATISTICS = 8080, 8888, 8889
SETTLE_LIMIT = 180  # seconds
NOBODY = "02:00:00:00:00:ee"  # an Ethernet address


class Server(CabledNode):
    """Its first start runs `setup`, and every later one `marmot run`."""

    def __init__(self, number: int, home: Path) -> None:
        super().__init__(number, str(home))
        self.state = home / "state"
        self.variables["MARMOT_STATE_DIR"] = str(self.state)
        self.setup: list[str] = []

    @property
    def db(self) -> str:
        return f"{self.home}/data/data.db"

    def command(self) -> list[str]:
        words, self.setup = self.setup or ["run"], []
        return list(self.inside(self.launcher, *words))

    def tell(self, *arguments: str) -> str:
        with self.nearby():
            return str(marmot(*arguments, **self.variables))

    def ask(self, path: str, timeout: float = 5, method: str = "GET") -> bytes:
        request = urllib.request.Request(f"http://127.0.0.1:{self.pane}{path}", method=method, headers={
            "Authorization": "Bearer " + (self.state / "auth-key").read_text().strip()})
        with self.nearby(), urllib.request.urlopen(request, timeout=timeout) as reply:
            return bytes(reply.read())

    def read(self, query: str) -> list[Any]:
        """The rows of a query on its file."""
        with contextlib.closing(self.connect()) as db:
            return list(db.execute(query))


class Site(Cluster):
    """A context in which the servers exist. `sticky`: each visitor stays on one server while that is up."""

    def __init__(self, home: Path, sticky: bool, writers: str) -> None:
        self.home, self.sticky, self.writers = home, sticky, writers
        self.parts = contextlib.ExitStack()
        super().__init__([self.parts.enter_context(Server(number, home / f"n{number}")) for number in (1, 2, 3)])

    def __exit__(self, *_: object) -> None:
        self.parts.close()

    def set_up(self, commands: list[list[str]], *options: str) -> None:
        """The first server has the database. `commands` are the applications, and `options` those of `init`."""
        first, *others = self.nodes
        applications = [["--exec", shlex.join(words), "--exec-wait"] for words in commands]
        first.setup = ["init", first.db, "--writers", self.writers, "--advertise", first.address, *applications[0],
                       *options]
        first.start()
        self.await_ready(first)
        wait(lambda: "marmot join" in first.said(), "the command that joins")
        token, _, *join = shlex.split(join_line(first.said()))
        for server, application in zip(others, applications[1:]):
            server.variables["MARMOT_TOKEN"] = token.partition("=")[2]
            server.setup = [*join[:3], "--db-path", server.db, *application]
            server.start()
        self.await_ready()
        wait(lambda: first.status().get("toleratedFailures") == 1, "three voters")

    def balance(self, port: int, probe: str) -> None:
        """Starts HAProxy for this port of the servers."""
        self._start_balancer([
            "option redispatch", "balance roundrobin", f"option httpchk GET {probe}",
            "cookie server insert indirect" if self.sticky else "",
            *(f"server n{it.number} {it.host}:{port} cookie n{it.number} check inter 1s fall 2 rise 1"
              for it in self.nodes)])

    def follow_init(self) -> None:
        """Adds the rules and starts the balancer as `init` has said."""
        first = self.nodes[0]
        for line in re.findall(r"(?m)run: marmot (policy add .*)$", first.said()):
            first.tell(*shlex.split(line))
        *lines, server = re.findall(r"(?m)^  ((?:balance|option|server) .*)$", first.said())
        self._start_balancer(lines + [server.replace("n1", f"n{it.number}").replace(first.host, it.host)
                                      for it in self.nodes])

    def _start_balancer(self, lines: list[str]) -> None:
        config = self.home / "haproxy.cfg"
        config.write_text("\n".join([
            "defaults", "mode http",
            *(f"timeout {what}" for what in ("connect 1s", "client 90s", "server 90s")),
            "frontend statistics", f"bind 127.0.0.1:{STATISTICS}", "stats uri /",
            "listen site", f"bind 127.0.0.1:{BALANCER}", "http-response set-header Served-By %s", *lines, ""]))
        self.parts.enter_context(Service(str(self.home), "haproxy", ["haproxy", "-db", "-f", str(config)], BALANCER))
        self.await_balanced()

    def await_balanced(self) -> None:
        """Returns when every node is ready, and the balancer's last check of each has passed."""
        def passed() -> bool:
            with urllib.request.urlopen(f"http://127.0.0.1:{STATISTICS}/;csv", timeout=10) as reply:
                return bool(reply.read().count(b",L7OK,") == len(self.nodes))
        self.await_ready()
        wait(passed, "the balancer to use all servers", pause=0.2)

    def settle(self) -> None:
        """Returns when every node has applied everything."""
        if problems := single_writer.settle(self.nodes, SETTLE_LIMIT):
            raise RuntimeError(problems[0])

    def primary(self) -> Server | None:
        """Each fault hits it, if there is one."""
        return next((it for it in self.nodes if it.status()["primary"]["role"] == "PRIMARY"), None)

    def restart(self, seconds: float) -> None:
        """Stops the first server in order."""
        server = self.primary() or self.nodes[0]
        server.stop()
        time.sleep(seconds)
        server.start()

    def kill(self, seconds: float) -> None:
        """Kills Marmot on the second server, whose watchdog then kills the application."""
        server = self.primary() or self.nodes[1]
        server.kill()
        time.sleep(seconds)
        server.start()

    @contextlib.contextmanager
    def partitioned(self) -> Iterator[None]:
        """Packets between the third server and the others get lost, while the balancer reaches all."""
        last = self.primary() or self.nodes[2]
        pairs = [pair for other in self.nodes if other is not last for pair in ((other, last), (last, other))]
        for one, other in pairs:
            ip("-n", one.space, "neigh", "replace", other.host, "lladdr", NOBODY, "dev", "eth0")
        try:
            yield
        finally:
            for one, other in pairs:
                ip("-n", one.space, "neigh", "delete", other.host, "dev", "eth0")

    def warnings(self) -> list[str]:
        """Those of `marmot status`, on all servers. A primary that is cut off must roll unanswered requests back."""
        return [f"{server.name} warns: {text}" for server in self.nodes
                for text in json.loads(server.tell("status", "--json")).get("warnings", [])
                if self.writers == "all" or "rolled back" not in text and "rollbacks" not in text]
