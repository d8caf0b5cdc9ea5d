"""JupyterHub with its default proxy, through its REST API and its login form. It starts no notebook servers."""
import json
from pathlib import Path

from .. import pins
from ..migrating.tools import Package
from ..node import wait
from ..tools import installed
from .answers import Answers, Key
from .client import Client
from .driver import PASSWORD, START_LIMIT, Supervisable

PROXY = Package("npm install --no-audit --no-fund --no-update-notifier --prefix {packages}/jupyterhub"
                f" {pins.JUPYTERHUB_PROXY}", "{packages}/jupyterhub/node_modules/.bin/configurable-http-proxy")


class JupyterHub(Supervisable):
    """Users, groups and API tokens, and a login on every copy."""

    name, version = "jupyterhub", pins.version(pins.JUPYTERHUB[0])
    port_count = 3

    @classmethod
    def install(cls, packages: Path) -> None:
        installed(*pins.JUPYTERHUB)
        PROXY.prepare(str(packages))

    def configure(self) -> list[list[str]]:
        _, hub_port, proxy_port = self.site.ports
        configuration = self.site.home / "jupyterhub_config.json"
        configuration.write_text(json.dumps({
            "JupyterHub": {
                "db_url": f"sqlite:///{self.site.database}", "cookie_secret_file": f"{self.site.shared}/cookie_secret",
                "bind_url": f"http://127.0.0.1:{self.port}", "hub_bind_url": f"http://127.0.0.1:{hub_port}",
                "authenticator_class": "dummy", "services": [{"name": "check", "api_token": PASSWORD}],
                "load_roles": [{"name": "admin", "services": ["check"]}]},
            "DummyAuthenticator": {"password": PASSWORD, "allow_all": True},
            "ConfigurableHTTPProxy": {"should_start": False, "api_url": f"http://127.0.0.1:{proxy_port}"},
        }), encoding="utf-8")
        self.environment["CONFIGPROXY_AUTH_TOKEN"] = PASSWORD
        return [[PROXY.brings.format(packages=self.site.packages), "--ip=127.0.0.1", f"--port={self.port}",
                 "--api-ip=127.0.0.1", f"--api-port={proxy_port}"],
                [f"{installed(*pins.JUPYTERHUB)}/jupyterhub", f"--config={configuration}"]]

    def start(self) -> None:
        _, hub_port, proxy_port = self.site.ports
        for name, command, port in zip(("proxy", self.name), self.configure(), (proxy_port, hub_port)):
            self.serve(name, command, port)
        proxy = Client(proxy_port, "/api", {"Authorization": f"token {PASSWORD}"})
        wait(lambda: "/" in proxy.get("/routes"), "the hub to add its route", START_LIMIT)

    def write(self, batch: int) -> Answers:
        api = self._api(PASSWORD)
        ann, bob, eve = (f"{name}{batch}" for name in ("ann", "bob", "eve"))
        users = api.json("POST", "/users", {"usernames": [ann, bob, eve]})
        api.json("POST", f"/groups/team{batch}", {"users": [ann, bob, eve]})
        api.json("PATCH", f"/users/{bob}", {"name": f"robert{batch}", "admin": True})
        api.json("DELETE", f"/users/{eve}")
        token = api.json("POST", f"/users/{ann}/tokens", {"note": f"laptop {batch}"})
        (self.site.shared / f"token{batch}").write_text(token["token"], encoding="utf-8")
        return {"users": [user["name"] for user in users], "token": _token(token["id"])}

    def read(self) -> Answers:
        api, browser = self._api(PASSWORD), Client(self.port, "/hub")
        browser.send("GET", "/login")
        browser.submit("/login?next=/hub/home",
                       {"username": "ann0", "password": PASSWORD, "_xsrf": browser.cookie("_xsrf")})
        owners = [self._api(path.read_text(encoding="utf-8")).get("/user")
                  for path in sorted(self.site.shared.glob("token*"))]
        return {"users": [(user["name"], user["admin"], user["groups"], sorted(user["roles"]))
                          for user in api.get("/users")],
                "groups": [(group["name"], sorted(group["users"])) for group in api.get("/groups")],
                "owners of tokens": [(owner["name"], _token(owner["token_id"])) for owner in owners],
                "login": browser.get(f"/api/user?_xsrf={browser.cookie('_xsrf')}")["name"]}

    def _api(self, token: str) -> Client:
        return Client(self.port, "/hub/api", {"Authorization": f"token {token}"})


def _token(api_id: str) -> Key:
    return Key("token", int(api_id.removeprefix("a")))
