"""The command scripts/check nats."""
import os
import shutil
import tempfile
from collections.abc import Iterable

from .. import command, pins
from ..cluster import Cluster, new_nodes
from ..command import expect
from ..node import Node, wait
from ..tools import go_program
from .contracts import add, expect_error, remove
from .jetstream import JetStream, Message
from .progress import await_sink, feed_of

ROWS = 300
NANOS = 10 ** 9


def attach(node: Node, nats: JetStream, stream: str, sink: str) -> None:
    """Adds a sink that publishes the later changes."""
    add(node, f"{sink} {nats.url} stream={stream} subject={stream}.{{table}} from=now")
    wait(lambda: feed_of(node)["sinks"][sink]["node"], f"a node to feed {sink}")


def insert(node: Node, count: int, text: str = "") -> None:
    """Commits rows whose column n counts from 0."""
    node.create(f"WITH RECURSIVE c(n) AS (SELECT 0 UNION ALL SELECT n+1 FROM c LIMIT {count})"
                f" INSERT INTO t(n, text) SELECT n, '{text}' FROM c")


def expect_transaction(what: str, messages: Iterable[Message], rows: int) -> None:
    """The messages are one transaction of `insert`: each event once, in order."""
    found = [message.event.get("status") or message.event["after"]["n"] for message in messages]
    if found != ["BEGIN", *range(rows), "END"]:
        raise RuntimeError(f"{what}: expected a transaction of {rows} rows, got {len(found)} events: {found}")
    print(f"  {what}: {rows} of {rows} rows, each once and in order", flush=True)


def full_stream(node: Node, nats: JetStream) -> None:
    """Refused events arrive when there is room, whether the stream remembers their ids for long or hardly at all."""
    streams = {f"full-{replicas}-{name}": {"num_replicas": replicas, "discard": "new", "duplicate_window": window}
               for replicas in (1, 3) for name, window in (("long", 3600 * NANOS), ("short", NANOS // 10))}
    for stream, settings in streams.items():
        nats.configure("CREATE", stream, max_msgs=50, **settings)
        attach(node, nats, stream, stream)
    insert(node, ROWS)
    for stream in streams:
        expect_error(node, stream, "maximum messages exceeded")
    for stream, settings in streams.items():
        nats.configure("UPDATE", stream, **settings)
    for stream in streams:
        await_sink(node, stream)
        expect_transaction(stream, nats.messages(stream), ROWS)


def shared_stream(node: Node, nats: JetStream) -> None:
    """Two sinks publish the same events to the same subjects at once."""
    sinks = {f"{name}-{replicas}": f"shared-{replicas}" for replicas in (1, 3) for name in ("left", "right")}
    for sink, stream in sinks.items():
        nats.configure("CREATE", stream, num_replicas=int(stream[-1]))
        attach(node, nats, stream, sink)
    insert(node, ROWS)
    for sink, stream in sinks.items():
        await_sink(node, sink)
        expect_transaction(sink, (one for one in nats.messages(stream) if f"/{sink}/" in one.headers), ROWS)
    conditional = [one for one in nats.messages("shared-3") if "Nats-Expected" in one.headers]
    expect("messages that each replica could judge differently", f"[{len(conditional)}]", "[0]")


def oversized_event(node: Node, nats: JetStream) -> None:
    """An event that cannot be stored stops the sink until the limit is raised."""
    limits = {"size": "max_msg_size", "bytes": "max_bytes"}
    for stream, limit in limits.items():
        nats.configure("CREATE", stream, num_replicas=3, **{limit: 4000})
        attach(node, nats, stream, stream)
    insert(node, 2, "x" * 5000)
    for stream, limit in limits.items():
        expect_error(node, stream, f"raise {limit} of the stream {stream}")
        nats.configure("UPDATE", stream, num_replicas=3)
        await_sink(node, stream)
        expect_transaction(f"after {limit} is raised", nats.messages(stream), 2)


def restored_image(node: Node, nats: JetStream) -> None:
    """A server that returns from a disk image uses its positions again, for other rows."""
    nats.configure("CREATE", "image", duplicate_window=3600 * NANOS)
    attach(node, nats, "image", "image")
    node.stop()
    image = shutil.move(node.home, tempfile.mkdtemp(dir=os.path.dirname(node.home)))
    for text in ("before", "after"):
        shutil.copytree(image, node.home)
        Cluster([node]).start()
        wait(lambda: not feed_of(node)["waiting"], "the feed")
        insert(node, ROWS, text)
        await_sink(node, "image")
        if text == "before":
            node.stop()
            shutil.rmtree(node.home)
    expect_transaction("after the restore", nats.messages("image")[ROWS + 2:], ROWS)


def killed_leader(node: Node, nats: JetStream) -> None:
    """The stream's leader dies during a transaction. An event that was in flight may come twice."""
    nats.configure("CREATE", "killed", num_replicas=3)
    attach(node, nats, "killed", "killed")
    leader = nats.servers[nats.info("killed")["cluster"]["leader"]]
    insert(node, 10 * ROWS)
    wait(lambda: nats.info("killed")["state"]["messages"], "the first event", pause=0.01)
    leader.kill()
    await_sink(node, "killed")
    first_copies = {message.event["id"]: message for message in nats.messages("killed")}
    expect_transaction("without the leader", first_copies.values(), 10 * ROWS)
    leader.start()


SCENARIOS = {"full": full_stream, "shared": shared_stream, "oversized": oversized_event, "image": restored_image,
             "killed": killed_leader}


def main() -> None:
    """scripts/check nats."""
    parser = command.parser("check nats", """\
Feeds clusters of an old and a current NATS server, which it builds with Go. Streams are full, shared by two sinks or too
small for an event; the node returns from a disk image; a stream's leader is killed.
Exit code 0: each stream has every event, in order.""")
    parser.add_argument("scenarios", nargs="*", help=f"any of {', '.join(SCENARIOS)}; by default all")
    parser.add_argument("--old-only", action="store_true", help="build and use only the old server")
    options = parser.parse_args()
    names = command.scenarios(parser, options.scenarios, SCENARIOS, options.dir)
    with command.folder(options.dir, "feed") as home, Cluster(new_nodes(home, 1, "--shards=1", "--feed")) as cluster:
        (node,) = cluster.nodes
        node.create("CREATE TABLE t(id INTEGER PRIMARY KEY, n, text)")
        cluster.start()
        wait(lambda: not feed_of(node)["waiting"], "the feed")
        for pin in pins.NATS_SERVERS[:1] if options.old_only else pins.NATS_SERVERS:
            version = pin.rpartition("@")[2]
            print(f"NATS {version}", flush=True)
            with JetStream(f"{home}/{version}", go_program(pin, "nats-server")) as nats:
                nats.start()
                for name in names:
                    SCENARIOS[name](node, nats)
                    remove(node, *feed_of(node)["sinks"])
