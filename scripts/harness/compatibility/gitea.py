"""Gitea, through its REST API. The repositories are in the shared folder."""
import base64
import os
import shutil
from pathlib import Path

from .. import pins
from ..migrating.tools import Package
from .answers import Answers, Key
from .client import Client
from .driver import PASSWORD, Supervisable

VERSION = pins.version(pins.GITEA)
PROGRAM = f"gitea-{VERSION}/bin/gitea"
PACKAGE = Package(f"micromamba create -q -y -p {{packages}}/gitea-{VERSION} -c conda-forge {pins.GITEA}",
                  f"{{packages}}/{PROGRAM}")
CONFIGURATION = """\
I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = {root}
WORK_PATH = {site.home}
[database]
DB_TYPE = sqlite3
PATH = {site.database}
SQLITE_TIMEOUT = 20000
[repository]
ROOT = {site.shared}/repositories
[indexer]
ISSUE_INDEXER_TYPE = db
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = {port}
DOMAIN = 127.0.0.1
DISABLE_SSH = true
OFFLINE_MODE = true
[security]
INSTALL_LOCK = true
SECRET_KEY = {secret}
[oauth2]
JWT_SIGNING_PRIVATE_KEY_FILE = {site.shared}/jwt.pem
[cron.update_checker]
ENABLED = false
"""


class Gitea(Supervisable):
    """Users, repositories with commits, labels, issues and comments."""

    name, version = "gitea", VERSION

    @classmethod
    def install(cls, packages: Path) -> None:
        if not (packages / PROGRAM).exists() and not shutil.which("micromamba"):
            raise RuntimeError("micromamba is missing, which installs Gitea from conda-forge; put it on the PATH, or"
                               f" put Gitea {VERSION} at {packages / PROGRAM}")
        PACKAGE.prepare(str(packages))

    def configure(self) -> list[list[str]]:
        configuration = self.site.home / "app.ini"
        if not configuration.exists():  # Gitea adds its own secrets
            configuration.write_text(CONFIGURATION.format(root=os.geteuid() == 0, site=self.site, port=self.port,
                                                          secret=PASSWORD), encoding="utf-8")
        self.environment["HOME"] = str(self.site.home)
        return [self.command("web")]

    def start(self) -> None:
        self.serve(self.name, self.configure()[0], self.port)

    def write(self, batch: int) -> Answers:
        if batch == 0:
            self.call(*self.command("admin", "user", "create", "--admin", "--username=ann", f"--password={PASSWORD}",
                                     "--email=ann@example.org", "--must-change-password=false"))
        api, repository = self._api(), f"/repos/ann/project{batch}"
        user = api.json("POST", "/admin/users",
                        {"username": f"user{batch}", "email": f"user{batch}@example.org", "password": PASSWORD})
        created = api.json("POST", "/user/repos", {"name": f"project{batch}", "auto_init": True, "readme": "Default"})
        api.json("POST", f"{repository}/contents/main.py", {"content": base64.b64encode(b"print(1)\n").decode()})
        api.json("PUT", f"{repository}/collaborators/user{batch}", {"permission": "write"})
        label = api.json("POST", f"{repository}/labels", {"name": "bug", "color": "#ee0701"})
        issues = [api.json("POST", f"{repository}/issues", {"title": f"{animal} {batch}", "body": f"about a {animal}",
                                                            "labels": [label["id"]], "assignees": [f"user{batch}"]})
                  for animal in ("marmot", "beaver", "otter", "vole")]
        api.json("POST", f"{repository}/issues/1/comments", {"body": f"seen in burrow {batch}"})
        api.json("PATCH", f"{repository}/issues/2", {"title": f"busy beaver {batch}", "state": "closed"})
        self._flush()
        api.json("DELETE", f"{repository}/issues/3")
        self._flush()
        return {"user": Key("user", user["id"]), "repository": Key("repository", created["id"]),
                "issues": [(Key("issue", issue["id"]), issue["number"]) for issue in issues]}

    def read(self) -> Answers:
        api = self._api()
        repositories = api.get("/repos/search?sort=alpha&order=asc")["data"]
        answers: Answers = {
            "users": [(Key("user", user["id"]), user["login"]) for user in api.get("/admin/users")],
            "repositories": [(Key("repository", each["id"]), each["full_name"], each["open_issues_count"])
                             for each in repositories],
            "search": sorted((Key("issue", issue["id"]), issue["title"])
                             for issue in api.get("/repos/issues/search?q=burrow&state=all"))}
        for name in (each["full_name"] for each in repositories):
            answers[f"issues of {name}"] = sorted(
                (Key("issue", issue["id"]), issue["number"], issue["title"], issue["state"], issue["comments"],
                 issue["assignee"]["login"], [Key("label", label["id"]) for label in issue["labels"]])
                for issue in api.get(f"/repos/{name}/issues?state=all"))
            answers[f"comments of {name}"] = [(Key("comment", comment["id"]), comment["body"])
                                              for comment in api.get(f"/repos/{name}/issues/comments")]
            answers[f"code of {name}"] = (api.send("GET", f"/repos/{name}/raw/main.py"),
                                          api.get(f"/repos/{name}/languages"))
        return answers

    def command(self, *arguments: str) -> list[str]:
        """A call of the `gitea` program."""
        return [str(self.site.packages / PROGRAM), "--config", str(self.site.home / "app.ini"), *arguments]

    def _api(self) -> Client:
        return Client(self.port, "/api/v1",
                      {"Authorization": "Basic " + base64.b64encode(f"ann:{PASSWORD}".encode()).decode()})

    def _flush(self) -> None:
        """Waits for the rows that background queues write, such as notifications."""
        self.call(*self.command("manager", "flush-queues"))
