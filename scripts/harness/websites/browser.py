"""Requests through the balancer, with cookies."""
import http.client
import json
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
        self.headers = {"Content-Type": "application/json"}
        self.server = ""  # which gave the last response

    def ask(self, method: str, path: str, body: object = None) -> Any:
        """The JSON of a successful response."""
        cookies = "; ".join(f"{name}={value}" for name, value in self.cookies.items() if value)
        connection = http.client.HTTPConnection("127.0.0.1", BALANCER, timeout=120)
        try:
            connection.request(method, path, json.dumps(body or {}), {**self.headers, "Cookie": cookies})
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
        if response.status >= 300:
            raise Refused(response.status, text)
        return json.loads(text or "{}")
