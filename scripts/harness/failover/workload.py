"""What the campaign needs to know about an application."""
import abc
import contextlib
import http.client
import json
import sqlite3
from dataclasses import dataclass
from http.client import HTTPMessage
from pathlib import Path
from typing import Any, Iterator

from ..compatibility.client import Refused
from ..compatibility.driver import Supervisable
from ..node import Node
from .judge import Write

USERS = ("ann", "bob", "cy")
TIMEOUT = 60  # seconds


@dataclass(frozen=True)
class Entrance:
    """A port on the loopback interface of a server. A client there reaches it during a partition too."""
    node: Node
    port: int

    def send(self, request: str, status: int, headers: dict[str, str], body: str = "") -> tuple[str, str]:
        """The Location and the body of the response to "METHOD PATH"; `Refused` unless it has this status."""
        head, text = self.exchange(request, status, headers, body)
        return head.get("Location", ""), text

    def exchange(self, request: str, status: int, headers: dict[str, str], body: str = "") -> tuple[HTTPMessage, str]:
        """The same with all header fields."""
        method, path = request.split()
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=TIMEOUT)) as connection:
            with self.node.nearby():
                connection.connect()
            connection.request(method, path, body or None, headers)
            response = connection.getresponse()
            text = response.read().decode(errors="replace")
        if response.status != status:
            raise Refused(request, response.status, text)
        return response.headers, text

    def json(self, request: str, status: int, token: str, body: object = None) -> Any:
        """Sends and receives JSON."""
        headers = {"Authorization": f"token {token}", "Content-Type": "application/json"}
        return json.loads(self.send(request, status, headers, "" if body is None else json.dumps(body))[1])


class Workload(abc.ABC):
    """After `seed`, several threads may call `write`."""

    driver: type[Supervisable]
    rows: str  # a query for the name, key and owner of everything that `write` stores
    rests = True  # whether its clients leave the CPU to a node that returns

    def install(self, packages: Path) -> None:
        """Installs the application, unless an earlier run has."""
        self.driver.install(packages)

    def seed(self, copy: Supervisable) -> None:
        """Creates accounts in a copy that runs on a plain file, which then becomes the file of every node."""

    @abc.abstractmethod
    def write(self, entrance: Entrance, name: str, user: str) -> Iterator[Write]:
        """Yields each write as soon as it is acknowledged."""

    def stored(self, db: sqlite3.Connection) -> list[Write]:
        """What a file holds."""
        return [Write(name, str(key), owner) for name, key, owner in db.execute(self.rows)]

    def invariants(self, _db: sqlite3.Connection, _starts: int) -> list[str]:
        """What is wrong with a file, given how often the application was started."""
        return []

    def ask(self, _entrance: Entrance, _write: Write) -> list[str]:
        """What is wrong with an acknowledged write that only the running application can tell."""
        return []
