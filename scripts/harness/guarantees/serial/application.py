"""The processes beside a server. Each gets a Task as JSON, and keeps a journal for the judge."""
import http.client
import http.server
import itertools
import json
import os
import queue
import random
import signal
import sqlite3
import sys
import threading
import time
from dataclasses import dataclass
from typing import Any, Iterator

from ..journal import Journal
from . import workload

CLIENTS = 3
BURST = 24
PAUSE_SECONDS = 0.02  # between two bursts, so that others get the write lock
REFUSED = "cannot write: Marmot node"
RETRY_SECONDS = 0.05


@dataclass(frozen=True)
class Task:
    """kind: writer, web or reader; ports: of the control API, the proxy and the web application."""

    kind: str
    node: int
    db: str
    ports: list[int]
    journal: str
    stop: str

    def names(self, prefix: str) -> Iterator[str]:
        """Names for transactions, until the process is told to stop."""
        return itertools.takewhile(lambda _: not os.path.exists(self.stop),
                                   (f"{prefix}{self.node}.{count}" for count in itertools.count()))


class File:
    """One connection to the server's database. Confined to one thread at a time."""

    def __init__(self, task: Task) -> None:
        self.db = sqlite3.connect(task.db, timeout=120, isolation_level=None, check_same_thread=False)
        self.db.execute("PRAGMA synchronous=NORMAL")
        self.journal, self.node = Journal(task.journal), task.node

    def transact(self, uid: str) -> bool:
        """Commits one transaction; false if Marmot refuses writes. Any other error ends the process."""
        begin = time.monotonic()
        self.db.execute("BEGIN IMMEDIATE")
        before = workload.read_state(self.db)
        try:
            workload.write(self.db, uid)
        except sqlite3.IntegrityError as e:
            if REFUSED not in str(e):
                raise
            self.db.execute("ROLLBACK")
            self.journal.add(t="refused", node=self.node)
            return False
        after = workload.read_state(self.db)
        self.db.execute("COMMIT")
        self.journal.add(t="commit", uid=uid, node=self.node, before=before, digest=after.digest, begin=begin)
        return True

    def has(self, uid: str) -> bool:
        """Whether the file has this transaction now."""
        return bool(self.db.execute("SELECT 1 FROM ledger WHERE uid=?", (uid,)).fetchall())


def succeeds(port: int, method: str, path: str, seconds: float) -> bool:
    """Whether a request to this machine is answered with 200 in time."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=seconds)
    try:
        connection.request(method, path)
        return connection.getresponse().status == 200
    except (OSError, http.client.HTTPException):
        return False
    finally:
        connection.close()


def write_directly(task: Task) -> None:
    """Writes whenever the file allows it, even while the node is dead, paused or cut off."""
    file, names = File(task), task.names("d")
    unconfirmed: queue.SimpleQueue[str] = queue.SimpleQueue()
    threading.Thread(target=confirm, args=(task, unconfirmed), daemon=True).start()
    for _ in task.names(""):
        pause = RETRY_SECONDS
        for uid in itertools.takewhile(file.transact, itertools.islice(names, random.randint(1, BURST))):
            unconfirmed.put(uid)
            pause = random.uniform(0, PAUSE_SECONDS)
        time.sleep(pause)


def confirm(task: Task, unconfirmed: "queue.SimpleQueue[str]") -> None:
    """Asks the node whether the commits so far are on a majority, while the writer goes on."""
    file = File(task)
    for _ in task.names(""):
        uids = [unconfirmed.get() for _ in range(unconfirmed.qsize())]
        # A rollback between the commit and the call does not fail the call, but removes the row.
        if uids and succeeds(task.ports[0], "GET", "/api/v1/position", 5):
            file.journal.add(t="ack", uids=[uid for uid in uids if file.has(uid)], at=time.monotonic(), by="position")
        else:
            time.sleep(RETRY_SECONDS)


def serve_web(task: Task) -> None:
    """A web application behind the node's proxy, and clients of that proxy."""
    file, lock = File(task), threading.Lock()

    class Handler(http.server.BaseHTTPRequestHandler):
        """POST /NAME runs a transaction."""

        protocol_version = "HTTP/1.1"

        def do_POST(self) -> None:  # pylint: disable=invalid-name
            """Answers at once; waiting for the majority is the proxy's job."""
            with lock:
                committed = file.transact(self.path[1:])
            self.send_response_only(200 if committed else 409)
            self.send_header("Content-Length", "0")
            self.end_headers()

    class Server(http.server.ThreadingHTTPServer):
        """Fails with the first error of the database."""

        def handle_error(self, request: Any, client_address: Any) -> None:
            if not isinstance(sys.exc_info()[1], ConnectionError):  # the proxy was killed
                super().handle_error(request, client_address)
                os.kill(os.getpid(), signal.SIGKILL)

    def request(names: Iterator[str]) -> None:
        for uid in names:
            if succeeds(task.ports[1], "POST", f"/{uid}", 5):
                file.journal.add(t="ack", uids=[uid], at=time.monotonic(), by="proxy")
            else:
                time.sleep(RETRY_SECONDS)

    with Server(("127.0.0.1", task.ports[2]), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        clients = [threading.Thread(target=request, args=(task.names(f"p{number}-"),)) for number in range(CLIENTS)]
        for client in clients:
            client.start()
        for client in clients:
            client.join()
        lock.acquire()  # pylint: disable=consider-using-with  # no commit may miss the journal


def read(task: Task) -> None:
    """Records each new state that the file shows."""
    file, last = File(task), None
    while not os.path.exists(task.stop):
        file.db.execute("BEGIN")
        state = workload.read_state(file.db)
        file.db.execute("COMMIT")
        if state != last:
            file.journal.add(t="read", node=task.node, state=state)
        last = state
        time.sleep(0.005)


if __name__ == "__main__":
    given = Task(**json.loads(sys.argv[1]))
    {"writer": write_directly, "web": serve_web, "reader": read}[given.kind](given)
