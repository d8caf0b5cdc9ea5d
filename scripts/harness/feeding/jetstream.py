"""A cluster of three NATS servers on loopback, and its JetStream API."""
import base64
import contextlib
import json
import socket
from dataclasses import dataclass
from typing import Any

from ..node import wait
from ..ports import free_ports
from .peers import nats_server


@dataclass(frozen=True)
class Message:
    """A message of a stream."""

    headers: str
    event: Any


class JetStream(contextlib.ExitStack):
    """A context in which the servers run."""

    def __init__(self, home: str, program: str) -> None:
        super().__init__()
        ports = free_ports(6)
        routes = [f"nats://127.0.0.1:{port}" for port in ports[3:]]
        self.url = "nats://" + ",".join(f"127.0.0.1:{port}" for port in ports[:3])
        self.servers = {
            name: nats_server(f"{home}/{name}", port, "--name", name, "--cluster_name", "test", "--cluster", route,
                              "--routes", ",".join(routes), program=program)
            for name, port, route in zip("abc", ports, routes)}

    def start(self) -> None:
        """Returns when all listen."""
        for server in self.servers.values():
            self.enter_context(server)

    def _requests(self, call: str, bodies: list[Any]) -> list[Any]:
        port = next(server.port for server in self.servers.values() if server.alive)
        answers: list[Any] = []
        with socket.create_connection(("127.0.0.1", port), 2) as link, link.makefile("rb") as incoming:
            link.sendall(b'CONNECT {"verbose":false}\r\nSUB answers 1\r\n')
            for body in map(json.dumps, bodies):
                link.sendall(f"PUB $JS.API.STREAM.{call} answers {len(body)}\r\n{body}\r\n".encode())
                while not (line := incoming.readline()).startswith(b"MSG"):
                    if not line:
                        raise ConnectionError("the NATS server has closed the connection")
                    if line.startswith(b"PING"):
                        link.sendall(b"PONG\r\n")
                answers.append(json.loads(incoming.read(int(line.split()[-1]))))
        return answers

    def _ask(self, call: str, *bodies: Any) -> list[Any]:
        """Repeats the requests until all succeed: during an election they fail or get no answer."""
        def attempt() -> list[Any]:
            try:
                answers = self._requests(call, list(bodies))
            except OSError:
                return []
            return [] if any("error" in answer for answer in answers) else answers

        return list(wait(attempt, f"NATS to answer {call}", 60, 0.2))

    def configure(self, verb: str, stream: str, **settings: Any) -> None:
        """Creates or updates a stream with the subjects STREAM.*."""
        self._ask(f"{verb}.{stream}", {"name": stream, "subjects": [f"{stream}.*"], **settings})

    def info(self, stream: str) -> Any:
        """Its state and leader."""
        return self._ask(f"INFO.{stream}", {})[0]

    def messages(self, stream: str) -> list[Message]:
        """All that it has, in order."""
        state = self.info(stream)["state"]
        found = self._ask(f"MSG.GET.{stream}", *({"seq": n} for n in range(state["first_seq"], state["last_seq"] + 1)))
        return [Message(base64.b64decode(one["message"]["hdrs"]).decode(),
                        json.loads(base64.b64decode(one["message"]["data"]))) for one in found]
