"""The migration tools: how each is installed and called. Their migrations are in the folder projects."""
import os
import shlex
import shutil
import subprocess
import sys
from dataclasses import dataclass

from .. import pins

PROJECTS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "projects")


@dataclass(frozen=True)
class Tool:
    """Its commands run in the folder of its migrations; DATABASE says which file to migrate.

    first: makes the schema with which a cluster begins; migrate: does all further migrations; says: what it
    prints when it does one; deferred: it has no way to begin with BEGIN IMMEDIATE.
    """
    name: str
    package: "Package"
    first: str
    migrate: str
    says: str
    deferred: bool = False

    def start(self, command, packages, database, log):
        """Runs `first` or `migrate` for a file; the process."""
        environment = dict(os.environ, DATABASE=database, NODE_PATH=f"{packages}/npm/node_modules",
                           PYTHONDONTWRITEBYTECODE="1")
        return subprocess.Popen(shlex.split(command.format(packages=packages, database=database)), env=environment,
                                cwd=os.path.join(PROJECTS, self.name), stdout=log, stderr=log)


@dataclass(frozen=True)
class Package:
    """What a registry has; several tools may need the same.

    install: the command for it; brings: a program that is there afterwards.
    """
    install: str
    brings: str

    def prepare(self, packages):
        """Installs it below the folder `packages`, unless it is there."""
        if shutil.which(self.brings.format(packages=packages)):
            return
        command = self.install.format(packages=packages, python=sys.executable)
        print(f"installing: {command}", flush=True)
        os.makedirs(packages, exist_ok=True)
        # The headers of this Node, where they are installed, spare better-sqlite3 a download.
        node = os.path.dirname(os.path.dirname(shutil.which("node") or "/usr/bin/node"))
        headers = {"npm_config_nodedir": node} if os.path.exists(f"{node}/include/node/node.h") else {}
        done = subprocess.run(command, shell=True, check=False, capture_output=True, text=True,
                              env=dict(os.environ, **headers))
        if done.returncode:
            raise RuntimeError(f"{command}: {done.stdout[-1000:]}{done.stderr[-2000:]}")


PIP = Package("{python} -m venv {packages}/python"
              " && {packages}/python/bin/pip install -q " + " ".join(pins.DJANGO + pins.ALEMBIC),
              "{packages}/python/bin/alembic")
NPM = Package("npm install --no-audit --no-fund --prefix {packages}/npm " + pins.NODE_MIGRATION_TOOLS,
              "{packages}/npm/node_modules/.bin/knex")
SQLITE = Package("apt-get install -y sqlite3", "sqlite3")
RUBY = Package("apt-get install -y ruby-activerecord ruby-sqlite3", "ruby")
GO = Package("GOBIN={packages}/go go install -tags='no_clickhouse no_libsql no_mssql no_mysql no_postgres no_vertica"
             " no_ydb' " + pins.GOOSE, "{packages}/go/goose")
POCKETBASE = Package("GOBIN={packages}/pocketbase go install " + pins.POCKETBASE, "{packages}/pocketbase/base")

DJANGO = "{packages}/python/bin/django-admin migrate --pythonpath=. --settings=settings notes"
TYPEORM = "{packages}/npm/node_modules/.bin/typeorm migration:run -d"
GOOSE = "{packages}/go/goose sqlite3 '{database}?_pragma=busy_timeout(60000)'"

TOOLS = [
    Tool("django", PIP, f"{DJANGO} 0001", DJANGO, "Applying notes"),
    Tool("alembic", PIP, "{packages}/python/bin/alembic upgrade 1", "{packages}/python/bin/alembic upgrade head",
         "Running upgrade"),
    Tool("sqlite3", SQLITE, "./migrate 1", "./migrate 6", "running"),
    Tool("knex", NPM, "{packages}/npm/node_modules/.bin/knex migrate:up 1_first.js",
         "{packages}/npm/node_modules/.bin/knex migrate:latest", "Batch"),
    Tool("typeorm", NPM, f"{TYPEORM} first.js", f"{TYPEORM} all.js", "executed successfully"),
    Tool("drizzle", NPM, "node migrate.js first", "node migrate.js further", "executed"),
    Tool("rails", RUBY, "ruby migrate.rb 1", "ruby migrate.rb 6", "migrated"),
    Tool("goose", GO, f"{GOOSE} up-to 1", f"{GOOSE} up", "OK"),
    Tool("pocketbase", POCKETBASE, "./migrate {packages}/pocketbase/base first",
         "./migrate {packages}/pocketbase/base further", "Applied", deferred=True),
]
