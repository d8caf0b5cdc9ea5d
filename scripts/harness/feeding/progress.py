"""How far the feed of a node is."""
import json

from ..node import wait


def feed_of(node):
    """What `marmot feed status` prints, as values; the sinks by name."""
    feed = json.loads(node.ask("/api/v1/feed"))
    return feed | {"sinks": {sink["name"]: sink for sink in feed["sinks"]}}


def position_of(node):
    """Where it stands once it has all that was committed anywhere."""
    node.ask("/api/v1/barrier?timeout=120s", 130, "POST")
    return json.loads(node.ask("/api/v1/position", 60))["position"]


def await_sink(node, name, limit=120):
    """Returns when a sink has confirmed all that was committed anywhere."""
    position = position_of(node)
    try:
        wait(lambda: feed_of(node)["sinks"].get(name, {}).get("position", -1) >= position, f"sink {name}", limit, 0.1)
    except TimeoutError as e:
        raise TimeoutError(f"{e} to reach position {position}: {feed_of(node)}") from e
