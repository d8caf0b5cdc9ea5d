"""What the change feed costs: a bulk load without it, and with each kind of sink."""
import http.server
import statistics
import threading
import time

from ..cluster import Cluster, new_nodes
from ..feeding.progress import await_sink, feed_of, position_of
from ..feeding.sinks import nats_server
from ..node import wait
from ..ports import free_ports
from . import report, speed

LOADS = 3


class Receiver(http.server.BaseHTTPRequestHandler):
    """A webhook that only reads."""

    protocol_version = "HTTP/1.1"

    def do_POST(self):  # pylint: disable=invalid-name
        """One batch."""
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response_only(204)
        self.end_headers()


def fed(nodes):
    """Returns when their mirrors and sinks have everything."""
    for node in nodes:
        wait(lambda n=node, due=position_of(node): feed_of(n)["newest"] >= due, "the mirror")
        for sink in feed_of(node)["sinks"]:
            await_sink(node, sink)


def measure(home, rows, feeding, options):
    """Rows a second until all files have them, and until the feed has; feeding: so many nodes have the options."""
    nodes = new_nodes(home, 3)
    for node in nodes:
        node.create(speed.SCHEMA)
        node.options += options if node.number <= feeding else []
    rates = []
    with Cluster(nodes) as cluster:
        cluster.start()
        for _ in range(1 + LOADS):  # the first one warms the JVM up
            started = time.perf_counter()
            _, took = speed.load(nodes, rows)
            fed(nodes[:feeding])
            rates.append((rows / took, rows / (time.perf_counter() - started)))
    return map(statistics.median, zip(*rates[1:]))


def run(home, options):
    """A new cluster for each."""
    (port,) = free_ports(1)
    with nats_server(home, port), http.server.ThreadingHTTPServer(("127.0.0.1", 0), Receiver) as hook:
        threading.Thread(target=hook.serve_forever, daemon=True).start()
        for number, (what, feeding, *words) in enumerate([
                ("without the feed", 0), ("the feed on one node", 1, "--feed"), ("the feed on all three", 3, "--feed"),
                ("one node, files", 1, f"--sink=a file:{home}/events"),
                ("one node, a webhook", 1, f"--sink=a http://127.0.0.1:{hook.server_port}/"),
                ("one node, NATS JetStream", 1, f"--sink=a nats://127.0.0.1:{port}"),
                ("one node, a snapshot store", 1, f"--snapshot-store={home}/store", "--snapshot-ship-every=500ms")]):
            files, feed = measure(f"{home}/{number}", options.rows, feeding, words)
            report(f"{what}: median of {LOADS} loads", f"{files:,.0f} rows/s to all files"
                   + (f", {feed:,.0f} to the feed's end" if feeding else ""))
