"""Writes that several active copies get wrong: each takes the next number, path, key or job."""
import sqlite3
import urllib.parse
from typing import Iterator

from .. import pins
from ..compatibility import huey
from ..compatibility.client import Client, Refused
from ..compatibility.driver import PASSWORD, Supervisable
from ..compatibility.gitea import Gitea
from ..compatibility.jupyterhub import JupyterHub
from ..compatibility.wagtail import Wagtail, page_id
from ..tools import installed
from . import judge
from .judge import Write
from .workload import USERS, Entrance, Workload

HUEY_WORKERS = 2
# Wagtail changes its tree in several statements. Without this, a kill or a second thread breaks it on a plain file.
ATOMIC_REQUESTS = """\
DATABASES["default"].update(ATOMIC_REQUESTS=True, OPTIONS={"transaction_mode": "IMMEDIATE", "timeout": 20})
"""


class Issues(Workload):
    """Three users open issues in one repository."""

    driver = Gitea
    rows = """SELECT issue.name, issue.id || ' #' || "index", user.name
              FROM issue LEFT JOIN user ON user.id = poster_id"""

    def __init__(self) -> None:
        self.tokens: dict[str, str] = {}

    def seed(self, copy: Supervisable) -> None:
        assert isinstance(copy, Gitea)
        for user in USERS:
            copy.call(*copy.command("admin", "user", "create", f"--username={user}", f"--password={PASSWORD}",
                                    f"--email={user}@example.org", "--must-change-password=false"))
            self.tokens[user] = copy.call(*copy.command("admin", "user", "generate-access-token",
                                                        f"--username={user}", "--raw")).split()[-1]
        Client(copy.port, "/api/v1", {"Authorization": f"token {self.tokens['ann']}"}).json(
            "POST", "/user/repos", {"name": "burrow"})

    def write(self, entrance: Entrance, name: str, user: str) -> Iterator[Write]:
        issue = entrance.json("POST /api/v1/repos/ann/burrow/issues", 201, self.tokens[user], {"title": name})
        yield Write(name, f"{issue['id']} #{issue['number']}", user)

    def invariants(self, db: sqlite3.Connection, _starts: int) -> list[str]:
        return judge.issue_numbers(db)


class Pages(Workload):
    """Three editors add pages below the home page."""

    driver = Wagtail
    rows = """SELECT slug, page.id, username
              FROM wagtailcore_page page LEFT JOIN auth_user ON auth_user.id = owner_id"""

    def __init__(self) -> None:
        self.headers: dict[str, dict[str, str]] = {}
        self.home = 0

    def seed(self, copy: Supervisable) -> None:
        assert isinstance(copy, Wagtail)
        copy.call(*copy.manage("shell", "-c", f"for name in {USERS}: User.objects.create_superuser("
                                              f"name, password='{PASSWORD}')"))
        for user in USERS:
            browser = copy.login(user)
            session, token = browser.cookie("sessionid"), browser.cookie("csrftoken")
            self.headers[user] = {"Cookie": f"sessionid={session}; csrftoken={token}", "X-CSRFToken": token,
                                  "Content-Type": "application/x-www-form-urlencoded"}
            self.home = page_id(browser, "Home")
        with open(copy.site.shared / "mysite/mysite/settings/local.py", "a", encoding="utf-8") as settings:
            settings.write(ATOMIC_REQUESTS)

    def write(self, entrance: Entrance, name: str, user: str) -> Iterator[Write]:
        editor, _ = entrance.send(f"POST /admin/pages/add/home/homepage/{self.home}/", 302, self.headers[user],
                                  urllib.parse.urlencode({"title": name, "slug": name}))
        yield Write(name, editor.removeprefix("/admin/pages/").removesuffix("/edit/"), user)

    def invariants(self, db: sqlite3.Connection, _starts: int) -> list[str]:
        return judge.page_tree(db)


class Tokens(Workload):
    """Each new user gets a token. JupyterHub reuses the id of a user that it has lost."""

    driver = JupyterHub
    rows = """SELECT name, name, name FROM users UNION ALL
              SELECT note, 'a' || api_tokens.id, name FROM api_tokens LEFT JOIN users ON users.id = user_id
              WHERE user_id IS NOT NULL"""

    def write(self, entrance: Entrance, name: str, user: str) -> Iterator[Write]:
        entrance.json(f"POST /hub/api/users/{name}", 201, PASSWORD)
        yield Write(name, name, name)
        token = entrance.json(f"POST /hub/api/users/{name}/tokens", 201, PASSWORD, {"note": f"token-{name}"})
        yield Write(f"token-{name}", token["id"], name, token["token"])

    def ask(self, entrance: Entrance, write: Write) -> list[str]:
        if not write.secret:
            return []
        try:
            user = entrance.json("GET /hub/api/user", 200, write.secret)["name"]
        except Refused as e:
            return [f"{write.name} does not log in: {e}"]
        return [] if user == write.owner else [f"{write.name} logs in as {user}"]


class OrderDesk(huey.Huey):
    """Huey's consumer beside the web server of projects/huey/orders.py."""

    port_count = 1

    def configure(self) -> list[list[str]]:
        consumer = super().configure()[0][0]
        return [[consumer, "orders.queue", f"--workers={HUEY_WORKERS}", "--max-delay=0.2"],
                [f"{installed(*pins.HUEY)}/python", "-c", "import orders; orders.main()", str(self.port)]]

    def start(self) -> None:
        self.serve("web", self.configure()[1], self.port)


class Orders(Workload):
    """Each order has a job."""

    driver = OrderDesk
    rows = "SELECT name, id, owner FROM orders"

    def write(self, entrance: Entrance, name: str, user: str) -> Iterator[Write]:
        yield Write(name, entrance.send(f"POST /{user}/{name}", 201, {})[1], user)

    def invariants(self, db: sqlite3.Connection, starts: int) -> list[str]:
        return judge.shipments(db, HUEY_WORKERS * (starts - 1))


WORKLOADS: dict[str, Workload] = {each.driver.name: each for each in (Issues(), Pages(), Tokens(), Orders())}
