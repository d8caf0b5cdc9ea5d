"""A machine of the cluster, and its faults."""
import contextlib
import random
import shlex
from pathlib import Path

from ..compatibility.driver import Supervisable
from ..network import CabledNode, ip
from ..node import wait
from ..program import kill_together

FAULTS = ("kill", "power", "partition", "pause")
PROXY_PORT = 8080
APPLICATION_PORTS = (8000, 8001, 8002)


class Witness(CabledNode):
    """A voter without a database."""

    def command(self) -> list[str]:
        return [*(word for word in super().command() if not word.startswith("--db-path=")), "--witness"]


class Machine(CabledNode):
    """A node that supervises a copy of the application, with the proxy in front of it."""

    def supervise(self, copy: Supervisable) -> None:
        """Adds the options. If one of the application's servers exits, the whole command does."""
        servers = "".join(f"{shlex.join(words)} & " for words in copy.configure())
        self.options += ["--writers=primary", f"--exec=cd {shlex.quote(str(copy.site.home))}; {servers}wait -n",
                         f"--proxy=127.0.0.1:{PROXY_PORT}", f"--proxy-to=127.0.0.1:{copy.port}"]
        self.variables.update(copy.environment, PYTHONDONTWRITEBYTECODE="")

    def is_primary(self) -> bool:
        """As a load balancer sees it."""
        try:
            self.ask("/primary", 1)
            return True
        except OSError:
            return False

    @property
    def marker(self) -> str:
        """A variable that only its application has."""
        return f"MARMOT_DB_PATH={self.db}"

    def application(self) -> list[int]:
        """The processes of its application."""
        found = []
        for path in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):  # it has exited
                if f"{self.marker}\0".encode() in (path / "environ").read_bytes():
                    found.append(int(path.name))
        return found

    def suffer(self, fault: str, chance: random.Random) -> None:
        """`kill` and `pause` hit only Marmot, whose watchdog must stop the application."""
        if fault in ("power", "partition"):
            ip("link", "set", self.plug, "down")
        if fault in ("power", "kill") and not kill_together([self], power=fault == "power"):
            raise RuntimeError(f"{self.name} had exited before it was killed, see {self.log}")
        if fault == "power":
            wait(lambda: not self.application(), f"the application of {self.name} to die", 10, 0.01)
            self.disk.lose_power(chance)
        if fault == "pause" and not self.pause():
            raise RuntimeError(f"{self.name} does not pause")

    def recover(self, fault: str) -> None:
        """Ends what `suffer` began."""
        if fault in ("power", "partition"):
            ip("link", "set", self.plug, "up")
        if fault in ("power", "kill"):
            self.start()
        if fault == "pause":
            self.resume()
