"""Programs that keep a file equal, each by one way of the feed. Arguments: the way, the file, and ports."""
# pylint: disable=import-error  # scripts/check feed installs the clients
import asyncio
import http.client
import http.server
import itertools
import json
import os
import random
import sys
import time
import urllib.request

import nats
from nats.js.api import AckPolicy, ConsumerConfig, DeliverPolicy
from standardwebhooks import Webhook

from .follower import Follower


async def read_stream(follower, port):
    """Until the server is gone."""
    client = await nats.connect(f"nats://127.0.0.1:{port}", allow_reconnect=False,
                                token=os.environ["MARMOT_SINK_BUS_SECRET"])
    async with client:
        stream = await client.jetstream().pull_subscribe("marmot.shop.*.*", stream="shop-bus", config=ConsumerConfig(
            deliver_policy=DeliverPolicy.BY_START_SEQUENCE, opt_start_seq=follower.mark + 1,
            ack_policy=AckPolicy.EXPLICIT, max_ack_pending=-1, ack_wait=3600))
        while True:
            for message in await stream.fetch(200, timeout=1):
                follower.take(json.loads(message.data), message.metadata.sequence.stream)


def jetstream(follower, port):
    """Goes on behind the message with which its last transaction ended."""
    while True:
        try:
            asyncio.run(read_stream(follower, port))
        except (OSError, nats.errors.Error) as e:
            print(repr(e), flush=True)
            time.sleep(0.2)


def subscription(follower, *panes):
    """Asks one node after the other."""
    for pane in itertools.cycle(panes):
        start = "snapshot" if follower.position < 0 else follower.position
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{pane}/api/v1/changes?from={start}", timeout=15) as lines:
                for line in lines:
                    if line.startswith(b'{"id"') and line.endswith(b"\n"):
                        follower.take(json.loads(line))
        except (OSError, http.client.HTTPException) as e:
            print(repr(e), flush=True)
            time.sleep(0.2)


def webhook(follower, port):
    """Keeps what it confirms, since a request may end inside a transaction. Some of its answers are errors."""
    inbox = os.path.splitext(sys.argv[2])[0] + "-inbox"
    os.makedirs(inbox, exist_ok=True)
    taken = set()  # a batch stays in the inbox until its transaction ends, but only a restart reads it again

    def work():
        for name in sorted(name for name in os.listdir(inbox) if name.isdigit() and name not in taken):
            taken.add(name)
            with open(os.path.join(inbox, name), "rb") as batch:
                for event in json.load(batch):
                    follower.take(event)
        for name in [] if follower.open else os.listdir(inbox):
            os.unlink(os.path.join(inbox, name))

    class Receiver(http.server.BaseHTTPRequestHandler):
        """One request."""

        def do_POST(self):  # pylint: disable=invalid-name
            """One batch."""
            body = self.rfile.read(int(self.headers["Content-Length"]))
            Webhook(os.environ["MARMOT_SINK_HOOK_SECRET"].encode()).verify(body, dict(self.headers))
            with open(os.path.join(inbox, "new"), "wb") as batch:
                batch.write(body)
            os.rename(batch.name, os.path.join(inbox, str(time.time_ns())))
            self.send_response_only(503 if random.random() < 0.02 else 204)
            self.end_headers()

    with http.server.HTTPServer(("127.0.0.1", int(port)), Receiver) as server:
        while True:
            work()
            server.handle_request()


if __name__ == "__main__":
    {way.__name__: way for way in (jetstream, subscription, webhook)}[sys.argv[1]](Follower(sys.argv[2]), *sys.argv[3:])
