"""Three servers with default options, a directory, and a supervised application behind their proxies."""
import contextlib
import http.client
import json
import os
import shutil
import sqlite3
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Callable, Iterable, Iterator, Mapping

from ..cluster import Cluster, introduce
from ..failover.operations import MIB, Server, primary_of
from ..node import wait
from ..ports import free_ports

LIMIT = 1800  # seconds


class Host(Server):
    """Its application is a shell command that runs in the directory, and listens at $PORT."""

    def __init__(self, number: int, home: Path, application: str) -> None:
        super().__init__(number, home)
        self.application = application
        self.proxy, self.port = free_ports(2)
        self.data.mkdir()

    def command(self) -> list[str]:
        return [*(word for word in super().command() if not word.startswith("--exec=")),
                f"--exec=cd {self.data} && export PORT={self.port} && exec {self.application}",
                f"--proxy=127.0.0.1:{self.proxy}", f"--proxy-to=127.0.0.1:{self.port}"]

    def request(self, method: str, path: str, body: bytes | Iterable[bytes] | None = None,
                headers: Mapping[str, str] | None = None) -> bytes:
        """Through its proxy; an error unless the application accepts it."""
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.proxy, timeout=LIMIT)) as client:
            client.request(method, path, body, headers or {})
            response = client.getresponse()
            content = response.read()
        if response.status >= 400:
            raise RuntimeError(f"{method} {path} failed with {response.status}: {content[:300]!r}")
        return content

    def count(self, field: str) -> int:
        """A figure of the directory in its status."""
        return int(self.status().get("directory", {}).get(field, 0))

    def io(self, field: str) -> int:
        """What Linux has counted for the node; rchar and wchar include its sockets."""
        lines = Path(f"/proc/{self.process.pid}/io").read_text(encoding="ascii").splitlines()
        return int(dict(line.split(": ") for line in lines)[field])


class Site(Cluster):
    """Fill the directory of the first host before the start. The files are deleted if all ends well."""

    def __init__(self, home: Path, application: str) -> None:
        self.home = home
        self.hosts = [Host(number, home, application) for number in (1, 2, 3)]
        introduce(self.hosts)
        super().__init__(self.hosts)

    def __enter__(self) -> "Site":
        return self

    def __exit__(self, *failure: object) -> None:
        super().__exit__()
        for host in () if failure[0] else self.hosts:
            shutil.rmtree(host.data, ignore_errors=True)
            shutil.rmtree(host.raft, ignore_errors=True)

    def primary(self) -> Host:
        """Waits until one serves."""
        return self.hosts[int(primary_of(list(self.hosts)).number) - 1]

    def settle(self) -> None:
        """Returns when all running hosts have the primary's writes in their files."""
        primary = self.primary()
        wait(lambda: primary.barrier(600), "a barrier", LIMIT)
        position = int(json.loads(primary.ask("/api/v1/position", LIMIT))["position"])
        wait(lambda: all(host.ready() and int(host.status()["positionIndex"]) >= position
                         for host in self.hosts if host.alive), "the standbys", LIMIT)


def seconds(work: Callable[[], object]) -> float:
    """How long it takes."""
    began = time.monotonic()
    work()
    return time.monotonic() - began


@contextlib.contextmanager
def repeating(work: Callable[[], object], threads: int = 1, pause: float = 0) -> Iterator[list[float]]:
    """Yields the seconds that each call takes. The first failure is raised at the end."""
    stop, took = threading.Event(), []

    def repeat() -> None:
        while not stop.wait(pause):
            took.append(seconds(work))
    with ThreadPoolExecutor(threads) as pool:
        runs = [pool.submit(repeat) for _ in range(threads)]
        try:
            yield took
        finally:
            stop.set()
        for run in runs:
            run.result()


def noise(path: Path, mib: int) -> None:
    """Writes a file that does not compress, and whose blocks all differ."""
    path.parent.mkdir(parents=True, exist_ok=True)
    pool = memoryview(os.urandom(2 * MIB))
    with open(path, "wb") as file:
        for number in range(mib):
            file.write(pool[number % MIB:][:MIB])


def fill(database: Path, insert: str, mib: int) -> None:
    """Runs an INSERT up to its FROM on rows with a number i and 4,000 bytes of data, each of which takes a page."""
    with contextlib.closing(sqlite3.connect(database, isolation_level=None)) as db:
        db.executescript(f"""{insert} FROM (WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {mib * 256})
            SELECT i, printf('%4000s', hex(randomblob(200))) AS data FROM n)""")
