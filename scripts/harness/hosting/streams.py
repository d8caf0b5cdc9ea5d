"""The command scripts/check streams."""
import contextlib
import re
import resource
import socket
import sys
import time
from pathlib import Path

from .. import command
from ..command import expect
from ..directories.hosts import Host, Site, seconds
from ..tools import output
from . import subscriptions

WANTED, BATCH = 10_000, 100
REQUEST = (b"GET /events HTTP/1.1\r\nHost: example.org\r\nAccept: text/event-stream\r\nAccept-Language: en\r\n"
           b"User-Agent: " + b"x" * 120 + b"\r\nCookie: session=" + b"x" * 200 + b"\r\n\r\n")
WEBSOCKET = REQUEST.replace(b"Accept: text/event-stream", b"Connection: Upgrade\r\nUpgrade: websocket")


def _read(stream: socket.socket, end: bytes) -> bytes:
    text = b""
    while not re.search(end, text):
        if not (part := stream.recv(4096)):
            raise RuntimeError(f"a stream has ended after {text!r}")
        text += part
    return text


def _heap(host: Host) -> str:
    """Of the live objects."""
    jcmd = Path(f"/proc/{host.process.pid}/exe").resolve().with_name("jcmd")
    return f"{int(output(jcmd, str(host.process.pid), 'GC.class_histogram').split()[-1]) >> 20} MiB"


def _fill(entry: Host, primary: Host, least: int) -> None:
    """Subscribes up to the limit."""
    with contextlib.ExitStack() as stack:
        streams: list[socket.socket] = []
        refusal = b""
        while not refusal:
            batch = [stack.enter_context(socket.create_connection(("127.0.0.1", entry.proxy), 40))
                     for _ in range(BATCH)]
            for number, stream in enumerate(batch):
                stream.sendall(REQUEST if number % 2 else WEBSOCKET)
            for stream in batch:
                if b":open" in (text := _read(stream, b":open|not sent")):
                    streams.append(stream)
                else:
                    refusal = text
        if len(streams) < least:
            raise RuntimeError(f"only {len(streams)} streams were accepted: {refusal!r}")
        expect(f"beyond {len(streams)} streams through {entry.name}", refusal.decode(), "HTTP/1.1 503")
        expect("status", str(entry.status()["warnings"]), "turned clients away")
        for stream in streams[least:]:
            stream.close()
        time.sleep(11)  # idle, through two polls of each forwarded stream
        print(f"  {least} streams: a heap of {_heap(entry)}, on the primary {_heap(primary)};"
              f" another request takes {seconds(lambda: entry.request('GET', '/')):.2f} s", flush=True)
        entry.request("POST", "/")
        took = seconds(lambda: [_read(stream, b"news") for stream in streams[:least]])
        print(f"  an event reaches all in {took:.1f} s", flush=True)


def main() -> None:
    """scripts/check streams."""
    options = command.parser("check streams", """\
Holds 10,000 idle event streams and WebSockets with default options, through a standby and on the primary. The primary
needs two file descriptors for each, and gets fewer streams if the hard limit does not allow that.""").parse_args()
    files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
    with command.folder(options.dir, "check") as home, \
            Site(Path(home), f"{sys.executable} {subscriptions.__file__}") as site:
        site.start()
        primary = site.primary()
        _fill(site.hosts[primary.number % 3], primary, WANTED)
        time.sleep(5)  # until the proxies have closed them
        _fill(primary, primary, min(WANTED, files // 2 - 700))
