"""Three nodes of LiteFS or of dqlite, from installed programs, as the peers of a cluster."""
import contextlib
import json
import os
import sqlite3
import subprocess
from typing import Iterator

from ..node import wait
from ..ports import free_ports
from ..tools import Service
from .dqlite import PREFIX, DqliteSession
from .postgres import Server


def _has_tables(path: str) -> bool:
    if not os.path.exists(path):
        return False
    with contextlib.closing(sqlite3.connect(path, timeout=60)) as db:
        return bool(db.execute("SELECT 1 FROM sqlite_schema").fetchall())


@contextlib.contextmanager
def litefs(program: str, home: str, schema: str) -> Iterator[list[Server]]:
    """The first node is a fixed primary, so there is no Consul and no failover."""
    ports = free_ports(3)
    mounts = [os.path.join(home, f"mount{port}") for port in ports]
    with contextlib.ExitStack() as stack:
        for port, mount in zip(ports, mounts):
            os.makedirs(mount)
            with open(f"{mount}.yml", "w", encoding="utf-8") as config:
                json.dump({"fuse": {"dir": mount}, "data": {"dir": f"{mount}.data"},
                           "http": {"addr": f"127.0.0.1:{port}"},
                           "lease": {"type": "static", "hostname": "primary", "candidate": port == ports[0],
                                     "advertise-url": f"http://127.0.0.1:{ports[0]}"}}, config)
            stack.callback(subprocess.run, ["fusermount3", "-uzq", mount], check=False)
            stack.enter_context(Service(home, f"litefs{port}", [program, "mount", "-config", config.name], port))
        wait(lambda: all(map(os.path.ismount, mounts)), "the mounts of LiteFS")
        servers = [Server(os.path.join(mount, "app.db"), number) for number, mount in enumerate(mounts, 1)]
        # While one connection stays open, the others neither create nor delete the write-ahead log.
        kept = stack.enter_context(contextlib.closing(sqlite3.connect(servers[0].db, isolation_level=None)))
        kept.executescript(f"PRAGMA journal_mode=WAL; BEGIN; {schema} COMMIT")
        wait(lambda: all(_has_tables(server.db) for server in servers), "the tables on LiteFS's replicas")
        yield servers


@contextlib.contextmanager
def dqlite(program: str, home: str, schema: str) -> Iterator[list[Server]]:
    """Only the leader serves reads, so all three addresses lead there."""
    ports = free_ports(6)
    with contextlib.ExitStack() as stack:
        for api, port in zip(ports[3:], ports):
            join = ["--join", f"127.0.0.1:{ports[0]}"] if port != ports[0] else []
            command = [program, "--api", f"127.0.0.1:{api}", "--db", f"127.0.0.1:{port}", "--dir", home, *join]
            stack.enter_context(Service(home, f"dqlite{port}", command, api))
        servers = [Server(f"{PREFIX}{port}", number) for number, port in enumerate(ports[:3], 1)]
        with contextlib.closing(DqliteSession(servers[0].db)) as session:
            wait(lambda: session.voters() == len(servers), "three voters of dqlite")
            for statement in filter(str.strip, schema.split(";")):
                session.execute(statement)
        yield servers
