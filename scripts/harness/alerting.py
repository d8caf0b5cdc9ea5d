"""The command scripts/check prometheus."""
import contextlib
import json
import os
import re
import shutil
import subprocess
import urllib.request
from pathlib import Path
from typing import Any

from . import command
from .command import expect
from .manual.page import steps_of
from .manual.session import ROOT
from .node import SCRIPTS, wait
from .ports import free_ports
from .program import Program, failures
from .setting_up import join_line
from .tools import Service

PAGE = ROOT / "docs/operations/monitoring.md"
HOSTS = ("alpha", "beta", "gamma")


class Server(Program):
    """A home directory with one node on loopback, and a shell."""

    def __init__(self, home: Path, raft: int, pane: int) -> None:
        super().__init__(home.name, f"{home}.log")
        home.mkdir()
        (home / "password").write_text("a viewer's password\n")
        self.home, self.pane = home, f"127.0.0.1:{pane}"
        self.addresses = f"--bind 127.0.0.1:{raft} --advertise 127.0.0.1:{raft} --bind-pane {self.pane}"
        self.variables = {name: value for name, value in os.environ.items() if name != "AUTH_KEY"}
        self.variables |= {"HOME": str(home), "MARMOT_STATE_DIR": f"{home}/.local/state/marmot",
                           "PATH": SCRIPTS + os.pathsep + os.environ["PATH"]}

    def do(self, lines: str, code: int = 0) -> str:
        """The output of commands that must end with this exit code."""
        done = subprocess.run(["bash", "-ec", lines], cwd=self.home, env=self.variables, capture_output=True, text=True,
                              check=False)
        if done.returncode != code:
            raise RuntimeError(f"`{lines}` ended with {done.returncode} on {self.name}: {done.stdout}{done.stderr}")
        return done.stdout

    def begin(self, line: str, awaited: str = "") -> None:
        """Starts a node, and returns when it has printed this text."""
        self.run(["bash", "-c", f"cd && exec env {line}"], self.variables)
        wait(lambda: awaited in self.said() or self.failure(), f"{awaited!r} on {self.name}")
        if self.failure():
            raise RuntimeError(self.failure())


class Prometheus(Service):
    """With the page's configuration, on other addresses and with shorter intervals."""

    def __init__(self, home: Path, servers: list[Server]) -> None:
        (port,) = free_ports(1)
        super().__init__(str(home), "prometheus", [
            "prometheus", f"--config.file={home}/prometheus.yml", f"--storage.tsdb.path={home}/data",
            f"--web.listen-address=127.0.0.1:{port}"], port)
        (configuration,) = re.findall(r"(?s)```yaml\n(.*?)```", PAGE.read_text())
        for server in servers:
            configuration = configuration.replace(f"{server.name}:6010", server.pane)
        (home / "prometheus.yml").write_text("global: {scrape_interval: 2s, evaluation_interval: 1s}\n" + configuration)
        for file in (PAGE.with_name("marmot-alerts.yml"), servers[0].home / "password",
                     servers[0].home / ".local/state/marmot/ca.crt"):
            shutil.copy(file, home)

    def ask(self, path: str) -> Any:
        """The data of an answer of its API; None while it starts."""
        with contextlib.suppress(OSError), urllib.request.urlopen(
                f"http://127.0.0.1:{self.port}/api/v1/{path}", timeout=60) as answer:
            return json.load(answer)["data"]
        return None

    def expect_alerts(self, what: str, wanted: list[str]) -> None:
        """Exactly these alerts become pending or fire."""
        def alerts() -> str:
            return str(sorted({alert["labels"]["alertname"] for alert in self.ask("alerts")["alerts"]}))

        with contextlib.suppress(TimeoutError):  # the comparison says more
            wait(lambda: alerts() == str(wanted), what, 60, 0.2)
        expect(what, alerts(), str(wanted))


def set_up(servers: list[Server]) -> None:
    """init, join, and the page's commands."""
    first, *others = servers
    first.do("sqlite3 shop.db \"CREATE TABLE words(word TEXT PRIMARY KEY, n); INSERT INTO words VALUES('one', 1)\"")
    first.begin(f"marmot init shop.db --writers all {first.addresses}", "token revoke")
    join = join_line(first.said()).partition(" --db-path")[0]
    for server in others:
        server.begin(f"{join} --db-path shop.db {server.addresses}", " is ready. ")
    (step,) = (step for step in steps_of(PAGE) if step.section == "prometheus")
    for server in servers:
        server.do(step.commands.replace("0.0.0.0:6010", server.pane))
        server.kill()
        server.begin("marmot run")


def main() -> None:
    """scripts/check prometheus."""
    options = command.parser("check prometheus", """\
Follows docs/operations/monitoring.md with the real Prometheus and a cluster from init and join.
Exit code 0: all nodes are scraped, and a difference and a dead node raise their alerts.""").parse_args()
    with command.folder(options.dir, "monitor") as home, contextlib.ExitStack() as stack:
        ports = free_ports(6)
        servers = [Server(Path(home, name), *ports[at::3]) for at, name in enumerate(HOSTS)]
        for server in servers:
            stack.callback(server.kill)
        set_up(servers)
        alpha, beta, gamma = servers
        prometheus = Prometheus(Path(home, "prometheus"), servers)
        stack.enter_context(prometheus)
        wait(lambda: len((prometheus.ask("query?query=marmot_ready%3D%3D1") or {}).get("result", [])) == 3
             or failures(servers), "three ready nodes in Prometheus", 60, 0.5)
        expect("nodes that have exited", str(failures(servers)), "[]")
        prometheus.expect_alerts("a healthy cluster", [])
        # In the file alone, it would count as a write.
        gamma.do("sqlite3 -cmd '.timeout 60000' -cmd '.dbconfig enable_trigger off' shop.db"
                 " \"ATTACH '$(find ~ -path '*/mirror/*.db')' AS mirror; BEGIN IMMEDIATE;"
                 " UPDATE main.words SET n = 2; UPDATE mirror.words SET n = 2; COMMIT\"")
        alpha.do("marmot verify", 5)
        prometheus.expect_alerts("a difference", ["MarmotNodesDiffer"])
        beta.do("marmot verify --repair")
        prometheus.expect_alerts("after a repair on another node", [])
        gamma.kill()
        prometheus.expect_alerts("a dead node", ["MarmotMemberUnreachable", "MarmotNodeDown"])
        failed = [rule["name"] for rule in prometheus.ask("rules")["groups"][0]["rules"] if rule["health"] != "ok"]
        expect("rules that fail", str(failed), "[]")
