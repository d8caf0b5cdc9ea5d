"""Has a release leave the state directories of `marmot init` and `marmot join`."""
import json
import os
import re
import subprocess
from pathlib import Path

from ..cluster import Cluster, new_nodes
from ..node import Node

PARTS = ("expected.json", "n?/state", "n?/app.db*")
# So that the certificates have expired on every machine that runs the tests, and the CA is valid there.
PAST = {"LD_PRELOAD": "/usr/$LIB/faketime/libfaketimeMT.so.1", "FAKETIME": "-5y", "FAKETIME_DONT_FAKE_MONOTONIC": "1",
        "FAKETIME_FORCE_MONOTONIC_FIX": "0", "NO_FAKE_STAT": "1"}


def _set_up(node: Node, *command: str) -> str:
    return subprocess.run([*command, node.db, "--no-start", f"--state-dir={node.home}/state",
                           f"--advertise={node.address}", f"--bind-pane=127.0.0.1:{node.pane}"],
                          env=os.environ | PAST, stdout=subprocess.PIPE, text=True, check=True).stdout


def make(home: Path, old: str) -> None:
    """Node 1 has run, and has an unsent commit. Node 2 has its credentials, and has not started."""
    one, two = nodes = new_nodes(str(home), 2)
    one.create("CREATE TABLE note(body TEXT PRIMARY KEY); INSERT INTO note VALUES('first')")
    token = re.findall(r"MARMOT_TOKEN=(\S+)", _set_up(one, old, "init", "--writers=all"))[0]
    with Cluster([one]) as cluster:
        one.run([old, "run", f"--state-dir={one.home}/state"], os.environ | PAST)
        cluster.await_ready()
        one.create("INSERT INTO note VALUES('sent')")
        _set_up(two, old, "join", f"--token={token}", f"--to={one.address}")
        one.stop()
    one.create("INSERT INTO note VALUES('unsent')")
    place = {"home": str(home), "addresses": [node.address for node in nodes]}
    (home / "expected.json").write_text(json.dumps(place), "utf-8")
