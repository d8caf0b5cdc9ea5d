"""The command scripts/check operating."""
import http.server
import json
import os
import pathlib
import queue
import signal
import subprocess
import threading

from . import command, pins
from .cluster import Cluster, new_nodes
from .command import expect
from .node import LAUNCHER, SCRIPTS, marmot, wait
from .tools import installed, output

SCHEMA = """CREATE TABLE a(id INTEGER PRIMARY KEY, v); CREATE TABLE b(id INTEGER PRIMARY KEY, v);
CREATE TABLE large(id INTEGER PRIMARY KEY, v);"""
FILL = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n LIMIT {}) INSERT INTO {} SELECT i, '{}' FROM n;"
READ_OTLP = """import sys
from opentelemetry.proto.collector.metrics.v1.metrics_service_pb2 import ExportMetricsServiceRequest as Request
for metric in Request.FromString(sys.stdin.buffer.read()).resource_metrics[0].scope_metrics[0].metrics:
    print(metric.name, *(point.as_double for point in metric.gauge.data_points))"""


class Collector(http.server.BaseHTTPRequestHandler):
    """Keeps what nodes send by OTLP."""

    bodies = queue.LifoQueue()

    def do_POST(self):  # pylint: disable=invalid-name
        """One export."""
        self.bodies.put(self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response_only(200)
        self.end_headers()


def examples(tools):
    """The examples for containers, and completion in real shells."""
    dist = os.path.join(os.path.dirname(SCRIPTS), "node", "app", "src", "dist")
    output(f"{tools}/hadolint", "Dockerfile", cwd=dist)
    output(f"{tools}/kubernetes-validate", "--strict", "kubernetes.yaml", "kubernetes-primary.yaml", cwd=dist)
    output(f"{tools}/check-jsonschema", "--builtin-schema=vendor.compose-spec", "compose.yaml", cwd=dist)
    path = {**os.environ, "PATH": SCRIPTS + os.pathsep + os.environ["PATH"]}
    expect("fish", output("fish", "-c", "marmot completion fish | source; complete -C 'marmot certs node --ho'",
                          env=path), "--host")
    for shell in ("bash", "zsh"):
        expect(shell, output(shell, "-c", "source <(marmot completion); complete -p", env=path), "_complete_marmot")


def conflicts(cluster, config):
    """A smaller conflict log by SIGHUP, and its filters."""
    first, second = cluster.nodes
    config.write_text("max-conflicts: 120\n")
    first.process.send_signal(signal.SIGHUP)
    wait(lambda: "configuration read again" in pathlib.Path(first.log).read_text("utf-8"), "the reload", 20)
    for table, rows in (("a", 150), ("b", 20)):
        second.kill()
        for node in cluster.nodes:
            node.create(FILL.format(rows, table, node.name * 40))
        second.start()
        cluster.await_ready()
        wait(lambda: first.barrier(30), "a barrier")
    pane = f"--pane=127.0.0.1:{first.pane}"
    wait(lambda: len(first.conflicts()) == 120, "the oldest conflicts to be archived", 20)
    for filters, count in (([], 120), (["--archived"], 50), (["--table=B"], 20),
                           (["--reason=deleted"], 0), (["--origin=3"], 0)):
        lines = marmot("conflicts", "--json", "--limit=500", pane, *filters).splitlines()
        expect(f"conflicts {filters}", f"has {len(lines)} lines", f"has {count} lines")
    widest = max(map(len, marmot("conflicts", pane, MARMOT_COLUMNS="70").splitlines()))
    expect("on a narrow terminal", f"has {widest} columns", "has 70 columns")


def long_work(nodes):
    """A comparison that waits for a node is cancelled; the next one shows a bar on a terminal."""
    first, second = nodes
    pane = f"--pane=127.0.0.1:{first.pane}"
    second.pause()
    with subprocess.Popen([LAUNCHER, "verify", pane], stderr=subprocess.PIPE, text=True) as verify:
        wait(lambda: json.loads(first.ask("/api/v1/work"))["work"], "the comparison", 20)
        marmot("work", "--cancel=verify", pane)
        expect("a comparison", verify.communicate()[1], "Verify was cancelled")
    second.resume()
    wait(lambda: first.barrier(30), "a barrier")
    shown = output("script", "-qec", f"stty cols 100; '{LAUNCHER}' verify {pane}", os.devnull, stdin=subprocess.DEVNULL)
    expect("on a terminal", shown, "% reading the rows")


def description(tools, home):
    """Requests that are made from the description of the API get the answers that it describes."""
    nodes = new_nodes(os.path.join(home, "alone"), 1, "--shards=1")
    nodes[0].create(SCHEMA)
    with Cluster(nodes) as cluster:
        cluster.start()
        # These wait for long, make a thousand shards, or write wherever they are told.
        told = output(f"{tools}/schemathesis", "run", f"http://127.0.0.1:{nodes[0].pane}/api/v1/openapi.json",
                      "--exclude-operation-id-regex=^(Wait|Stream|Changes|SetShards|SaveSnapshot)$", "--seed=1",
                      "--phases=coverage,fuzzing", "--max-examples=30", "--no-color",
                      "--checks=not_a_server_error,status_code_conformance,content_type_conformance,"
                      "response_schema_conformance,negative_data_rejection,unsupported_method", cwd=home)
        print("  schemathesis:", *(line.strip() for line in told.splitlines() if "generated" in line))


def main():
    """scripts/check operating."""
    parser = command.parser("check operating", """\
Holds the API against its description with schemathesis, reads OTLP with the classes of OpenTelemetry, lints the
examples for containers, and tries shells and a terminal. Needs fish, zsh and the built jar. Exit code 0: all work.""")
    options = parser.parse_args()
    with command.folder(options.dir, "check") as home, http.server.HTTPServer(("127.0.0.1", 0), Collector) as collector:
        tools = installed(*pins.VALIDATORS)
        examples(tools)
        threading.Thread(target=collector.serve_forever, daemon=True).start()
        os.environ["OTEL_METRIC_EXPORT_INTERVAL"] = "1000"
        config = pathlib.Path(home, "marmot.yaml")
        config.touch()
        nodes = new_nodes(home, 2, "--shards=1", f"--config={config}")
        nodes[0].options.append(f"--otlp-url=http://127.0.0.1:{collector.server_port}/v1/metrics")
        for node in nodes:
            node.create(SCHEMA + FILL.format(1_500_000, "large", "x"))
        with Cluster(nodes) as cluster:
            cluster.start()
            conflicts(cluster, config)
            long_work(nodes)
            expect("OTLP", output(f"{tools}/python", "-c", READ_OTLP, input=Collector.bodies.get(timeout=70)),
                   "marmot.conflicts 120.0")
        description(tools, home)
    print("operating: ok")
