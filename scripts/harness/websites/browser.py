"""Requests through the balancer, with cookies."""
import http.client
import json
import urllib.parse
from typing import Any

from .servers import BALANCER


class Refused(RuntimeError):
    """The request has had no effect."""

    def __init__(self, status: int, text: str) -> None:
        super().__init__(f"{status} {text[:300]}")
        self.status = status


class Unknown(RuntimeError):
    """The request may take effect, also later."""


class Browser:
    """Confined to one thread."""

    def __init__(self) -> None:
        self.cookies: dict[str, str] = {}
        self.headers: dict[str, str] = {}
        self.server = ""  # which gave the last response

    def copy(self) -> "Browser":
        """Another one with this login."""
        other = Browser()
        other.cookies = dict(self.cookies)
        return other

    def ask(self, method: str, path: str, body: object = None) -> Any:
        """The JSON of a successful response."""
        return json.loads(self._send(method, path, json.dumps(body or {}), "application/json")[0] or "{}")

    def page(self, path: str) -> str:
        """A redirect counts as a lost login."""
        text, location = self._send("GET", path, None, "text/plain")
        if location:
            raise Refused(401, f"{path} leads to {location}")
        return text

    def submit(self, path: str, **fields: str) -> str:
        """Posts a form, and returns where the redirect leads."""
        text, location = self._send("POST", path, urllib.parse.urlencode(fields), "application/x-www-form-urlencoded")
        if not location:
            raise Refused(400, text)
        return location

    def _send(self, method: str, path: str, body: str | None, kind: str) -> tuple[str, str]:
        cookies = "; ".join(f"{name}={value}" for name, value in self.cookies.items() if value)
        connection = http.client.HTTPConnection("127.0.0.1", BALANCER, timeout=120)
        try:
            connection.request(method, path, body, {**self.headers, "Content-Type": kind, "Cookie": cookies})
            response = connection.getresponse()
            text = response.read().decode()
        except (OSError, http.client.HTTPException) as e:
            raise Unknown(repr(e)) from e
        finally:
            connection.close()
        self.server = response.headers.get("Served-By", "")
        for cookie in response.headers.get_all("Set-Cookie", []):
            name, _, value = cookie.partition(";")[0].partition("=")
            self.cookies[name] = value.strip('"')
        if response.status >= 500 and response.headers.get("Marmot-Outcome") != "not-sent":
            raise Unknown(f"{response.status} {text[:300]}")
        if response.status >= 400:
            raise Refused(response.status, text)
        return text, response.headers.get("Location", "")
