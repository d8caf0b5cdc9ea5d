"""An HTTP client for one application on loopback, with cookies."""
import http.cookiejar
import json
import urllib.error
import urllib.parse
import urllib.request
from typing import Any

TIMEOUT = 120  # seconds


class Refused(RuntimeError):
    """The application answered with an error status."""

    def __init__(self, request: str, status: int, body: str) -> None:
        super().__init__(f"{request}: status {status}: {body[:600]}")
        self.status = status


class Client:
    """Paths are relative to `prefix`; `headers` go with every request."""

    def __init__(self, port: int, prefix: str = "", headers: dict[str, str] | None = None) -> None:
        self.base = f"http://127.0.0.1:{port}{prefix}"
        self.headers = headers or {}
        self.cookies = http.cookiejar.CookieJar()
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                                  urllib.request.HTTPCookieProcessor(self.cookies))

    def send(self, method: str, path: str, body: bytes | None = None, content_type: str = "text/plain") -> str:
        """The body of the response, after redirects."""
        headers = self.headers | ({} if body is None else {"Content-Type": content_type})
        try:
            with self.opener.open(urllib.request.Request(self.base + path, body, headers, method=method),
                                  timeout=TIMEOUT) as response:
                return str(response.read().decode())
        except urllib.error.HTTPError as e:
            raise Refused(f"{method} {path}", e.code, e.read().decode(errors="replace")) from e

    def json(self, method: str, path: str, body: object = None) -> Any:
        """Sends and receives JSON; None for an empty response."""
        text = self.send(method, path, None if body is None else json.dumps(body).encode(), "application/json")
        return json.loads(text or "null")

    def get(self, path: str) -> Any:
        """Receives JSON."""
        return self.json("GET", path)

    def submit(self, path: str, fields: dict[str, str]) -> str:
        """Posts a form."""
        return self.send("POST", path, urllib.parse.urlencode(fields).encode(), "application/x-www-form-urlencoded")

    def cookie(self, name: str) -> str:
        """The value of a cookie that the application must have set."""
        for cookie in self.cookies:
            if cookie.name == name and cookie.value:
                return cookie.value
        raise RuntimeError(f"{self.base} set no cookie {name}")
