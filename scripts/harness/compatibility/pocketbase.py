"""PocketBase with the migrations of the migration check, through its REST API. Its log database stays local."""
from pathlib import Path

from ..migrating.tools import POCKETBASE, PROJECTS
from .answers import Answers
from .client import Client
from .driver import PASSWORD, Driver

ADMIN = "admin@example.org"


class PocketBase(Driver):
    """Users and records, a collection made at run time, and a login on every copy."""

    name, version = "pocketbase", POCKETBASE.install.rpartition("@v")[2]

    @classmethod
    def install(cls, packages: Path) -> None:
        POCKETBASE.prepare(str(packages))

    def start(self) -> None:
        empty = not self.site.database.stat().st_size
        self.call(*self._command("first", "migrate", "up"))
        if empty:  # without a superuser, `serve` opens a browser
            self.call(*self._command("first", "superuser", "create", ADMIN, PASSWORD))
        self.serve(self.name, self._command("further", "serve", f"--http=127.0.0.1:{self.port}"), self.port)

    def write(self, batch: int) -> Answers:
        api = self._login("_superusers", ADMIN)
        user = api.json("POST", "/users/records", {"id": f"user{batch:011}", "email": f"user{batch}@example.org",
                                                   "password": PASSWORD, "passwordConfirm": PASSWORD})
        notes = [api.json("POST", "/note/records", {"id": f"note{batch:010}{n}", "node": batch, "n": n,
                                                    "headline": f"the {animal} {batch}"})["id"]
                 for n, animal in enumerate(("marmot", "beaver", "otter"))]
        hits = api.json("PATCH", f"/note/records/{notes[0]}", {"hits+": 5})["hits"]
        api.json("DELETE", f"/note/records/{notes[2]}")
        api.json("POST", "", {"name": f"likes{batch}", "type": "base", "fields": [
            {"name": "user", "type": "relation", "collectionId": user["collectionId"]}]})
        api.json("POST", f"/likes{batch}/records", {"user": user["id"]})
        return {"notes": notes, "hits": hits}

    def read(self) -> Answers:
        api = self._login("_superusers", ADMIN)
        user = self._login("users", "user0@example.org")
        return {"collections": [(each["name"], [field["name"] for field in each["fields"]])
                                for each in api.get("?sort=name")["items"]],
                "notes": api.get("/note/records?sort=id")["items"],
                "search": [note["id"] for note in api.get("/note/records?sort=id&filter=headline~'marmot'")["items"]],
                "relation": [like["expand"]["user"]["email"]
                             for like in api.get("/likes1/records?expand=user")["items"]],
                "what a user may list": [each["email"] for each in user.get("/users/records")["items"]]}

    def _command(self, migrations: str, *arguments: str) -> list[str]:
        return [POCKETBASE.brings.format(packages=self.site.packages), *arguments, "--automigrate=false",
                f"--dir={self.link_database('data.db')}", f"--migrationsDir={PROJECTS}/pocketbase/{migrations}"]

    def _login(self, collection: str, email: str) -> Client:
        api = Client(self.port, "/api/collections")
        api.headers["Authorization"] = api.json("POST", f"/{collection}/auth-with-password",
                                                {"identity": email, "password": PASSWORD})["token"]
        return api
