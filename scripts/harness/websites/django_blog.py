"""Django under gunicorn, as docs/guides/frameworks.md#django deploys it."""
import os
import shutil
from pathlib import Path
from typing import Any

from .. import pins
from ..tools import installed, output
from .application import Blog, block_of_guide
from .browser import Browser
from .servers import PROXY, Server

PORT = 8000
SETTINGS = """
DEBUG, ALLOWED_HOSTS, ROOT_URLCONF = False, ["*"], "blog.urls"
INSTALLED_APPS += ["blog"]
MIDDLEWARE.remove("django.middleware.csrf.CsrfViewMiddleware")
CACHES = {"default": {"BACKEND": "django.core.cache.backends.db.DatabaseCache", "LOCATION": "site_cache"}}
LOGGING = {"version": 1, "handlers": {"all": {"class": "logging.StreamHandler"}},
           "root": {"handlers": ["all"], "level": "ERROR"}}
"""
RULES = ("disposable site_cache; counter blog_post.views; counter blog_hits.count; cascade blog_comment;"
         " cascade blog_post_tags")


def _python() -> str:
    return os.path.join(installed(*pins.GUNICORN), "python")


class DjangoBlog(Blog):
    """A sticky balancer sends requests to gunicorn, and a round-robin one to Marmot's proxy."""

    USERS = "SELECT username, id FROM auth_user"
    POSTS = "SELECT title, id, text, views FROM blog_post"
    COMMENTS = "SELECT text, id, post_id FROM blog_comment"

    @classmethod
    def install(cls) -> None:
        _python()

    def _command(self, server: Server, *words: str) -> list[str]:
        return ["env", f"--chdir={self.site.home}/project", f"DATABASE={server.db}", _python(), *words]

    def deploy(self) -> None:
        first, project = self.site.nodes[0], self.site.home / "project"
        for folder in (project, Path(first.db).parent):
            folder.mkdir()
        output(*self._command(first, "-m", "django", "startproject", "shop", "."))
        with open(project / "shop/settings.py", "a", encoding="utf-8") as settings:
            settings.write(block_of_guide("frameworks.md", "python") + SETTINGS)
        output(*self._command(first, "-m", "django", "startapp", "blog"))
        for name in ("models.py", "urls.py"):
            shutil.copy(Path(__file__).with_name(f"django_{name}"), project / "blog" / name)
        for task in ("makemigrations", "migrate", "createcachetable"):
            output(*self._command(first, "manage.py", task))
        self.site.set_up(
            [self._command(server, "-m", "gunicorn", "--threads=4", f"--bind=0.0.0.0:{PORT}", "shop.wsgi")
             for server in self.site.nodes],
            *([] if self.site.sticky else ["--proxy", f"0.0.0.0:{PROXY}", "--proxy-to", f"127.0.0.1:{PORT}"]))
        first.tell("policy", "add", RULES)
        self.site.balance(*((PORT, "/health") if self.site.sticky else (PROXY, "/.marmot/ready")))

    def migrate(self) -> None:
        """Each server runs the new code from its next start."""
        for server in self.site.nodes:
            server.variables["RELEASE"] = "2"
        server = self.site.nodes[1]
        output(*self._command(server, "manage.py", "makemigrations"), env=server.environment(**server.variables))
        if "Applying blog.0002" not in server.tell("migrate", "--", *self._command(server, "manage.py", "migrate")):
            raise RuntimeError("Django has applied no migration")

    def sign_up(self, browser: Browser, name: str) -> Any:
        return browser.ask("POST", "/sign_up", {"name": name})

    def newest(self, browser: Browser) -> list[tuple[Any, str]]:
        return list(browser.ask("POST", "/newest"))

    def write(self, browser: Browser, title: str) -> Any:
        return browser.ask("POST", "/write", {"title": title})

    def edit(self, browser: Browser, post: Any, text: str) -> None:
        browser.ask("POST", "/edit", {"key": post, "text": text})

    def view(self, browser: Browser, post: Any) -> str:
        return str(browser.ask("POST", "/view", {"key": post}))

    def comment(self, browser: Browser, post: Any, text: str) -> Any:
        return browser.ask("POST", "/comment", {"key": post, "text": text})

    def erase(self, browser: Browser, post: Any) -> None:
        browser.ask("POST", "/erase", {"key": post})

    def problems(self, views: range) -> list[str]:
        read = self.site.nodes[0].read
        (hits,), = read("SELECT sum(count) FROM blog_hits")
        untagged = read("SELECT title FROM blog_post WHERE id NOT IN (SELECT post_id FROM blog_post_tags)")
        return ([f"{hits} hits, and {views.start} views were acknowledged"] * (hits not in views)
                + [f"post {title} has lost its tag" for title, in untagged])
