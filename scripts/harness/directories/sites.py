"""Real applications with their default settings and a large database."""
import contextlib
import os
import sqlite3
from pathlib import Path
from urllib.parse import urlencode

from .. import pins
from ..tools import installed, output
from .hosts import Host, fill

FORM = {"Content-Type": "application/x-www-form-urlencoded"}
VIEWS = """
from django.contrib.auth.models import User
from django.core.files.storage import default_storage
from django.http import HttpResponse
from django.views.decorators.csrf import csrf_exempt

@csrf_exempt
def create(request):
    for file in request.FILES.values():
        default_storage.save("uploads/" + file.name, file)
    return HttpResponse(User.objects.create(username=request.POST["name"]).id)

urlpatterns.append(path("create", create))
"""


def _multipart(fields: dict[str, str], name: str, content: bytes) -> tuple[bytes, dict[str, str]]:
    boundary = os.urandom(16).hex()
    start = f"--{boundary}\r\nContent-Disposition: form-data; name="
    text = "".join(f'{start}"{field}"\r\n\r\n{value}\r\n' for field, value in fields.items())
    text += f'{start}"file"; filename="{name}"\r\nContent-Type: application/octet-stream\r\n\r\n'
    return (text.encode() + content + f"\r\n--{boundary}--\r\n".encode(),
            {"Content-Type": f"multipart/form-data; boundary={boundary}"})


def _column(database: Path, query: str) -> set[str]:
    with contextlib.closing(sqlite3.connect(database, timeout=60)) as db:
        if (verdict := db.execute("PRAGMA quick_check").fetchone()[0]) != "ok":
            raise RuntimeError(f"{database} is damaged: {verdict}")
        return {value for (value,) in db.execute(query)}


class Django:
    """What startproject makes, with one more view."""

    page = "/admin/login/"

    def __init__(self) -> None:
        self.python = f"{installed(*pins.DJANGO)}/python"
        self.command = f"{self.python} manage.py runserver --noreload 127.0.0.1:$PORT"

    def install(self, data: Path, mib: int) -> None:
        """Expired sessions give the database its size."""
        output(self.python, "-m", "django", "startproject", "shop", data)
        with open(data / "shop" / "urls.py", "a", encoding="utf-8") as urls:
            urls.write(VIEWS)
        output(self.python, data / "manage.py", "migrate")
        fill(data / "db.sqlite3", "INSERT INTO django_session SELECT printf('%08d', i), data, '2000-01-01'", mib)

    @staticmethod
    def write(host: Host, name: str) -> None:
        """Creates a user."""
        host.request("POST", "/create", urlencode({"name": name}).encode(), FORM)

    @staticmethod
    def upload(host: Host, name: str, content: bytes) -> None:
        """Creates a user with a file."""
        host.request("POST", "/create", *_multipart({"name": name}, name, content))

    @staticmethod
    def names(data: Path) -> set[str]:
        """Of all writes and uploads."""
        return _column(data / "db.sqlite3", "SELECT username FROM auth_user")

    @staticmethod
    def content(data: Path, name: str) -> bytes:
        """Of an upload."""
        return (data / "uploads" / name).read_bytes()


class Fossil:
    """Its server forks for each request. Local clients need no login."""

    page = "/timeline?n=5"
    command = "env FOSSIL_HOME=.. fossil server --nojail --localhost --localauth --port $PORT site.fossil"

    @staticmethod
    def install(data: Path, mib: int) -> None:
        """A table with Fossil's prefix for extensions gives the database its size."""
        output("fossil", "init", "-A", "admin", data / "site.fossil",
               env={**os.environ, "FOSSIL_HOME": str(data.parent)})
        fill(data / "site.fossil", "CREATE TABLE fx_ballast(data); INSERT INTO fx_ballast SELECT data", mib)

    def write(self, host: Host, name: str) -> None:
        """Sends a chat message. Concurrent edits of the wiki fail also on a plain file."""
        self.upload(host, name, b"")

    @staticmethod
    def upload(host: Host, name: str, content: bytes) -> None:
        """The same with a file, which goes into the database."""
        body, headers = _multipart({"msg": name}, name, content)
        host.request("POST", "/chat-send", body, {**headers, "Referer": f"http://127.0.0.1:{host.proxy}/chat"})

    @staticmethod
    def names(data: Path) -> set[str]:
        """Of all writes and uploads."""
        return _column(data / "site.fossil", "SELECT xmsg FROM chat")

    @staticmethod
    def content(data: Path, name: str) -> bytes:
        """Of an upload."""
        with contextlib.closing(sqlite3.connect(data / "site.fossil", timeout=60)) as db:
            return bytes(db.execute("SELECT file FROM chat WHERE xmsg = ?", [name]).fetchone()[0])
