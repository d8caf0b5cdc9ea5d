"""The table of docs/reference/performance.md#primary-and-proxy: one small web application on Marmot and PostgreSQL."""
import argparse
import contextlib
import multiprocessing
import os
import selectors
import shutil
import socket
import socketserver
import sqlite3
import statistics
import threading
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Iterator, Sequence

from ..cluster import Cluster, introduce, new_nodes
from ..failover.operations import Server
from ..node import Node, wait
from ..ports import free_ports
from .postgres import Postgres, Session
from .schema import launcher_of
from .turns import PRIMARY, Figures, alternate, connect, cpu_seconds, make_primary

SCHEMA = "CREATE TABLE note(id INTEGER PRIMARY KEY, body TEXT);"
CLIENTS = 32
SECONDS = 4
READS = 1000
WRITES = 200
BULK_COMMITS = 200
BULK_ROWS = 1000
PAUSE_SECONDS = 0.002
READ = b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"
WRITE = b"POST / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n"
ANSWER = b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"


@dataclass(frozen=True)
class Site:
    """The ports of the application and of its clients, which differ where nodes run a proxy."""

    application: int
    public: int
    database: str
    nodes: Sequence[Node] = ()


def _serve(listener: socket.socket, database: str) -> None:
    """A thread for each client. With SQLite they share one connection, so that none sleeps in the busy handler."""
    turn = threading.Lock()
    with connect(database) as shared:

        class Client(socketserver.StreamRequestHandler):
            """One HTTP connection."""

            def handle(self) -> None:
                with contextlib.ExitStack() as stack:
                    db = stack.enter_context(connect(database)) if database.startswith("host=") else shared
                    own_turn = turn if db is shared else threading.Lock()
                    while request := self.rfile.readline():
                        while self.rfile.readline().strip():
                            pass
                        with own_turn:
                            if request.startswith(b"POST"):
                                db.execute("INSERT INTO note(body) VALUES(?)", ("x" * 100,))
                            else:
                                db.execute("SELECT max(id) FROM note").fetchall()
                        self.wfile.write(ANSWER)

        server = socketserver.ThreadingTCPServer(listener.getsockname(), Client, bind_and_activate=False)
        server.socket = listener
        server.serve_forever()


@contextlib.contextmanager
def _application(port: int, database: str) -> Iterator[None]:
    with socket.create_server(("127.0.0.1", port), backlog=2 * CLIENTS) as listener:
        process = multiprocessing.Process(target=_serve, args=(listener, database))
        process.start()
    try:
        yield
    finally:
        process.kill()
        process.join()


def _read_answer(client: socket.socket) -> None:
    answer = b""
    while b"\r\n\r\n" not in answer and (more := client.recv(4096)):
        answer += more
    if not answer.startswith(b"HTTP/1.1 200"):
        raise RuntimeError(f"cannot measure: a request failed with {answer!r}")


def _median_millis(port: int, request: bytes, count: int) -> float:
    took = []
    with socket.create_connection(("127.0.0.1", port), 30) as client:
        for _ in range(count):
            began = time.monotonic()
            client.sendall(request)
            _read_answer(client)
            took.append(time.monotonic() - began)
            time.sleep(PAUSE_SECONDS)
    return 1000 * statistics.median(took)


def _writes_per_second(port: int) -> float:
    answers = 0
    with contextlib.ExitStack() as stack, selectors.DefaultSelector() as waiting:
        for _ in range(CLIENTS):
            client = stack.enter_context(socket.create_connection(("127.0.0.1", port), 30))
            waiting.register(client, selectors.EVENT_READ, client)
            client.sendall(WRITE)
        began = time.monotonic()
        while waiting.get_map():
            for key, _ in waiting.select():
                _read_answer(key.data)
                answers += 1
                if time.monotonic() - began < SECONDS:
                    key.data.sendall(WRITE)
                else:
                    waiting.unregister(key.data)
        took = time.monotonic() - began
    return answers / took


def _bulk_rows_per_second(site: Site) -> float:
    """Until all three servers have the rows. No commit waits for another server."""
    batches = [[(os.urandom(50).hex(),) for _ in range(BULK_ROWS)] for _ in range(BULK_COMMITS)]
    with connect(site.database) as db:
        began = time.monotonic()
        if isinstance(db, Session):
            db.execute("SET synchronous_commit = local")
            for batch in batches:
                db.copy("note(body)", batch)
            end = db.execute("SELECT pg_current_wal_lsn()").fetchone()
            wait(lambda: db.execute("SELECT min(replay_lsn) >= ? FROM pg_stat_replication", end).fetchone()[0],
                 "the standbys", 60, 0.005)
        else:
            assert isinstance(db, sqlite3.Connection)
            for batch in batches:
                db.execute("BEGIN IMMEDIATE")
                db.executemany("INSERT INTO note(body) VALUES(?)", batch)
                db.execute("COMMIT")
            wait(lambda: all(node.barrier(60) for node in site.nodes), "the standbys", 60)
        return BULK_COMMITS * BULK_ROWS / (time.monotonic() - began)


def _loads(site: Site) -> Figures:
    figures = {f"durable writes/s, {CLIENTS} clients": _writes_per_second(site.public)}
    before = cpu_seconds(site.nodes) if site.nodes else 0
    figures["durable write, one client, p50, ms"] = _median_millis(site.public, WRITE, WRITES)
    if site.nodes:
        used = (cpu_seconds(site.nodes) - before) * len(site.nodes)
        figures["CPU time of all nodes for such a write, ms"] = 1000 * used / WRITES
        figures["added to a read, p50, ms"] = (_median_millis(site.public, READ, READS)
                                               - _median_millis(site.application, READ, READS))
    figures["bulk inserts/s"] = _bulk_rows_per_second(site)
    return figures


def _marmot(stack: contextlib.ExitStack, home: str, jar: str | None) -> Site:
    nodes = new_nodes(home, 3, PRIMARY)
    ports = free_ports(2 * len(nodes))
    launcher = launcher_of(jar, os.path.join(home, "package")) if jar else nodes[0].launcher
    for node, application, public in zip(nodes, ports[::2], ports[1::2]):
        node.launcher = launcher
        node.options += [f"--proxy=127.0.0.1:{public}", f"--proxy-to=127.0.0.1:{application}"]
        node.create(SCHEMA)
        stack.enter_context(_application(application, node.db))
    stack.enter_context(Cluster(nodes)).start()
    make_primary(nodes[0])
    return Site(ports[0], ports[1], nodes[0].db, nodes)


def _directory(stack: contextlib.ExitStack, home: str) -> Site:
    """Only the first node has a file, so it becomes the primary."""
    nodes = [Server(number, Path(home)) for number in (1, 2, 3)]
    introduce(nodes)
    application, public = free_ports(2)
    nodes[0].options += [f"--proxy=127.0.0.1:{public}", f"--proxy-to=127.0.0.1:{application}"]
    nodes[0].data.mkdir()
    nodes[0].create(SCHEMA)
    database = str(shutil.move(nodes[0].db, nodes[0].data))
    stack.enter_context(Cluster(nodes)).start()
    wait(lambda: "application started" in nodes[0].said(), "--exec, which needs the port to be free")
    stack.enter_context(_application(application, database))
    return Site(application, public, database, nodes)


def run(home: str, options: argparse.Namespace) -> None:
    """All systems but one are idle at any time. A first round warms them up and is not reported."""
    with contextlib.ExitStack() as stack:
        sites = {"this build": _marmot(stack, os.path.join(home, "this"), None)}
        if options.data_dir:
            sites["--data-dir"] = _directory(stack, os.path.join(home, "directory"))
        if options.against:
            sites["other build"] = _marmot(stack, os.path.join(home, "other"), options.against)
        if options.postgres:
            server = stack.enter_context(Postgres(SCHEMA, synchronous=True)).servers[0]
            port, = free_ports(1)
            stack.enter_context(_application(port, server.db))
            sites["PostgreSQL"] = Site(port, port, server.db)
        for site in sites.values():
            _loads(site)
        alternate(sites, options.rounds, _loads)
