"""The command scripts/check attack."""
import concurrent.futures
import contextlib
import pathlib
import resource
import ssl
import time
import zipfile

from .. import command
from ..cluster import Cluster
from ..command import expect
from ..measuring.writers import TABLE, Writers
from ..node import marmot, wait
from . import CLOSED, connect, wire
from .pane import Pane
from .raft_port import RaftPort
from .target import PASSWORD, Target


def trickle(connection, start):
    """Sends a byte each second; whether the other end has had enough within half a minute."""
    with connection:
        try:
            connection.sendall(start)
            for _ in range(30):
                time.sleep(1)
                connection.sendall(b"x")
        except OSError:
            return CLOSED
    return "it is still open"


def flood(target, raft):
    """Whoever belongs there gets in while they are open."""
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(most, 4096), most))
    node = target.nodes[0]
    with contextlib.ExitStack() as opened:
        for port, half in ((node.port, wire.GREETING + wire.varint(900)), (node.pane, b"\x16\3")):
            for _ in range(1000):
                opened.enter_context(connect(port, "127.0.0.7")).send(half)
        expect("a member beside 1,000 halves of frames", raft.call("certs/node-2", 2, ("hello", {})), raft.cluster)
        expect("an admin beside 1,000 connections", node.status()["peerSecurity"], "mutual TLS")


def renewal(target):
    """Both ports show a new certificate without a restart."""
    node = target.nodes[0]
    expect("20 days before the end", str(node.status()["warnings"]), "the certificate in tls-cert expires")
    expect("as a metric", node.ask("/metrics", 30).decode(), "marmot_certificate_expiry_timestamp_seconds{")
    marmot("certs", "renew", target.certs)
    renewed = ssl.PEM_cert_to_DER_cert(pathlib.Path(target.home, "certs/node-1.crt").read_text("ascii"))

    def shown(port):
        with target.secure(connect(port), "certs/node-2") as connection:
            return connection.getpeercert(True)
    wait(lambda: shown(node.port) == shown(node.pane) == renewed, "the new certificate", 20, 0.3)


def traces(target):
    """What is on the disk afterwards."""
    home = pathlib.Path(target.home)
    admin = {"MARMOT_CLIENT_CERT": f"{home}/certs/client-ada.crt", "MARMOT_CLIENT_KEY": f"{home}/certs/client-ada.key"}
    expect("a support bundle", target.command("support-bundle", f"{home}/bundle.zip", **admin), "written")
    with zipfile.ZipFile(home / "bundle.zip") as bundle:
        expect("its options", bundle.read("config.json").decode(), "cluster-secret-file=")
        texts = "".join(bundle.read(name).decode() for name in bundle.namelist())
    logs = "".join(pathlib.Path(node.log).read_text("utf-8") for node in target.nodes[:3])
    expect("the audit log", logs, 'who="otto" from="127.0.0.1" what="Rebalance {}" outcome="done"')
    expect("the audit log", logs, 'who="otto" from="127.0.0.1" what="/api/v1/remove" outcome="refused"')
    told = [secret for secret in (target.secret, PASSWORD, "PRIVATE KEY", "$2b$") if secret in logs + texts]
    expect("secrets in logs and bundle", str(told or "none"), "none")
    expect("errors in the logs", str([line for line in logs.splitlines() if " ERROR " in line]), "[]")
    made = [*home.glob("n4/raft/**/*"), *home.glob("certs/*.key"), home / "users", home / "bundle.zip"]
    expect("files that others may read", str([file for file in made if file.stat().st_mode & 0o77]), "[]")


def attack(target):
    """After each kind of attack, all that was written meanwhile has to be on all nodes."""
    first, second = target.nodes[:2]
    raft, pane = RaftPort(target), Pane(target)
    with concurrent.futures.ThreadPoolExecutor() as threads:
        slow = {"a slow greeting": threads.submit(trickle, connect(second.port), wire.GREETING + wire.varint(900)),
                "a slow request": threads.submit(trickle, target.secure(connect(second.pane)), b"GET /")}
        for step in (raft.strangers, raft.garbage, raft.hostile_member, pane.credentials, pane.browsers, pane.garbage,
                     lambda: flood(target, raft), lambda: renewal(target)):
            step()
            if not first.barrier(30):
                raise RuntimeError("the cluster does not replicate any more: " + first.explain())
        for what, end in slow.items():
            expect(what, end.result(), CLOSED)


def main():
    """scripts/check attack."""
    options = command.parser("check attack", """\
Starts a cluster on loopback with certificates, a cluster secret and users, and attacks both of its ports while
applications write. Needs Linux and the built jar. Exit code 0: all were refused, and nothing was lost.""").parse_args()
    with command.folder(options.dir, "attack") as home:
        target = Target(home)
        members, fourth = target.nodes[:3], target.nodes[3]
        with Cluster(target.nodes) as cluster:
            for node in members:
                node.create(TABLE)
                node.start()
            cluster.await_ready(*members)
            fourth.start()
            cluster.await_ready(fourth)
            members[0].ask("/api/v1/remove?node=4", 120, "POST")
            expect("the removed node", f"ends with code {fourth.process.wait(60)}", "ends with code 6")
            with Writers(members, 0.1) as writers:
                attack(target)
            writers.expect_everywhere(members[0])
            traces(target)
    print("all were refused")
