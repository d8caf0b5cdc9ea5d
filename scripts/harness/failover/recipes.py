"""Applications with all their files under --data-dir, started as the manual's recipes say."""
import abc
import base64
import json
import os
import subprocess
from pathlib import Path
from typing import Iterator

from .. import pins
from ..compatibility.client import Refused
from ..compatibility.driver import COMMAND_LIMIT, PASSWORD
from ..tools import conda_program, output
from .judge import Write
from .server import APPLICATION_PORTS, PROXY_PORT
from .workload import USERS, Entrance, Workload

GITEA_CONFIGURATION = """\
I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true
WORK_PATH = {data}
[database]
DB_TYPE = sqlite3
SQLITE_TIMEOUT = 20000
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = {port}
DOMAIN = 127.0.0.1
DISABLE_SSH = true
OFFLINE_MODE = true
[security]
INSTALL_LOCK = true
[cron.update_checker]
ENABLED = false
"""


class Recipe(Workload):
    """The application starts from an empty directory, and only its own answers tell what it has."""

    name: str

    @abc.abstractmethod
    def commands(self, data: Path, home: Path) -> tuple[str, str]:
        """Those of --exec-before and --exec. All servers see their directory as `data`, and share `home`."""

    def prepare(self, entrance: Entrance) -> None:
        """Creates what the writes need, through the running cluster."""

    def inspect(self, _directory: Path) -> list[str]:
        """What is wrong with the files of one server."""
        return []


class Ntfy(Recipe):
    """Messages with attachments in one database, and access rules in another."""

    name = "ntfy"
    TOKEN = "tk_" + "0" * 29

    def __init__(self) -> None:
        self.program = ""
        self.headers = {"Authorization": f"Bearer {self.TOKEN}"}

    def install(self, packages: Path) -> None:
        self.program = conda_program(pins.NTFY, "bin/ntfy")

    def commands(self, data: Path, home: Path) -> tuple[str, str]:
        hashed = output(self.program, "user", "hash", input=f"{PASSWORD}\n{PASSWORD}\n".encode()).split()[-1]
        settings = {
            "base-url": f"http://127.0.0.1:{PROXY_PORT}", "listen-http": f"127.0.0.1:{APPLICATION_PORTS[0]}",
            "cache-file": f"{data}/cache.db", "auth-file": f"{data}/user.db",
            "attachment-cache-dir": f"{data}/attachments",
            "auth-users": [f"admin:{hashed}:admin"], "auth-tokens": [f"admin:{self.TOKEN}"],
            # All clients have one address.
            "visitor-request-limit-exempt-hosts": "127.0.0.1", "visitor-attachment-total-size-limit": "5G",
            "visitor-attachment-daily-bandwidth-limit": "1G"}
        (home / "server.yml").write_text(json.dumps(settings), encoding="utf-8")
        return "", f"{self.program} serve --config {home}/server.yml"

    @staticmethod
    def _attachment(name: str) -> str:
        return f"{name}\n" * 10_000

    def write(self, entrance: Entrance, name: str, user: str) -> Iterator[Write]:
        reply = entrance.send(f"PUT /{name}", 200, {**self.headers, "Filename": "upload.txt"}, self._attachment(name))
        yield Write(name, json.loads(reply[1])["attachment"]["url"].rpartition("/")[2], user)
        entrance.send("PUT /v1/users/access", 200, self.headers,
                      json.dumps({"username": "*", "topic": name, "permission": "deny"}))
        yield Write(name, "", user)

    def ask(self, entrance: Entrance, write: Write) -> list[str]:
        try:
            if not write.key:
                entrance.send(f"GET /{write.name}/json?poll=1", 403, {})
            elif write.key not in entrance.send(f"GET /{write.name}/json?poll=1", 200, self.headers)[1]:
                return [f"the message {write.name} is lost"]
            elif entrance.send(f"GET /file/{write.key}", 200, {})[1] != self._attachment(write.name):
                return [f"the attachment of {write.name} differs"]
        except Refused as e:
            return [f"the {'upload' if write.key else 'access rule'} {write.name} is lost: {e}"]
        return []


class GiteaPushes(Recipe):
    """Each write opens an issue and pushes a branch."""

    name = "gitea"
    REPOSITORY = "/api/v1/repos/ann/burrow"

    def __init__(self) -> None:
        self.program, self.token, self.home = "", "", Path()

    def install(self, packages: Path) -> None:
        self.program = conda_program(pins.GITEA, "bin/gitea")

    def commands(self, data: Path, home: Path) -> tuple[str, str]:
        self.home = home
        (home / "app.ini").write_text(GITEA_CONFIGURATION.format(data=data, port=APPLICATION_PORTS[0]),
                                      encoding="utf-8")
        gitea = f"HOME={home} {self.program} --config {home}/app.ini"
        return (f"test -e {data}/installed || {{ {gitea} migrate && {gitea} admin user create --username=ann"
                f" --password={PASSWORD} --email=ann@example.org --must-change-password=false"
                f" && touch {data}/installed; }}", f"{gitea} web")

    def prepare(self, entrance: Entrance) -> None:
        login = {"Authorization": "Basic " + base64.b64encode(f"ann:{PASSWORD}".encode()).decode(),
                 "Content-Type": "application/json"}
        self.token = json.loads(entrance.send("POST /api/v1/users/ann/tokens", 201, login,
                                              json.dumps({"name": "load", "scopes": ["all"]}))[1])["sha1"]
        entrance.json("POST /api/v1/user/repos", 201, self.token, {"name": "burrow"})
        for user in USERS:
            output("git", "init", "-q", str(self.home / user))

    def _git(self, user: str, *words: str) -> str:
        return str(output("git", "-c", f"user.name={user}", "-c", f"user.email={user}@example.org", *words,
                          cwd=self.home / user, stdin=subprocess.DEVNULL, timeout=COMMAND_LIMIT,
                          env=dict(os.environ, GIT_TERMINAL_PROMPT="0", no_proxy="*"))).strip()

    def write(self, entrance: Entrance, name: str, user: str) -> Iterator[Write]:
        issue = entrance.json(f"POST {self.REPOSITORY}/issues", 201, self.token, {"title": name})
        yield Write(name, f"#{issue['number']}", user)
        (self.home / user / name).write_text(name, encoding="utf-8")
        self._git(user, "add", name)
        self._git(user, "commit", "-q", "-m", name)
        try:
            with entrance.node.nearby():
                self._git(user, "push", f"http://ann:{self.token}@127.0.0.1:{entrance.port}/ann/burrow.git",
                          f"HEAD:refs/heads/{name}")
        except RuntimeError as e:
            raise Refused("git push", 0, str(e)) from e
        yield Write(name, self._git(user, "rev-parse", "HEAD"), user)

    def ask(self, entrance: Entrance, write: Write) -> list[str]:
        try:
            if write.key.startswith("#"):
                wanted = write.name
                found = entrance.json(f"GET {self.REPOSITORY}/issues/{write.key[1:]}", 200, self.token)["title"]
            else:
                wanted = write.key
                found = entrance.json(f"GET {self.REPOSITORY}/branches/{write.name}", 200, self.token)["commit"]["id"]
        except Refused as e:
            return [f"{write.name} was acknowledged as {write.key} and is lost: {e}"]
        return [] if found == wanted else [f"{write.name} was acknowledged as {write.key}, which is {found}"]

    def inspect(self, directory: Path) -> list[str]:
        try:
            output("git", "--git-dir", str(directory / "data/gitea-repositories/ann/burrow.git"), "fsck", "--full")
        except RuntimeError as e:
            return [str(e)]
        return []


RECIPES: dict[str, Recipe] = {each.name: each for each in (Ntfy(), GiteaPushes())}
