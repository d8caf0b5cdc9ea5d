"""Holds one node against what NATS, webhook receivers, browsers and OpenTelemetry expect of it."""
import asyncio
import base64
import contextlib
import glob
import importlib
import json
import logging
import os
import pathlib
import site
import ssl
import time
import urllib.parse
from collections import defaultdict
from typing import Any

from ..cluster import Cluster, new_nodes
from ..command import expect
from ..node import Node, wait
from ..ports import free_ports
from .peers import Handler, body_of, certificates, chromium, nats_server, receiver, reply
from .progress import await_sink, feed_of

SCHEMA = """CREATE TABLE 注文(v); CREATE TABLE 顧客(v); CREATE TABLE "order items"(v); CREATE TABLE bulk(v);
INSERT INTO 注文 VALUES(1); INSERT INTO 顧客 VALUES(1); INSERT INTO "order items" VALUES(1);
WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n LIMIT 100) INSERT INTO bulk SELECT hex(zeroblob(1000)) FROM n;
CREATE TABLE huge(v); INSERT INTO huge VALUES(hex(zeroblob(600000))); CREATE TABLE live(v);"""
SMALL = "tables=注文,顧客,order?items"
TOKEN = "a token"
WHSEC = "whsec_" + base64.b64encode(bytes(range(224, 256))).decode()
BODY_LIMIT = 40_000
VARIABLES = {
    **{f"MARMOT_SINK_{name}_SECRET": TOKEN
       for name in ("FIRST", "SECOND", "OWNED", "ASTRAY", "CLASH", "LARGE", "MISNAMED", "UNTRUSTED")},
    "MARMOT_SINK_SIGNED_SECRET": WHSEC, "OTEL_METRIC_EXPORT_INTERVAL": "1000", "OTEL_SERVICE_NAME": "till",
    "OTEL_RESOURCE_ATTRIBUTES": "team=a%2Cb+c",
}


def add(node: Node, definition: str) -> None:
    """Adds a sink."""
    node.ask("/api/v1/feed/add?" + urllib.parse.urlencode({"sink": definition}), 30, "POST")


def remove(node: Node, *names: str) -> None:
    """Removes sinks."""
    for name in names:
        node.ask(f"/api/v1/feed/remove?name={name}", 30, "POST")


def expect_error(node: Node, name: str, words: str) -> None:
    """The sink fails, and `marmot feed status` says why."""
    def error() -> str:
        return str(feed_of(node)["sinks"][name]["error"])

    with contextlib.suppress(TimeoutError):  # the comparison says more
        wait(lambda: words in error(), name, 30, 0.1)
    expect(f"sink {name}", error(), words)


async def streams(home: str, port: int, **new: str) -> dict[str, list[str]]:
    """The subject of each message, by stream; first creates the streams in `new`, each with its subject."""
    logging.getLogger("asyncio").setLevel(logging.ERROR)  # the client provokes a warning when it closes TLS
    context = ssl.create_default_context(cafile=f"{home}/ca.pem")
    context.load_cert_chain(f"{home}/client.pem", f"{home}/client.key")
    async with await importlib.import_module("nats").connect(
            f"tls://localhost:{port}", tls=context, token=TOKEN, allow_reconnect=False) as client:
        server = client.jetstream()
        for name, subject in new.items():
            await server.add_stream(name=name, subjects=[subject])
        return {info.config.name: [(await server.get_msg(info.config.name, number + 1)).subject
                                   for number in range(info.state.messages)] for info in await server.streams_info()}


def check_nats(node: Node, home: str) -> None:
    """TLS with a private authority and a client certificate, several sinks, and table names."""
    port, other = free_ports(2)
    tls = f"ca={home}/ca.pem cert={home}/client.pem key={home}/client.key {SMALL}"
    with nats_server(f"{home}/nats", port, "--auth", TOKEN, "--tlsverify", f"--tlscacert={home}/ca.pem",
                     f"--tlscert={home}/localhost.pem", f"--tlskey={home}/localhost.key"), \
            nats_server(f"{home}/elsewhere", other, "-DV", "--tls", f"--tlscert={home}/elsewhere.test.pem",
                        f"--tlskey={home}/elsewhere.test.key") as elsewhere:
        asyncio.run(streams(home, port, owned="owned.>"))
        add(node, f"owned tls://localhost:{port} {tls} stream=owned subject=owned.{{cluster}}.{{table}}")
        add(node, f"astray tls://localhost:{port} {tls} stream=owned subject=astray.{{table}}")
        add(node, f"misnamed tls://localhost:{other} {tls}")
        add(node, f"by-address tls://127.0.0.1:{port} {tls}")
        add(node, f"untrusted tls://localhost:{port}")
        add(node, f"cleartext nats://my_app:{other}")
        add(node, f"first tls://localhost:{port} {tls}")
        await_sink(node, "first", 30)
        add(node, f"second tls://localhost:{port} {tls}")
        add(node, f"clash tls://localhost:{port} {tls} subject=marmot.shop.{{table}}")
        add(node, f"large tls://localhost:{port} {tls},huge subject=large.{{table}}")
        expect_error(node, "misnamed", "No subject alternative DNS name matching localhost")
        expect("the server with another name", f"{elsewhere.said().count('CONNECT')} logins", "0 logins")
        expect_error(node, "by-address", "name the host in the URL")
        expect_error(node, "untrusted", "name the authority with ca=FILE")
        expect_error(node, "cleartext", "SSL required by server")
        expect_error(node, "clash", "overlap with those of the stream shop-first")
        expect_error(node, "large", "raise the server's max_payload")
        expect_error(node, "astray", "takes the subjects astray.*")
        await_sink(node, "owned", 30)
        await_sink(node, "second", 30)
        remove(node, *set(feed_of(node)["sinks"]) - {"second"})
        node.ask("/api/v1/feed/replay?name=second&from=snapshot", 30, "POST")  # it finds its stream again
        await_sink(node, "second", 30)
        remove(node, "second")
        found = asyncio.run(streams(home, port))
    tables = ["_transaction", "_schema", "order_items", "%E6%B3%A8%E6%96%87", "%E9%A1%A7%E5%AE%A2", "_transaction"]
    for stream, wanted in (("shop-first", [f"marmot.shop.{table}" for table in tables]),
                           ("owned", [f"owned.shop.{table}" for table in tables]),
                           ("shop-second", [f"marmot-second.shop.{table}" for table in tables] * 2)):
        if found[stream] != wanted:
            raise RuntimeError(f"the stream {stream} has {found[stream]} in place of {wanted}")
        print(f"  the stream {stream}: {len(wanted)} messages, such as {wanted[3]}")


class Webhooks:
    """Receivers that differ by their path."""

    def __init__(self) -> None:
        self.taken: dict[str, list[Any]] = defaultdict(list)
        self.arrivals: dict[str, list[float]] = defaultdict(list)

    def answer(self, request: Handler) -> None:
        """One request."""
        way, large = request.path[1:], int(request.headers["Content-Length"]) > BODY_LIMIT
        self.arrivals[way].append(time.monotonic())
        if way == "abrupt" and large:
            return
        body = body_of(request)
        if way == "signed":
            importlib.import_module("standardwebhooks").Webhook(WHSEC).verify(body, dict(request.headers))
        if way == "busy" and len(self.arrivals[way]) == 1:
            reply(request, 429, ("Retry-After", "3"))
        elif way in ("narrow", "blocked") and large:
            reply(request, 413)
        else:
            self.taken[way] += json.loads(body)
            reply(request, 204)


def check_webhooks(node: Node, home: str) -> None:
    """TLS, signatures, and receivers that push back."""
    hooks = Webhooks()
    with receiver(hooks.answer, f"{home}/localhost") as port, \
            receiver(hooks.answer, f"{home}/elsewhere.test") as other, receiver(hooks.answer) as plain:
        add(node, f"compose http://my_app:{plain}/compose {SMALL}")
        for way, options in {"signed": SMALL, "busy": SMALL, "narrow": "tables=bulk", "abrupt": "tables=bulk",
                             "blocked": "tables=huge", "orders": "tables=注文 format=cloudevents from=oldest",
                             "customers": "tables=顧客 format=cloudevents from=oldest"}.items():
            add(node, f"{way} https://localhost:{port}/{way} ca={home}/ca.pem {options}")
        add(node, f"misnamed https://localhost:{other}/misnamed ca={home}/ca.pem")
        add(node, f"untrusted https://localhost:{port}/untrusted")
        node.create("BEGIN; INSERT INTO 注文 VALUES(2); INSERT INTO 顧客 VALUES(2); COMMIT")
        expect_error(node, "misnamed", "No subject alternative DNS name matching localhost")
        expect_error(node, "untrusted", "name the authority with ca=FILE")
        expect_error(node, "blocked", "raise its body limit")
        for way in ("signed", "busy", "narrow", "abrupt", "orders", "customers", "compose"):
            await_sink(node, way, 60)
        remove(node, *feed_of(node)["sinks"])
    expect("requests despite a refused certificate", str({"misnamed", "untrusted"} & set(hooks.arrivals)), "set()")
    expect("a whsec_ secret", f"verified: {hooks.taken['signed'][-1]['status']}", "verified: END")
    expect("Retry-After", f"honoured: {hooks.arrivals['busy'][1] - hooks.arrivals['busy'][0] >= 3}", "honoured: True")
    for way in ("narrow", "abrupt"):
        numbers = [int(event["id"].split(":")[1]) for event in hooks.taken[way]]
        expect(f"a body limit, {way}", f"each event once: {numbers == list(range(103))}", "each event once: True")
    names = [(event["source"], event["id"]) for event in hooks.taken["orders"] + hooks.taken["customers"]]
    expect("CloudEvents of two filters", f"{len(set(names))} of {len(names)} differ", "6 of 6 differ")


def check_browser(node: Node, home: str) -> None:
    """An EventSource that has seen no event yet misses none while the node restarts."""
    subscribe = """const [name, from] = ["%s", "%s"], seen = window[name] = [];
        const source = window[name + "Source"] = new EventSource("/api/v1/changes?tables=live&from=" + from);
        source.onmessage = message => seen.push(JSON.parse(message.data).after?.v ?? "");"""
    with chromium(home, f"http://127.0.0.1:{node.pane}/healthz") as run:
        run(subscribe % ("early", "now"))
        wait(lambda: run("return earlySource.readyState") == 1, "the browser to subscribe", 30)
        position = feed_of(node)["newest"]
        node.stop()
        node.create("INSERT INTO live VALUES('written meanwhile')")
        node.start()
        wait(lambda: answers(node), "the control API", 60, 0.01)
        run(subscribe % ("starting", position))  # at once: a reconnect may miss the time before the feed is open
        for name in ("early", "starting"):
            with contextlib.suppress(TimeoutError):
                wait(lambda name=name: run(f"return {name}.length || {name}Source.readyState == 2"), name, 60, 0.2)
            expect(f"EventSource, {name}", run(f"return {name}.join('')"), "written meanwhile")


def answers(node: Node) -> bool:
    """Whether its control API is open."""
    try:
        return bool(node.ask("/healthz"))
    except OSError:
        return False


def check_otlp(body: bytes) -> None:
    """Reads an export with the classes of OpenTelemetry."""
    service = importlib.import_module("opentelemetry.proto.collector.metrics.v1.metrics_service_pb2")
    export = service.ExportMetricsServiceRequest.FromString(body).resource_metrics[0]
    found = " ".join(f"{one.key}={one.value.string_value}" for one in export.resource.attributes)
    for wanted in ("service.name=till", "service.namespace=shop", "team=a,b+c"):
        expect("OTLP", found, wanted)


def check(home: str, tools: str) -> None:
    """tools: the folder with the programs of a virtual environment that has the clients."""
    site.addsitedir(glob.glob(f"{tools}/../lib/python*/site-packages")[0])
    os.makedirs(home)
    certificates(home, "localhost", "elsewhere.test", "client")
    exports = []

    def collect(request: Handler) -> None:
        exports.append(body_of(request))
        reply(request, 200)

    with receiver(collect) as collector:
        (node,) = new_nodes(home, 1, "--cluster=shop", "--shards=1", "--feed",
                            f"--otlp-url=http://my_app:{collector}/v1/metrics")
        pathlib.Path(home, "hosts").write_text("127.0.0.1 localhost my_app\n", "ascii")
        node.variables = VARIABLES | {"JAVA_TOOL_OPTIONS": f"-Djdk.net.hosts.file={home}/hosts"}
        node.create(SCHEMA)
        with Cluster([node]) as cluster:
            cluster.start()
            wait(lambda: not feed_of(node)["waiting"], "the feed")
            check_nats(node, home)
            check_webhooks(node, home)
            wait(lambda: exports, "an export of metrics", 30)
            check_otlp(exports[-1])
            check_browser(node, home)
