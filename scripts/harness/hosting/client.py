"""Clients that know only the floating address."""
import contextlib
import http.client
import itertools
import re
import socket
import ssl
import time

from .. import network

FLOATING = f"{network.NETWORK}.100"
NAMES = {"ntfy": "ntfy.example.org", "fossil": "code.example.org"}
PATIENCE = 2  # seconds, while servers fail


class Client:
    """Writes messages to one application, and remembers which were acknowledged, and when."""

    def __init__(self, application: str, trust: ssl.SSLContext) -> None:
        self.application, self.name, self._trust = application, NAMES[application], trust
        self.patience = 60
        self.acknowledged: list[tuple[float, str]] = []
        self.failures: list[str] = []
        self._numbers = itertools.count()

    def request(self, method: str, path: str, body: str = "", address: str = FLOATING) -> str:
        """An OSError unless the status is 200."""
        with contextlib.closing(http.client.HTTPConnection(self.name)) as connection:
            connection.sock = self._trust.wrap_socket(socket.create_connection((address, 443), self.patience),
                                                      server_hostname=self.name)
            connection.request(method, path, body, {"Content-Type": "application/x-www-form-urlencoded",
                                                    "Referer": f"https://{self.name}/chat"})
            response = connection.getresponse()
            text = response.read().decode()
        if response.status != 200:
            raise OSError(f"{response.status} {text[:200]}")
        return text

    def reaches(self, address: str) -> bool:
        """Whether that server has a valid certificate, and passes the probe."""
        try:
            return "ready" in self.request("GET", "/.marmot/ready", address=address)
        except OSError:
            return False

    def write(self) -> None:
        """One attempt."""
        word = f"word{next(self._numbers)}"
        try:
            self.request("POST", *(("/words", word) if self.application == "ntfy" else ("/chat-send", f"msg={word}")))
            self.acknowledged.append((time.monotonic(), word))
        except (OSError, http.client.HTTPException) as failure:
            self.failures.append(repr(failure))

    def served(self, since: float) -> bool:
        """Whether a write was acknowledged after that time."""
        return any(at > since for at, _ in self.acknowledged)

    def outage(self, since: float) -> float:
        """The longest time without an acknowledgement, up to now."""
        times = [since, *(at for at, _ in self.acknowledged if at > since), time.monotonic()]
        return max(later - earlier for earlier, later in itertools.pairwise(times))

    def lost(self) -> set[str]:
        """The acknowledged messages that the application lacks."""
        text = self.request("GET", "/words/json?poll=1" if self.application == "ntfy" else "/chat-poll?name=-99999")
        return {word for _, word in self.acknowledged} - set(re.findall(r"word\d+", text))
