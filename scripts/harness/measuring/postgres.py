"""Three PostgreSQL servers, of which the first takes all writes, as the peer of a cluster."""
import contextlib
import glob
import importlib
import os
import shutil
import site
import sysconfig
import tempfile
from dataclasses import dataclass
from typing import Any, Iterable, Sequence

from .. import pins
from ..node import wait
from ..ports import free_ports
from ..tools import installed, output


@dataclass(frozen=True)
class Server:
    """A connection string, and the number under which its application writes."""

    db: str
    number: int


class Session:
    """The part of sqlite3.Connection that the loads use."""

    def __init__(self, address: str) -> None:
        self.connection = importlib.import_module("psycopg").connect(address, autocommit=True)

    def execute(self, sql: str, parameters: Sequence[Any] = ()) -> Any:
        """Returns the cursor."""
        return self.connection.execute(sql.replace("?", "%s"), parameters or None)

    def copy(self, target: str, rows: Iterable[Sequence[Any]]) -> None:
        """Inserts rows in one transaction, in PostgreSQL's fastest way."""
        with self.connection.cursor().copy(f"COPY {target} FROM STDIN") as stream:
            for row in rows:
                stream.write_row(row)

    def close(self) -> None:
        """Ends the connection."""
        self.connection.close()


class Postgres:
    """A context in which the servers run with default durability."""

    def __init__(self, schema: str, synchronous: bool = False, count: int = 3) -> None:
        """synchronous: streaming replication whose commits wait for one standby, in place of logical replication."""
        self.synchronous, self.count = synchronous, count
        found = sorted(glob.glob("/usr/lib/postgresql/*/bin/initdb"))
        if not found:
            raise RuntimeError("cannot measure PostgreSQL: it is not installed; run apt-get install postgresql")
        self.programs, self.schema = os.path.dirname(found[-1]), schema
        self.owner = {"user": "postgres"} if os.geteuid() == 0 else {}  # it refuses to run as root
        self.home = ""
        self.started: list[str] = []
        self.servers: list[Server] = []

    def _run(self, program: str, *arguments: str) -> None:
        output(os.path.join(self.programs, program), *arguments, cwd=self.home, **self.owner)

    def __enter__(self) -> "Postgres":
        environment = os.path.dirname(installed(*pins.PSYCOPG))
        site.addsitedir(sysconfig.get_path("purelib", "posix_prefix", {"base": environment}))
        self.home = tempfile.mkdtemp(prefix="marmot-postgres-")
        try:
            if self.owner:
                shutil.chown(self.home, "postgres")
            for number, port in enumerate(free_ports(self.count), 1):
                self._start(number, port)
            if self.synchronous:
                self._await_a_standby()
        except BaseException:
            self.__exit__()
            raise
        return self

    def _start(self, number: int, port: int) -> None:
        data = str(number)
        if self.synchronous and number > 1:
            self._run("pg_basebackup", "-D", data, "-R", "--checkpoint=fast", "-d",
                      f"{self.servers[0].db} application_name=s{number}")
        else:
            self._run("initdb", "--auth=trust", "--username=postgres", "--no-sync", data)
        self._run("pg_ctl", "-D", data, "-l", f"{data}.log", "start",
                  "-o", f"-h 127.0.0.1 -p {port} -k {self.home} -c wal_level=logical -c autovacuum=off")
        self.started.append(data)
        self.servers.append(Server(f"host=127.0.0.1 port={port} user=postgres", number))
        if self.synchronous and number > 1:
            return
        with contextlib.closing(Session(self.servers[-1].db)) as session:
            session.execute(
                self.schema.replace("INTEGER PRIMARY KEY", "BIGSERIAL PRIMARY KEY").replace("REAL", "FLOAT8"))
            if number == 1:
                session.execute("CREATE PUBLICATION everything FOR ALL TABLES")
            else:
                session.execute(f"CREATE SUBSCRIPTION s{number} CONNECTION '{self.servers[0].db}'"
                                " PUBLICATION everything WITH (copy_data=false)")
                wait(lambda: session.execute("SELECT 1 FROM pg_stat_subscription WHERE received_lsn NOTNULL")
                     .fetchall(), "the subscription")

    def _await_a_standby(self) -> None:
        with contextlib.closing(Session(self.servers[0].db)) as session:
            session.execute("ALTER SYSTEM SET synchronous_standby_names = 'ANY 1 (s2, s3)'")
            session.execute("SELECT pg_reload_conf()")
            wait(lambda: len(session.execute("SELECT 1 FROM pg_stat_replication WHERE sync_state='quorum'")
                             .fetchall()) == 2, "both standbys")

    def __exit__(self, *_: object) -> None:
        for data in self.started:
            self._run("pg_ctl", "-D", data, "-m", "immediate", "stop")
        shutil.rmtree(self.home)
