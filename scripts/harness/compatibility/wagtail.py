"""The site that `wagtail start` generates, through the forms of its admin interface."""
import re
from pathlib import Path
from typing import Any, Iterator

from .. import pins
from ..tools import installed
from .answers import Answers, Key
from .client import Client
from .driver import PASSWORD, Supervisable

LOCAL_SETTINGS = """\
import os
from .base import DATABASES
DATABASES["default"]["NAME"] = os.environ["DATABASE"]
WAGTAIL_ENABLE_UPDATE_CHECK = False
WAGTAIL_GRAVATAR_PROVIDER_URL = None
"""


class Wagtail(Supervisable):
    """Pages with revisions, the search index, and a login on every copy."""

    name, version = "wagtail", pins.version(pins.WAGTAIL[0])

    @classmethod
    def install(cls, packages: Path) -> None:
        installed(*pins.WAGTAIL)

    def configure(self) -> list[list[str]]:
        project = self.site.shared / "mysite"
        if not project.exists():
            project.mkdir()
            self.call(f"{installed(*pins.WAGTAIL)}/wagtail", "start", "mysite", str(project))
            (project / "mysite/settings/local.py").write_text(LOCAL_SETTINGS, encoding="utf-8")
        return [self.manage("runserver", "--noreload", f"127.0.0.1:{self.port}")]

    def start(self) -> None:
        (server,) = self.configure()
        self.call(*self.manage("migrate", "--noinput"))
        self.serve(self.name, server, self.port)

    def write(self, batch: int) -> Answers:
        if batch == 0:
            self.environment["DJANGO_SUPERUSER_PASSWORD"] = PASSWORD
            self.call(*self.manage("createsuperuser", "--noinput", "--username=ann", "--email=ann@example.org"))
        admin = self.login()
        home = page_id(admin, "Home")
        for animal in ("marmot", "beaver", "otter"):
            _submit(admin, f"/admin/pages/add/home/homepage/{home}/",
                    {"title": f"The {animal} {batch}", "slug": f"{animal}-{batch}", "action-publish": "yes"})
        marmot, beaver, otter = (page_id(admin, f"The {animal} {batch}") for animal in ("marmot", "beaver", "otter"))
        _submit(admin, f"/admin/pages/{beaver}/edit/",
                {"title": f"The marmot's neighbour {batch}", "slug": f"neighbour-{batch}", "action-publish": "yes"})
        _submit(admin, f"/admin/pages/{otter}/delete/", {})
        return {"pages": [Key("page", page) for page in (home, marmot, beaver, otter)]}

    def read(self) -> Answers:
        admin, visitor = self.login(), Client(self.port)
        hits, moved = visitor.send("GET", "/search/?query=marmot"), visitor.send("GET", "/beaver-0/")
        return {
            "pages": [(Key("page", page["id"]), page["title"], page["meta"]["status"], children)
                      for page, children in _pages(admin)],
            "search": sorted(re.findall(r'<h4><a href="([^"]*)">([^<]*)', hits)),
            "redirect of the old slug": re.findall(r"<title>\s*(.*?)\s*</title>", moved, re.DOTALL)[:1]}

    def manage(self, *arguments: str) -> list[str]:
        """A call of the site's manage.py."""
        return [f"{installed(*pins.WAGTAIL)}/python", str(self.site.shared / "mysite/manage.py"), *arguments]

    def login(self, user: str = "ann") -> Client:
        """A browser with a session."""
        admin = Client(self.port)
        admin.send("GET", "/admin/login/")
        _submit(admin, "/admin/login/", {"username": user, "password": PASSWORD})
        admin.cookie("sessionid")
        return admin


def _submit(admin: Client, path: str, fields: dict[str, str]) -> None:
    admin.submit(path, fields | {"csrfmiddlewaretoken": admin.cookie("csrftoken")})


def _pages(admin: Client, top: int = 1) -> Iterator[tuple[dict[str, Any], int]]:
    """A page and those below it, each with its number of children. Page 1 is the root."""
    explored = admin.get(f"/admin/api/explorer/{top}/")
    yield explored["page"], explored["children"]["count"]
    for child in explored["children"]["items"]:
        yield from _pages(admin, child["id"])


def page_id(admin: Client, title: str) -> int:
    """The id of the page with this title."""
    return int({page["title"]: page["id"] for page, _ in _pages(admin)}[title])
