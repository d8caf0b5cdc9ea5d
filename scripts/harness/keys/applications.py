"""Unmodified applications, with an active copy on every node."""
import abc
import contextlib
import json
import os
from pathlib import Path
from typing import Any, ContextManager, Iterator

from .. import pins
from ..compatibility import scenario
from ..compatibility.client import Refused
from ..compatibility.driver import PASSWORD, START_LIMIT, Server, Site
from ..compatibility.jupyterhub import JupyterHub
from ..failover.judge import Write
from ..failover.workload import Entrance
from ..failover.workloads import Tokens
from ..migrating.tools import Package
from ..node import Node, wait
from ..ports import free_ports
from ..tools import installed, output
from . import shop
from .trial import Outcome, Trial

WRITES = 40  # on each node
SEQUELIZE = Package("npm_config_build_from_source=true npm_config_sqlite=/usr npm install --no-audit --no-fund"
                    " --no-update-notifier --prefix {packages}/sequelize " + pins.SEQUELIZE,
                    "{packages}/sequelize/node_modules/sqlite3/build/Release/node_sqlite3.node")


class Application(abc.ABC):
    """Several threads may call `write` and `ask`."""

    schema = ""  # unless it creates its tables itself
    rows = shop.ORDER_ROWS

    @abc.abstractmethod
    def install(self, packages: Path) -> None:
        """Does nothing if an earlier run has installed it."""

    @abc.abstractmethod
    def running(self, site: Site) -> ContextManager[None]:
        """A context in which a copy serves on the site's first port."""

    @abc.abstractmethod
    def write(self, entrance: Entrance, name: str, user: str) -> Iterator[Write]:
        """Creates an object and others that belong to it."""

    def ask(self, _entrance: Entrance, _write: Write) -> list[str]:
        """What is wrong with an acknowledged write that only the running application can tell."""
        return []

    def check(self, trial: Trial) -> Outcome:
        """Starts one copy after the other, then writes through all at once."""
        self.install(trial.packages)
        trial.create(self.schema)
        trial.start()
        entrances = {}
        with contextlib.ExitStack() as copies:
            for node in trial.nodes:
                site = Site(Path(node.db), Path(node.home), trial.home / "shared", trial.packages,
                            tuple(free_ports(JupyterHub.port_count)))
                copies.enter_context(self.running(site))
                entrances[node] = Entrance(node, site.ports[0])
                trial.settle()

            def client(node: Node) -> list[Write]:
                user = f"user{node.number}"
                return [write for n in range(WRITES) for write in self.write(entrances[node], f"{user}-{n}", user)]

            acknowledged = [write for writes in trial.on_all(client) for write in writes]
            trial.settle()
            answers = trial.on_all(lambda node: [f"on {node.name}, {problem}" for write in acknowledged
                                                 for problem in self.ask(entrances[node], write)])
        outcome = trial.compare(acknowledged, self.rows)
        outcome.problems += [problem for problems in answers for problem in problems]
        return outcome


@contextlib.contextmanager
def _serving(site: Site, name: str, command: list[str], **environment: str) -> Iterator[None]:
    server = Server(name, site.home / f"{name}.log", site.ports[0])
    server.launch(command, dict(os.environ, **environment), site.home)
    try:
        wait(server.ready, f"{name} to listen", START_LIMIT)
        yield
    finally:
        server.stop()


class Hub(Application):
    """Users with API tokens."""

    rows = Tokens.rows

    def install(self, packages: Path) -> None:
        JupyterHub.install(packages)

    def running(self, site: Site) -> ContextManager[None]:
        return scenario.running(JupyterHub(site))

    def write(self, entrance: Entrance, name: str, user: str) -> Iterator[Write]:
        return Tokens().write(entrance, name, user)

    def ask(self, entrance: Entrance, write: Write) -> list[str]:
        if not write.secret:
            return []
        try:
            user = entrance.json("GET /hub/api/user", 200, write.secret)
        except Refused as e:
            return [f"{write.name} does not log in: {e}"]
        if (user["name"], user["token_id"]) == (write.owner, write.key):
            return []
        return [f"{write.name}, acknowledged as {write.key}, logs in as {user['name']} with {user['token_id']}"]


class Datasette(Application):
    """Orders and then their lines, through the write API."""

    schema = shop.SCHEMA

    def __init__(self) -> None:
        self.token = ""

    def install(self, packages: Path) -> None:
        self.token = output(f"{installed(*pins.DATASETTE)}/datasette", "create-token", "root",
                            f"--secret={PASSWORD}").split()[-1]

    def running(self, site: Site) -> ContextManager[None]:
        return _serving(site, "datasette", [f"{installed(*pins.DATASETTE)}/datasette", "serve", str(site.database),
                                            "--host=127.0.0.1", f"--port={site.ports[0]}", f"--secret={PASSWORD}"])

    def write(self, entrance: Entrance, name: str, user: str) -> Iterator[Write]:
        (order,) = self._insert(entrance, "orders", [{"name": name, "customer": user}])
        yield Write(name, str(order["id"]), user)
        for line in self._insert(entrance, "lines", [{"name": f"line {n} of {name}", "order_id": order["id"]}
                                                     for n in range(shop.LINES_PER_ORDER)]):
            yield Write(line["name"], str(line["id"]), name)

    def _insert(self, entrance: Entrance, table: str, rows: list[dict[str, Any]]) -> Any:
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        _, body = entrance.send(f"POST /app/{table}/-/insert", 201, headers, json.dumps({"rows": rows, "return": True}))
        return json.loads(body)["rows"]


class Sequelize(Application):
    """The order service of shop.js."""

    def install(self, packages: Path) -> None:
        SEQUELIZE.prepare(str(packages))

    def running(self, site: Site) -> ContextManager[None]:
        return _serving(site, "sequelize", ["node", str(Path(__file__).with_name("shop.js")), str(site.ports[0])],
                        DATABASE=str(site.database), NODE_PATH=f"{site.packages}/sequelize/node_modules")

    def write(self, entrance: Entrance, name: str, user: str) -> Iterator[Write]:
        order = json.loads(entrance.send(f"POST /{user}/{name}", 201, {})[1])
        yield Write(name, str(order["id"]), user)
        for line in order["lines"]:
            yield Write(line["name"], str(line["id"]), name)
