"""FlaskBB under gunicorn, deployed from what `marmot init` prints and nothing else."""
import contextlib
import os
import re
import sqlite3
from pathlib import Path
from typing import Any

from .. import pins
from ..tools import installed, output
from .application import Blog
from .browser import Browser, Refused
from .servers import PROXY, Server, Site

PORT, PASSWORD = 8000, "only-for-this-check"
SETTINGS = f"""
import os
SQLALCHEMY_DATABASE_URI = "sqlite:///" + os.environ["DATABASE"]
SECRET_KEY = WTF_CSRF_SECRET_KEY = "{PASSWORD}"
USE_DEFAULT_LOGGING = RATELIMIT_ENABLED = WTF_CSRF_ENABLED = False
"""
EARLIER_REVISION = "1791294853"  # the oldest schema on which this release serves pages


def _number(kind: str, location: str) -> int:
    if found := re.search(rf"/{kind}/(\d+)", location):
        return int(found[1])
    raise Refused(401 if "/login" in location else 400, f"no new {kind}, but {location!r}")


class FlaskForum(Blog):
    """A post is a topic, and a comment a reply. Every page view writes."""

    USERS = "SELECT username, username FROM users"
    POSTS = "SELECT title, t.id, content, views FROM topics t JOIN posts p ON p.id=first_post_id"
    COMMENTS = "SELECT content, id, topic_id FROM posts"
    NEVER_FAILS = True

    def __init__(self, site: Site) -> None:
        super().__init__(site)
        self.admin = Browser()
        self.topics: dict[int, tuple[str, Browser]] = {}  # the title, and the author

    @classmethod
    def install(cls) -> None:
        installed(*pins.FLASKBB)

    def _command(self, server: Server, program: str, *words: str) -> list[str]:
        return ["env", f"--chdir={self.site.home}", f"DATABASE={server.db}",
                f"FLASKBB_SETTINGS={self.site.home}/forum.cfg", os.path.join(installed(*pins.FLASKBB), program), *words]

    def deploy(self) -> None:
        first = self.site.nodes[0]
        Path(first.db).parent.mkdir()
        (self.site.home / "forum.cfg").write_text(SETTINGS)
        output(*self._command(first, "flaskbb", "install", "-f", "-u", "admin", "-e", "a@example.org", "-p", PASSWORD))
        output(*self._command(first, "flaskbb", "db", "downgrade", EARLIER_REVISION))
        with contextlib.closing(sqlite3.connect(first.db, autocommit=True)) as db:
            db.execute("UPDATE settings SET value='false' WHERE key='ACTIVATE_ACCOUNT'")  # that would send mails
        self.site.set_up([self._command(server, "gunicorn", "--threads=4", f"--bind=127.0.0.1:{PORT}",
                                        "flaskbb:create_app()") for server in self.site.nodes],
                         "--proxy", f"0.0.0.0:{PROXY}", "--proxy-to", f"127.0.0.1:{PORT}")
        self.site.follow_init()
        self.admin.submit("/auth/login", login="admin", password=PASSWORD)

    def migrate(self) -> None:
        server = self.site.primary() or self.site.nodes[1]
        if "Running upgrade" not in server.tell("migrate", "--", "sh", "-c", '"$@" 2>&1', "sh",
                                                *self._command(server, "flaskbb", "db", "upgrade")):
            raise RuntimeError("FlaskBB has applied no migration")

    def sign_up(self, browser: Browser, name: str) -> Any:
        browser.cookies.clear()
        browser.submit("/auth/register", username=name, email=f"{name}@example.org", password=PASSWORD,
                       confirm_password=PASSWORD, language="en", accept_tos="y")
        browser.submit("/auth/login", login=name, password=PASSWORD)
        return name

    def newest(self, browser: Browser) -> list[tuple[Any, str]]:
        return [(int(key), title) for key, title in re.findall(r'/topic/(\d+)-(v\d+x\d+)"', browser.page("/forum/1"))]

    def write(self, browser: Browser, title: str) -> Any:
        key = _number("topic", browser.submit("/1/topic/new", title=title, content=title, submit="y"))
        self.topics[key] = title, browser.copy()
        return key

    def edit(self, browser: Browser, post: Any, text: str) -> None:
        title, author = self.topics[post]
        _number("topic", author.submit(f"/topic/{post}/edit", title=title, content=text, submit="y"))

    def view(self, browser: Browser, post: Any) -> str:
        page = browser.page(f"/topic/{post}")
        if found := re.search(r"<title>\s*(\w+) - Topic", page):
            return found[1]
        raise Refused(404, page)  # its error page has the status 200

    def comment(self, browser: Browser, post: Any, text: str) -> Any:
        return _number("post", browser.submit(f"/topic/{post}", content=text, submit="y"))

    def erase(self, browser: Browser, post: Any) -> None:
        _number("forum", self.admin.copy().submit(f"/topic/{post}/delete"))

    def problems(self, views: range) -> list[str]:
        return []
