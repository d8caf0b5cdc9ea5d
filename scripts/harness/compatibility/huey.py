"""Huey's SQLite queue with its consumer. The tasks, and the client that enqueues them, are in projects/huey."""
import json
from pathlib import Path

from .. import pins
from ..node import wait
from ..tools import installed
from .answers import Answers
from .driver import PROJECTS, Supervisable


class Huey(Supervisable):
    """Tasks with results, scheduled tasks, and a queue without a consumer."""

    name, version = "huey", pins.version(pins.HUEY[0])
    port_count = 0

    @classmethod
    def install(cls, packages: Path) -> None:
        installed(*pins.HUEY)

    def configure(self) -> list[list[str]]:
        self.environment["PYTHONPATH"] = str(PROJECTS / "huey")
        return [[f"{installed(*pins.HUEY)}/huey_consumer", "tasks.queue", "--workers=2", "--max-delay=0.2"]]

    def start(self) -> None:
        log = self.site.home / f"{self.name}.log"
        log.write_bytes(b"")
        self.serve(self.name, self.configure()[0], None)
        consumer = self.servers[-1]
        wait(lambda: "consumer started" in consumer.said() or consumer.failure(), "the consumer to start")

    def write(self, batch: int) -> Answers:
        return self._client(f"write({batch})")

    def read(self) -> Answers:
        return self._client("read()")

    def _client(self, call: str) -> Answers:
        return dict(json.loads(self.call(f"{installed(*pins.HUEY)}/python", "-c", f"import tasks; tasks.{call}")))
