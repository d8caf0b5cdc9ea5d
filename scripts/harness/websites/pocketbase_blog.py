"""PocketBase, as docs/guides/pocketbase.md deploys it."""
import os
import tempfile
from pathlib import Path
from typing import Any

from ..migrating.tools import POCKETBASE
from ..tools import output
from .application import Blog, block_of_guide
from .browser import Browser, Refused
from .servers import PROXY, Server, Site

PORT = 8090
PACKAGES = os.path.join(tempfile.gettempdir(), f"marmot-tools-{os.getuid()}-go")
ADMIN, PASSWORD = "admin@example.org", "only-for-this-check"
ATTEMPTS = 20
FOR_USERS = dict.fromkeys(("listRule", "viewRule", "createRule", "updateRule", "deleteRule"), '@request.auth.id != ""')


def _repeated(browser: Browser, method: str, path: str, body: object) -> Any:
    """As the guide advises, if another write has come between."""
    for _ in range(ATTEMPTS - 1):
        try:
            return browser.ask(method, path, body)
        except Refused as e:
            if e.status != 400:
                raise
    return browser.ask(method, path, body)


class PocketBaseBlog(Blog):
    """Both balancers send requests to Marmot's proxy. After the migration, edits write only the new field."""

    USERS = "SELECT name, id FROM users"
    POSTS = "SELECT title, id, coalesce(nullif(revision, ''), text), views FROM posts"
    COMMENTS = "SELECT text, id, post FROM comments"

    def __init__(self, site: Site) -> None:
        super().__init__(site)
        self.admin = Browser()
        self.edited = "text"

    @classmethod
    def install(cls) -> None:
        POCKETBASE.prepare(PACKAGES)

    @staticmethod
    def _command(server: Server, *words: str) -> list[str]:
        return [POCKETBASE.brings.format(packages=PACKAGES), *words, f"--dir={os.path.dirname(server.db)}",
                "--automigrate=false"]

    def deploy(self) -> None:
        for server in self.site.nodes:
            hooks = Path(server.home, "pb_hooks")
            hooks.mkdir()
            (hooks / "marmot.pb.js").write_text(block_of_guide("pocketbase.md", "js"))
        output(*self._command(self.site.nodes[0], "superuser", "create", ADMIN, PASSWORD))
        self.site.set_up([self._command(server, "serve", f"--http=127.0.0.1:{PORT}") for server in self.site.nodes],
                         "--proxy", f"0.0.0.0:{PROXY}", "--proxy-to", f"127.0.0.1:{PORT}")
        self.site.balance(PROXY, "/.marmot/ready")
        self._log_in(self.admin, "_superusers", ADMIN)
        _repeated(self.admin, "PATCH", "/api/settings", {"batch": {"enabled": True, "maxRequests": 9, "timeout": 30}})
        text = {"name": "text", "type": "text"}
        posts = self._create("posts", text, {"name": "title", "type": "text"}, {"name": "views", "type": "number"},
                             {"name": "updated", "type": "autodate", "onCreate": True, "onUpdate": True})
        self._create("comments", text, {"name": "post", "type": "relation", "collectionId": posts, "required": True,
                                        "cascadeDelete": True})
        self.site.settle()
        self.site.nodes[0].tell("policy", "add", "counter", "posts.views")

    def _create(self, name: str, *fields: object) -> Any:
        return _repeated(self.admin, "POST", "/api/collections", {"name": name, "fields": fields, **FOR_USERS})["id"]

    @staticmethod
    def _log_in(browser: Browser, collection: str, email: str) -> None:
        browser.headers["Authorization"] = browser.ask("POST", f"/api/collections/{collection}/auth-with-password",
                                                       {"identity": email, "password": PASSWORD})["token"]

    def migrate(self) -> None:
        fields = self.admin.ask("GET", "/api/collections/posts")["fields"]
        _repeated(self.admin, "PATCH", "/api/collections/posts",
                  {"fields": [*fields, {"name": "revision", "type": "text"}]})
        self.site.settle()
        self.edited = "revision"

    def sign_up(self, browser: Browser, name: str) -> Any:
        browser.headers.pop("Authorization", None)
        user = browser.ask("POST", "/api/collections/users/records", {
            "name": name, "email": f"{name}@example.org", "password": PASSWORD, "passwordConfirm": PASSWORD})
        self._log_in(browser, "users", f"{name}@example.org")
        return user["id"]

    def newest(self, browser: Browser) -> list[tuple[Any, str]]:
        posts = browser.ask("GET", "/api/collections/posts/records?sort=-updated&perPage=9")["items"]
        return [(post["id"], post["title"]) for post in posts]

    def write(self, browser: Browser, title: str) -> Any:
        return browser.ask("POST", "/api/collections/posts/records", {"title": title, "text": title})["id"]

    @staticmethod
    def _update(browser: Browser, post: Any, values: dict[str, object]) -> Any:
        request = {"method": "PATCH", "url": f"/api/collections/posts/records/{post}", "body": values}
        browser.ask("GET", str(request["url"]))  # a batch answers 400 for a missing record too
        return _repeated(browser, "POST", "/api/batch", {"requests": [request]})[0]["body"]

    def edit(self, browser: Browser, post: Any, text: str) -> None:
        self._update(browser, post, {self.edited: text})

    def view(self, browser: Browser, post: Any) -> str:
        return str(self._update(browser, post, {"views+": 1})["title"])

    def comment(self, browser: Browser, post: Any, text: str) -> Any:
        return browser.ask("POST", "/api/collections/comments/records", {"post": post, "text": text})["id"]

    def erase(self, browser: Browser, post: Any) -> None:
        browser.ask("DELETE", f"/api/collections/posts/records/{post}")

    def problems(self, views: range) -> list[str]:
        """Closes the posts to users through one server, and asks each."""
        users = [Browser() for _ in self.site.nodes]
        for number, user in enumerate(users):
            self.sign_up(user, f"last{number}")
        _repeated(self.admin, "PATCH", "/api/collections/posts", {"listRule": None})
        self.site.settle()
        found = []
        for user in users * len(users):
            try:
                self.newest(user)
                found.append(f"{user.server} lists a closed collection")
            except Refused as e:
                if e.status != 403:
                    raise
        return found
