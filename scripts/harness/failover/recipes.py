"""Applications with all their files under --data-dir, started as the manual's recipes say."""
import abc
import base64
import json
import os
import re
import subprocess
import urllib.parse
from pathlib import Path
from typing import Iterator

from .. import pins
from ..compatibility.client import Refused
from ..compatibility.driver import COMMAND_LIMIT, PASSWORD
from ..migrating.tools import POCKETBASE
from ..tools import conda_program, installed, output
from .judge import Write
from .server import APPLICATION_PORTS, PROXY_PORT
from .workload import USERS, Entrance, Workload

PORT = APPLICATION_PORTS[0]
JSON = {"Content-Type": "application/json"}
URLENCODED = {"Content-Type": "application/x-www-form-urlencoded"}
MULTIPART = {"Content-Type": "multipart/form-data; boundary=next"}
GITEA_CONFIGURATION = """\
I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true
WORK_PATH = {data}
[database]
DB_TYPE = sqlite3
[security]
INSTALL_LOCK = true
[cron.update_checker]
ENABLED = false
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = {port}
DISABLE_SSH = true
"""
MEDIAWIKI_SETTINGS = """\
<?php
require '{data}/LocalSettings.php';
$wgEnableUploads = true;
$wgUploadDirectory = '{data}/images';
$wgUploadPath = '/img_auth.php';
$wgHashedUploadDirectory = false;
$wgFileExtensions[] = 'txt';
$wgGroupPermissions['*']['upload'] = true;
$wgRateLimits = [];
$wgPingback = false;
"""
# An empty library from calibre-web's own model, and the two settings that an admin would make.
CALIBRE_LIBRARY = """\
import os, sqlite3, calibreweb, sqlalchemy
from cps import db
os.makedirs("library", exist_ok=True)
library = sqlalchemy.create_engine("sqlite:///library/metadata.db").execution_options(
    schema_translate_map={"calibre": None})
db.Base.metadata.create_all(library)
with sqlite3.connect("library/metadata.db") as books, sqlite3.connect("app.db") as settings:
    books.execute("INSERT INTO library_id(uuid) VALUES('burrow')")
    settings.execute("UPDATE settings SET config_calibre_dir=?, config_uploading=1", (os.path.abspath("library"),))
"""


def upload(name: str) -> str:
    """The content of the file that belongs to a write."""
    return f"{name}\n" * 10_000


def form(fields: dict[str, str], file_field: str, name: str) -> str:
    """The body of a MULTIPART request with that file."""
    parts = [(f'name="{field}"', value) for field, value in fields.items()]
    parts.append((f'name="{file_field}"; filename="{name}.txt"', upload(name)))
    return "".join(f"--next\r\nContent-Disposition: form-data; {head}\r\n\r\n{value}\r\n"
                   for head, value in parts) + "--next--\r\n"


class Recipe(Workload):
    """The application starts from an empty directory, and only its own answers tell what it has."""

    name: str
    options: tuple[str, ...] = ("--proxy-hold=90s",)  # most take long to start

    @abc.abstractmethod
    def commands(self, data: Path, home: Path) -> tuple[str, str]:
        """Those of --exec-before and --exec. All servers see their directory as `data`, and share `home`."""

    def prepare(self, entrance: Entrance) -> None:
        """Creates what the writes need, through the running cluster."""

    @abc.abstractmethod
    def has(self, entrance: Entrance, write: Write) -> bool:
        """Whether the application shows a write as it has acknowledged it; or raises `Refused`."""

    def ask(self, entrance: Entrance, write: Write) -> list[str]:
        try:
            return [] if self.has(entrance, write) else [f"{write.name}, acknowledged as {write.key}, differs"]
        except Refused as e:
            return [f"{write.name}, acknowledged as {write.key}, is lost: {e}"]

    def inspect_start(self, _earlier: list[Write]) -> list[str]:
        """What was wrong with the files at the last start, given writes that were acknowledged before it."""
        return []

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
            "base-url": f"http://127.0.0.1:{PROXY_PORT}", "listen-http": f"127.0.0.1:{PORT}",
            "cache-file": f"{data}/cache.db", "auth-file": f"{data}/user.db",
            "attachment-cache-dir": f"{data}/attachments",
            "auth-users": [f"admin:{hashed}:admin"], "auth-tokens": [f"admin:{self.TOKEN}"],
            # All clients have one address.
            "visitor-request-limit-exempt-hosts": "127.0.0.1", "visitor-attachment-total-size-limit": "5G",
            "visitor-attachment-daily-bandwidth-limit": "1G"}
        (home / "server.yml").write_text(json.dumps(settings), encoding="utf-8")
        return "", f"{self.program} serve --config {home}/server.yml"

    def write(self, entrance: Entrance, name: str, user: str) -> Iterator[Write]:
        reply = entrance.send(f"PUT /{name}", 200, {**self.headers, "Filename": "upload.txt"}, upload(name))
        yield Write(name, json.loads(reply[1])["attachment"]["url"].rpartition("/")[2], user)
        entrance.send("PUT /v1/users/access", 200, self.headers,
                      json.dumps({"username": "*", "topic": name, "permission": "deny"}))
        yield Write(name, "private", user)

    def has(self, entrance: Entrance, write: Write) -> bool:
        poll = f"GET /{write.name}/json?poll=1"
        if write.key == "private":
            return "forbidden" in entrance.send(poll, 403, {})[1]
        return (write.key in entrance.send(poll, 200, self.headers)[1]
                and entrance.send(f"GET /file/{write.key}", 200, {})[1] == upload(write.name))


class GiteaPushes(Recipe):
    """Each write opens an issue and pushes a branch."""

    name, options, rests = "gitea", (), False
    GIT_DIR = "data/gitea-repositories/ann/burrow.git"
    REPOSITORY = "/api/v1/repos/ann/burrow"

    def __init__(self) -> None:
        self.program, self.token, self.home = "", "", Path()

    def install(self, packages: Path) -> None:
        self.program = conda_program(pins.GITEA, "bin/gitea")

    def commands(self, data: Path, home: Path) -> tuple[str, str]:
        self.home = home
        (home / "app.ini").write_text(GITEA_CONFIGURATION.format(data=data, port=PORT), encoding="utf-8")
        gitea = f"HOME={home} {self.program} --config {home}/app.ini"
        git = f"git --git-dir={self.GIT_DIR}"  # it looks at what a new primary has, before Gitea changes that
        return (f"if test -e installed; then {git} show-ref >{home}/refs;"
                f" {git} fsck --full >{home}/fsck 2>&1 || cat {home}/fsck >>{home}/damage;"
                f" else {gitea} migrate && {gitea} admin user create --username=ann --password={PASSWORD}"
                " --email=ann@example.org --must-change-password=false && touch installed; fi", f"{gitea} web")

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

    def has(self, entrance: Entrance, write: Write) -> bool:
        if write.key.startswith("#"):
            issue = entrance.json(f"GET {self.REPOSITORY}/issues/{write.key[1:]}", 200, self.token)
            return bool(issue["title"] == write.name)
        branch = entrance.json(f"GET {self.REPOSITORY}/branches/{write.name}", 200, self.token)
        return bool(branch["commit"]["id"] == write.key)

    def inspect_start(self, earlier: list[Write]) -> list[str]:
        refs, damage = set((self.home / "refs").read_text(encoding="utf-8").splitlines()), self.home / "damage"
        problems = [f"the push of {write.name} is lost" for write in earlier
                    if not write.key.startswith("#") and f"{write.key} refs/heads/{write.name}" not in refs]
        return problems + ([f"git fsck: {damage.read_text(encoding='utf-8')}"] if damage.exists() else [])

    def inspect(self, directory: Path) -> list[str]:
        try:
            output("git", "--git-dir", str(directory / self.GIT_DIR), "fsck", "--full")
        except RuntimeError as e:
            return [str(e)]
        return []


class PythonRecipe(Recipe, abc.ABC):
    """An application from PyPI."""

    pinned: tuple[str, ...]

    def __init__(self) -> None:
        self.programs = ""

    def install(self, packages: Path) -> None:
        self.programs = installed(*self.pinned)


class Synapse(PythonRecipe):
    """Each write registers a user, who uploads a file with the new login."""

    name, pinned = "synapse", pins.SYNAPSE

    def commands(self, data: Path, home: Path) -> tuple[str, str]:
        (home / "key").write_text("ed25519 a_test " + "A" * 43, encoding="utf-8")
        (home / "synapse.yaml").write_text(json.dumps({
            "server_name": "localhost", "report_stats": False, "trusted_key_servers": [], "macaroon_secret_key": "test",
            "signing_key_path": f"{home}/key", "media_store_path": f"{data}/media",
            "database": {"name": "sqlite3", "args": {"database": f"{data}/homeserver.db"}},
            "listeners": [{"port": PORT, "type": "http", "bind_addresses": ["127.0.0.1"],
                           "resources": [{"names": ["client"]}]}],
            "enable_registration": True, "enable_registration_without_verification": True, "bcrypt_rounds": 4,
            "rc_registration": {"per_second": 1000, "burst_count": 1000}}), encoding="utf-8")
        return "", f"{self.programs}/python -m synapse.app.homeserver -c {home}/synapse.yaml"

    def write(self, entrance: Entrance, name: str, user: str) -> Iterator[Write]:
        body = json.dumps({"username": name, "password": PASSWORD, "auth": {"type": "m.login.dummy"}})
        token = json.loads(entrance.send("POST /_matrix/client/v3/register", 200, JSON, body)[1])["access_token"]
        yield Write(name, "login", user, token)
        headers = {"Authorization": f"Bearer {token}", "Content-Type": "text/plain"}
        media = json.loads(entrance.send("POST /_matrix/media/v3/upload", 200, headers, upload(name))[1])
        yield Write(name, media["content_uri"].removeprefix("mxc://"), user, token)

    def has(self, entrance: Entrance, write: Write) -> bool:
        headers = {"Authorization": f"Bearer {write.secret}"}
        if write.key == "login":
            return f"@{write.name}:" in entrance.send("GET /_matrix/client/v3/account/whoami", 200, headers)[1]
        _, text = entrance.send(f"GET /_matrix/client/v1/media/download/{write.key}", 200, headers)
        return text == upload(write.name)


class Prefect(PythonRecipe):
    """Each write creates a flow."""

    name, pinned = "prefect", pins.PREFECT

    def commands(self, data: Path, home: Path) -> tuple[str, str]:
        return "", (f"PREFECT_HOME={data} PREFECT_SERVER_ANALYTICS_ENABLED=false DO_NOT_TRACK=1"
                    f" PREFECT_SERVER_UI_ENABLED=false {self.programs}/prefect server start --port {PORT}")

    def write(self, entrance: Entrance, name: str, user: str) -> Iterator[Write]:
        yield Write(name, entrance.json("POST /api/flows/", 201, "", {"name": name})["id"], user)

    def has(self, entrance: Entrance, write: Write) -> bool:
        return bool(entrance.json(f"GET /api/flows/{write.key}", 200, "")["name"] == write.name)


class Chroma(PythonRecipe):
    """Each write adds 100 vectors. After 1,000, Chroma moves them from its database to index files."""

    name, pinned = "chroma", pins.CHROMA
    COLLECTIONS = "/api/v2/tenants/default_tenant/databases/default_database/collections"
    collection = ""

    def commands(self, data: Path, home: Path) -> tuple[str, str]:
        return "", f"ANONYMIZED_TELEMETRY=False {self.programs}/chroma run --host=127.0.0.1 --port={PORT} --path={data}"

    def prepare(self, entrance: Entrance) -> None:
        created = entrance.json(f"POST {self.COLLECTIONS}", 200, "", {"name": "burrow"})
        self.collection = f"{self.COLLECTIONS}/{created['id']}"

    @staticmethod
    def _vectors(name: str) -> dict[str, list[float]]:
        return {f"{name}.{n}": [n, sum(name.encode())] for n in range(100)}

    def write(self, entrance: Entrance, name: str, user: str) -> Iterator[Write]:
        vectors = self._vectors(name)
        entrance.json(f"POST {self.collection}/add", 201, "", {"ids": [*vectors], "embeddings": [*vectors.values()]})
        yield Write(name, "vectors", user)

    def has(self, entrance: Entrance, write: Write) -> bool:
        vectors = self._vectors(write.name)
        found = entrance.json(f"POST {self.collection}/get", 200, "", {"ids": [*vectors], "include": ["embeddings"]})
        return dict(zip(found["ids"], found["embeddings"])) == vectors


class Trac(PythonRecipe):
    """Each write opens a ticket and attaches a file."""

    name, pinned = "trac", pins.TRAC
    COOKIE = {"Cookie": "trac_form_token=token"}

    def commands(self, data: Path, home: Path) -> tuple[str, str]:
        admin = f"{self.programs}/trac-admin {data}/trac"
        return (f"test -e {data}/trac || {admin} initenv burrow sqlite:db/trac.db &&"
                f" {admin} permission add anonymous TICKET_CREATE TICKET_APPEND; test -e {data}/trac/VERSION",
                f"{self.programs}/tracd --single-env --hostname=127.0.0.1 --port={PORT} {data}/trac")

    def write(self, entrance: Entrance, name: str, user: str) -> Iterator[Write]:
        headers = {**self.COOKIE, **URLENCODED}
        fields = {"__FORM_TOKEN": "token", "field_summary": name, "field_reporter": user, "submit": "1"}
        place, _ = entrance.send("POST /newticket", 303, headers, urllib.parse.urlencode(fields))
        ticket = place.rpartition("/")[2].partition("#")[0]
        yield Write(name, f"/ticket/{ticket}?format=csv", user)
        entrance.send(f"POST /attachment/ticket/{ticket}/", 303, {**self.COOKIE, **MULTIPART},
                      form({"__FORM_TOKEN": "token", "action": "new", "author": user}, "attachment", name))
        yield Write(name, f"/raw-attachment/ticket/{ticket}/{name}.txt", user)

    def has(self, entrance: Entrance, write: Write) -> bool:
        text = entrance.send(f"GET {write.key}", 200, {})[1]
        return text == upload(write.name) if write.key.endswith(".txt") else f",{write.name}," in text


class PocketBase(Recipe):
    """Each write is a record with a file. Its log database replicates too."""

    name = "pocketbase"
    ADMIN = "admin@example.org"

    def __init__(self) -> None:
        self.program = ""

    def install(self, packages: Path) -> None:
        POCKETBASE.prepare(str(packages))
        self.program = POCKETBASE.brings.format(packages=packages)

    def commands(self, data: Path, home: Path) -> tuple[str, str]:
        program = f"{self.program} --dir={data}/pb_data"
        return f"{program} superuser upsert {self.ADMIN} {PASSWORD}", f"{program} serve --http=127.0.0.1:{PORT}"

    def prepare(self, entrance: Entrance) -> None:
        login = entrance.json("POST /api/collections/_superusers/auth-with-password", 200, "",
                              {"identity": self.ADMIN, "password": PASSWORD})
        entrance.send("POST /api/collections", 200, {**JSON, "Authorization": login["token"]}, json.dumps(
            {"name": "notes", "createRule": "", "viewRule": "", "fields": [{"name": "file", "type": "file"}]}))

    def write(self, entrance: Entrance, name: str, user: str) -> Iterator[Write]:
        reply = entrance.send("POST /api/collections/notes/records", 200, MULTIPART, form({}, "file", name))[1]
        record = json.loads(reply)
        yield Write(name, f"{record['id']}/{record['file']}", user)

    def has(self, entrance: Entrance, write: Write) -> bool:
        return entrance.send(f"GET /api/files/notes/{write.key}", 200, {})[1] == upload(write.name)


class MediaWiki(Recipe):
    """Each write creates a page and uploads a file. PHP closes the databases after each request."""

    name = "mediawiki"
    PROGRAM = "/usr/share/mediawiki"
    API = "POST /api.php?format=json"

    def install(self, packages: Path) -> None:
        if not os.path.isdir(self.PROGRAM):
            raise RuntimeError("MediaWiki is missing: apt-get install mediawiki php-sqlite3 php-cli")

    def commands(self, data: Path, home: Path) -> tuple[str, str]:
        (home / "settings.php").write_text(MEDIAWIKI_SETTINGS.format(data=data), encoding="utf-8")
        return (f"test -e LocalSettings.php || php {self.PROGRAM}/maintenance/install.php --dbtype=sqlite"
                f" --dbpath={data}/db --confpath={data} --server=http://127.0.0.1:{PROXY_PORT} --scriptpath=''"
                f" --pass={PASSWORD} Burrow Ann",
                f"MW_CONFIG_FILE={home}/settings.php PHP_CLI_SERVER_WORKERS=3 php -d opcache.enable_cli=1"
                f" -S 127.0.0.1:{PORT} -t {self.PROGRAM}")

    def _call(self, entrance: Entrance, headers: dict[str, str], body: str) -> None:
        reply = entrance.send(self.API, 200, headers, body)[1]
        if '"Success"' not in reply:
            raise Refused(self.API, 200, reply)

    def write(self, entrance: Entrance, name: str, user: str) -> Iterator[Write]:
        anonymous = {"token": "+\\"}
        self._call(entrance, URLENCODED,
                   urllib.parse.urlencode({"action": "edit", "title": name, "text": name, **anonymous}))
        yield Write(name, f"/index.php?action=raw&title={name.capitalize()}", user)
        self._call(entrance, MULTIPART,
                   form({"action": "upload", "filename": f"{name}.txt", **anonymous}, "file", name))
        yield Write(name, f"/img_auth.php/{name.capitalize()}.txt", user)

    def has(self, entrance: Entrance, write: Write) -> bool:
        text = entrance.send(f"GET {write.key}", 200, {})[1]
        return text == (upload(write.name) if write.key.endswith(".txt") else write.name)


class CalibreWeb(PythonRecipe):
    """Each write uploads a book, with one login that must last through all failovers."""

    name, pinned = "calibre-web", pins.CALIBRE_WEB
    cookie = token = ""

    def commands(self, data: Path, home: Path) -> tuple[str, str]:
        (home / "library.py").write_text(CALIBRE_LIBRARY, encoding="utf-8")
        settings = f"export HOME={home} CALIBRE_DBPATH={data} CALIBRE_PORT={PORT} CACHE_DIRECTORY={data}/cache;"
        return (f"{settings} test -e library ||"
                f" {{ {self.programs}/cps -d; {self.programs}/python {home}/library.py; }}",
                f"{settings} {self.programs}/cps -i 127.0.0.1")

    def _browse(self, entrance: Entrance, request: str, status: int, body: str = "") -> None:
        head, page = entrance.exchange(request, status, {"Cookie": self.cookie, **URLENCODED}, body)
        sessions = [field for field in head.get_all("Set-Cookie", []) if field.startswith("session=")]
        self.cookie = sessions[0].partition(";")[0] if sessions else self.cookie
        if found := re.search(r'name="csrf_token" value="([^"]+)"', page):
            self.token = found[1]

    def prepare(self, entrance: Entrance) -> None:
        self._browse(entrance, "GET /login", 200)
        self._browse(entrance, "POST /login", 302, f"username=admin&password=admin123&csrf_token={self.token}")
        self._browse(entrance, "GET /me", 200)

    def write(self, entrance: Entrance, name: str, user: str) -> Iterator[Write]:
        reply = entrance.send("POST /upload", 200, {"Cookie": self.cookie, **MULTIPART},
                              form({"csrf_token": self.token}, "btn-upload", name))[1]
        if not (book := re.search(r"/book/(\d+)", reply)):
            raise Refused("POST /upload", 200, reply)
        yield Write(name, book[1], user)

    def has(self, entrance: Entrance, write: Write) -> bool:
        return entrance.send(f"GET /download/{write.key}/txt", 200, {"Cookie": self.cookie})[1] == upload(write.name)


RECIPES: dict[str, Recipe] = {each.name: each for each in (
    Ntfy(), GiteaPushes(), Synapse(), Prefect(), Chroma(), Trac(), PocketBase(), MediaWiki(), CalibreWeb())}
