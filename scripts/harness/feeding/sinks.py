"""The command scripts/check feed."""
import contextlib
import glob
import json
import os
import pathlib
import random
import time
from collections import Counter

from .. import command, pins
from ..applications import Applications
from ..cluster import Cluster, new_nodes
from ..command import expect
from ..node import wait
from ..ports import free_ports
from ..program import failures
from ..tools import Service, installed, output
from . import contracts, shop
from .follower import Follower
from .peers import nats_server
from .progress import await_sink, feed_of

SECRETS = {"MARMOT_SINK_BUS_SECRET": "a token", "MARMOT_SINK_HOOK_SECRET": "a key"}


def follow_files(folder, path):
    """Makes a file of what a sink of files has got; returns the ids of the events."""
    follower, ids = Follower(path), []
    for name in sorted(glob.glob(f"{folder}/*.jsonl*")):
        text = output("zstdcat", name) if name.endswith(".zst") else pathlib.Path(name).read_text("utf-8", "replace")
        for line in text.split("\n")[:-1]:
            event = json.loads(line)
            follower.take(event)
            ids.append(event["id"])
    follower.db.close()
    return ids


def faults(cluster, services, files, seconds):
    """Kills each program at least once, while the schema changes."""
    end, deck, migrations, kills = time.monotonic() + seconds, [], list(shop.MIGRATIONS), Counter()
    while deck or time.monotonic() < end:
        deck = deck or random.sample(cluster.nodes + services, len(cluster.nodes + services))
        if ended := failures(cluster.nodes + services):
            raise RuntimeError("; ".join(ended))
        victim = deck.pop()
        kills[victim.name] += victim.kill()
        if migrations:
            cluster.nodes[0].create(migrations.pop(0))
        for _ in range(random.choice([10, 80])):  # the longer time lets another node take its sinks
            if torn := [path for path in files if os.path.exists(path) and shop.balance(path)]:
                raise RuntimeError(f"a transaction is torn in {torn}")
            time.sleep(0.1)
        victim.start()
        cluster.await_ready()
    print(f"  killed: {dict(kills)}")


def commands(home, nodes):
    """What an operator does."""
    first, second, _ = nodes
    expect("feed list", second.tell("feed", "list"), "compress=zstd")
    expect("watch", second.tell("watch", "--table=latest", "--from=snapshot", "--count=1"), 'row latest {"id":2}')
    expect("feed remove", second.tell("feed", "remove", "hook"), "hook is removed")
    first.tell("feed", "add", "calm", f"file:{home}/calm")
    await_sink(first, "calm")
    feeder = nodes[feed_of(first)["sinks"]["calm"]["node"] - 1]
    with Applications(nodes, shop.write):
        time.sleep(2)
        feeder.stop()
        feeder.start()
        Cluster(nodes).await_ready()
    await_sink(first, "calm")
    ids = follow_files(f"{home}/calm", f"{home}/calm.db")
    shop.expect_equal("a sink whose node was stopped", f"{home}/calm.db", shop.contents(first.db))
    print(f"  of its {len(ids)} events {len(ids) - len(set(ids))} came twice")
    first.tell("feed", "replay", "calm", "--from=snapshot")
    await_sink(first, "calm")
    snapshots = {id.split(":")[2] for id in follow_files(f"{home}/calm", f"{home}/calm.db") if id.count(":") == 2}
    expect("feed replay", f"{len(snapshots)} snapshots", "2 snapshots")
    expect("feed status", second.tell("feed", "status"), "calm")


def compare(consumers, wanted):
    """Gives the consumers time to read what they were sent."""
    with contextlib.suppress(TimeoutError):  # the comparison says more
        wait(lambda: failures(consumers.values()) or all(shop.contents(path) == wanted for path in consumers),
             "the consumers", 60, 1)
    if ended := failures(consumers.values()):
        raise RuntimeError("; ".join(ended))
    for path, consumer in consumers.items():
        shop.expect_equal(consumer.name, path, wanted)


def main():
    """scripts/check feed."""
    parser = command.parser("check feed", """\
Keeps four SQLite files equal to a cluster from its change feed alone: through NATS JetStream, a webhook, files and a
subscription. Nodes, the NATS server and the consumers are killed meanwhile. Before that, holds one node against the
contracts of other systems: TLS, signatures, size limits, EventSource and OTLP.
Needs nats-server, zstd, openssl, chromium and chromedriver.
Exit code 0: all are equal, value by value, and no transaction was missing, torn or out of order.""")
    parser.add_argument("--seconds", type=float, default=20, help="how long the kills last at least (%(default)s)")
    parser.add_argument("--contracts", action="store_true", help="check only the contracts")
    options = parser.parse_args()
    os.environ.update(SECRETS)
    with command.folder(options.dir, "feed") as home, contextlib.ExitStack() as stack:
        tools = installed(*pins.FEED_CLIENTS)
        contracts.check(f"{home}/contracts", tools)
        if options.contracts:
            return
        python = os.path.join(tools, "python")
        bus, hook = free_ports(2)
        nodes = new_nodes(home, 3, "--cluster=shop", f"--sink=log file:{home}/log rotate-size=1MiB compress=zstd")
        for node in nodes:
            node.create(shop.SCHEMA + "INSERT INTO note VALUES('before Marmot')")
        consumers = {f"{home}/{way}.db": Service(home, way, [
            python, "-m", f"{__package__}.consumers", way, f"{home}/{way}.db", *map(str, ports)]) for way, ports in
            {"jetstream": [bus], "webhook": [hook], "subscription": [node.pane for node in nodes]}.items()}
        cluster = stack.enter_context(Cluster(nodes))
        cluster.start()
        with Applications(nodes, shop.write) as load:
            wait(lambda: not any(feed_of(node)["waiting"] for node in nodes), "the feed")
            services = [stack.enter_context(one) for one in (
                nats_server(home, bus, "--auth", SECRETS["MARMOT_SINK_BUS_SECRET"]), *consumers.values())]
            nodes[1].tell("feed", "add", "bus", f"nats://127.0.0.1:{bus}", "subject=marmot.{cluster}.{table}.{shard}")
            nodes[2].tell("feed", "add", "hook", f"http://127.0.0.1:{hook}/", "format=cloudevents", "batch=300")
            faults(cluster, services, consumers, options.seconds)
        for sink in ("log", "bus", "hook"):
            await_sink(nodes[0], sink)
        wanted = shop.contents(nodes[0].db)
        expect("the cluster", f"{len(wanted['ledger']) // 2} transactions",
               f"{sum(load.results.values())} transactions")
        compare(consumers, wanted)
        follow_files(f"{home}/log", f"{home}/files.db")
        shop.expect_equal("files", f"{home}/files.db", wanted)
        commands(home, nodes)
