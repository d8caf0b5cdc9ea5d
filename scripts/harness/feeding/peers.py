"""The other side of a sink, on loopback: certificates, a NATS server, HTTP receivers and a browser."""
import contextlib
import http.server
import json
import os
import shutil
import ssl
import threading
import urllib.request
from collections.abc import Callable, Iterator
from typing import Any

from ..ports import free_ports
from ..tools import Service, output

Handler = http.server.BaseHTTPRequestHandler


def nats_server(home: str, port: int, *options: str, program: str = "nats-server") -> Service:
    """With JetStream."""
    return Service(home, "nats-server", [program, "-js", "-a", "127.0.0.1", "-p", str(port), "-sd", home, *options],
                   port)


def certificates(home: str, *hosts: str) -> None:
    """Writes the private authority ca.pem, and HOST.pem with HOST.key for each host."""
    new = ["openssl", "req", "-config", os.devnull, "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
           "-nodes", "-days", "2"]
    output(*new, "-subj", "/CN=Test CA", "-addext", "basicConstraints=critical,CA:TRUE",
           "-keyout", "ca.key", "-out", "ca.pem", cwd=home)
    for host in hosts:
        output(*new, "-subj", f"/CN={host}", "-addext", f"subjectAltName=DNS:{host}", "-CA", "ca.pem",
               "-CAkey", "ca.key", "-keyout", f"{host}.key", "-out", f"{host}.pem", cwd=home)


def reply(request: Handler, status: int, *headers: tuple[str, str]) -> None:
    """Answers without a body."""
    request.send_response_only(status)
    for header in (("Connection", "close"), ("Content-Length", "0"), *headers):
        request.send_header(*header)
    request.end_headers()


def body_of(request: Handler) -> bytes:
    """Reads it."""
    return request.rfile.read(int(request.headers["Content-Length"]))


@contextlib.contextmanager
def receiver(answer: Callable[[Handler], None], certificate: str = "") -> Iterator[int]:
    """Serves POST on the port that it gives; with TLS, if `certificate` is the path of one without its suffix."""
    def post(request: Handler) -> None:
        answer(request)

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), type("Receiver", (Handler,), {"do_POST": post})) as server:
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(f"{certificate}.pem", f"{certificate}.key")
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield server.server_port
        finally:
            server.shutdown()


@contextlib.contextmanager
def chromium(home: str, url: str) -> Iterator[Callable[[str], Any]]:
    """Opens a page; gives a function that runs JavaScript in it."""
    (port,) = free_ports(1)

    def call(path: str, body: object, method: str = "POST") -> Any:
        request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", json.dumps(body).encode(), method=method)
        with urllib.request.urlopen(request, timeout=120) as answer:
            return json.load(answer)["value"]

    arguments = ["--headless=new", "--disable-dev-shm-usage", "--disable-gpu", "--disable-background-networking",
                 "--disable-component-update", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                 f"--user-data-dir={home}/chromium", *(["--no-sandbox"] if os.getuid() == 0 else [])]
    with Service(home, "chromedriver", ["chromedriver", f"--port={port}"], port):
        session = "/session/" + call("/session", {"capabilities": {"alwaysMatch": {
            "goog:chromeOptions": {"binary": shutil.which("chromium"), "args": arguments}}}})["sessionId"]
        try:
            call(f"{session}/url", {"url": url})
            yield lambda script: call(f"{session}/execute/sync", {"script": script, "args": []})
        finally:
            call(session, {}, "DELETE")
