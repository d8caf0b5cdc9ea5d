"""Clients that write concurrently. None repeats a request, so a write that is stored twice was replayed."""
import http.client
import itertools
import threading
import time
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from ..compatibility.client import Refused
from .judge import Write
from .workload import USERS, Entrance, Workload

TICK = 0.02  # seconds between the requests of a busy client
CALM = 1.5  # and of a calm one
AFTER_FAILURE = 0.2


@dataclass(frozen=True)
class Attempt:
    """The outcome of a request; `write` is None unless it was acknowledged."""
    node: int
    answered: float
    write: Write | None


class Load:
    """A context with one client at each entrance."""

    def __init__(self, workload: Workload, entrances: list[Entrance], log: Path) -> None:
        self.workload, self.entrances, self.log = workload, entrances, log
        self.attempts: list[Attempt] = []
        self.busy = False
        self._stop = threading.Event()
        self._pool = ThreadPoolExecutor(len(entrances))
        self._clients: list[Future[None]] = []

    def __enter__(self) -> "Load":
        self._clients = [self._pool.submit(self._run, entrance, user) for entrance, user in zip(self.entrances, USERS)]
        return self

    def __exit__(self, *_: object) -> None:
        self._stop.set()
        self._pool.shutdown()
        for client in self._clients:
            client.result()

    def acknowledged(self) -> list[Write]:
        """So far."""
        return [attempt.write for attempt in self.attempts if attempt.write]

    def served(self, since: float) -> set[int]:
        """The nodes at which a write was acknowledged after this moment."""
        return {attempt.node for attempt in self.attempts if attempt.write and attempt.answered > since}

    def note(self, text: str) -> None:
        """Adds a line to the history."""
        with open(self.log, "a", encoding="utf-8") as log:
            log.write(f"{time.strftime('%T')}.{int(time.time() * 1000) % 1000:03} {text}\n")

    def _pause(self) -> bool:
        """Whether the client goes on."""
        end = time.monotonic() + CALM
        while not self._stop.wait(TICK):
            if self.busy or time.monotonic() > end:
                return True
        return False

    def _run(self, entrance: Entrance, user: str) -> None:
        number = entrance.node.number
        for count in itertools.count():
            if not self._pause():
                return
            try:
                for write in self.workload.write(entrance, f"{user}-{count}", user):
                    self.attempts.append(Attempt(number, time.monotonic(), write))
                    self.note(f"node {number} acknowledged {write.name} as {write.key}")
            except (Refused, OSError, http.client.HTTPException) as e:
                self.attempts.append(Attempt(number, time.monotonic(), None))
                self.note(f"node {number} failed {user}-{count}: {repr(e)[:300]}")
                self._stop.wait(AFTER_FAILURE)
