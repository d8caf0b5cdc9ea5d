"""The command scripts/check stores."""
import contextlib
import datetime
import getpass
import json
import os
import pathlib
import shutil
import time
import urllib.request

from .. import command, pins
from ..applications import Applications
from ..cluster import Cluster, new_nodes
from ..command import expect
from ..node import Node, marmot, wait
from ..ports import free_ports
from ..tools import Service, installed, output
from . import shop
from .progress import await_sink, feed_of, position_of

STORE = "_snapshots"
BUCKET = "backups.2026"
PASSWORD = "a password"
SSH_TYPES = ("ed25519", "rsa")


@contextlib.contextmanager
def moto(home):
    """A server with a bucket; gives the URL of a store."""
    (port,) = free_ports(1)
    os.environ.update(AWS_ACCESS_KEY_ID="checker", AWS_SECRET_ACCESS_KEY="secret")
    os.environ.pop("AWS_CA_BUNDLE", None)  # there is no TLS here, and older versions of rclone fail with it
    with Service(home, "s3", [os.path.join(installed(*pins.STORE_SERVERS), "moto_server"), "-p", str(port)], port):
        with urllib.request.urlopen(urllib.request.Request(f"http://127.0.0.1:{port}/{BUCKET}", method="PUT")):
            pass
        yield f"s3://{BUCKET}/shop?endpoint=http://127.0.0.1:{port}"


@contextlib.contextmanager
def sftp(home):
    """OpenSSH with keys of its own."""
    (port,) = free_ports(1)
    for key in ("host", "user"):
        output("ssh-keygen", "-t", "ed25519", "-N", "", "-f", f"{home}/{key}")
    host = pathlib.Path(home, "host.pub").read_text("ascii")
    pathlib.Path(home, "known").write_text(f"[127.0.0.1]:{port} {host}", "ascii")
    if os.getuid() == 0:
        os.makedirs("/run/sshd", exist_ok=True)
    settings = [f"ListenAddress=127.0.0.1:{port}", f"HostKey={home}/host", f"AuthorizedKeysFile={home}/user.pub",
                "StrictModes=no", "PidFile=none", "Subsystem=sftp internal-sftp", "ForceCommand=internal-sftp"]
    with Service(home, "sshd", [shutil.which("sshd") or "/usr/sbin/sshd", "-D", "-e", "-f", os.devnull,
                                *(f"-o{setting}" for setting in settings)], port):
        yield (f"sftp://{getpass.getuser()}@127.0.0.1:{port}{home}/store"
               f"?key_file={home}/user&known_hosts_file={home}/known")


@contextlib.contextmanager
def webdav(home):
    """WsgiDAV with a password."""
    (port,) = free_ports(1)
    os.environ["MARMOT_STORE_PASSWORD"] = PASSWORD
    pathlib.Path(home, "dav.json").write_text(json.dumps({
        "host": "127.0.0.1", "port": port, "provider_mapping": {"/": home},
        "simple_dc": {"user_mapping": {"*": {"ann": {"password": PASSWORD}}}}}), "utf-8")
    server = os.path.join(installed(*pins.STORE_SERVERS), "wsgidav")
    with Service(home, "webdav", [server, "-c", f"{home}/dav.json"], port):
        yield f"webdav://ann@127.0.0.1:{port}/store"


def load(nodes, *migrations):
    """Writes for a while; returns the contents, once the store has them."""
    with Applications(nodes, shop.write):
        for migration in migrations:
            nodes[0].create(migration)
            time.sleep(1)
    wait(lambda: is_stored(nodes), "the nodes to stop changing their rows", 240)
    return shop.contents(nodes[0].db)


def is_stored(nodes: list[Node]) -> bool:
    """Whether all nodes have the same rows before and after the store has caught up."""
    before = [shop.contents(node.db) for node in nodes]
    await_sink(nodes[0], STORE)
    return all(rows == before[0] for rows in before + [shop.contents(node.db) for node in nodes])


def disaster(home, url):
    """A cluster is destroyed, and begins again."""
    options = [f"--snapshot-store={url}", "--snapshot-ship-every=500ms"]
    nodes = new_nodes(f"{home}/first", 3, *options)
    for node in nodes:
        node.create(shop.SCHEMA)
    with Cluster(nodes) as cluster:
        cluster.start()
        await_sink(nodes[0], STORE)
        early = load(nodes, *shop.MIGRATIONS[:3])
        moment, position = datetime.datetime.now(datetime.timezone.utc).isoformat(), position_of(nodes[0])
        keeper = nodes[feed_of(nodes[0])["sinks"][STORE]["node"] - 1]
        other = nodes[keeper.number % 3]
        with Applications(nodes, shop.write):
            keeper.kill()
            wait(lambda: feed_of(other)["sinks"][STORE]["node"] not in (0, keeper.number), "another node to go on")
            keeper.start()
            cluster.await_ready()
        last = load(nodes, *shop.MIGRATIONS[3:])
    shutil.rmtree(f"{home}/first")
    for name, option in (("moment", f"--at={moment}"), ("position", f"--at-position={position}")):
        marmot("snapshot", "restore", url, f"{home}/{name}.db", option)
        shop.expect_equal(f"restored to a {name}", f"{home}/{name}.db", early)
    new_life(home, url, options, last)


def new_life(home, url, options, last):
    """Three nodes begin with what the store has, and a fourth joins them with it."""
    nodes = new_nodes(f"{home}/second", 3, f"--restore-from={url}", *options)
    with Cluster(nodes) as cluster:
        cluster.start()
        for node in nodes:
            shop.expect_equal(f"{node.name} of a new cluster", node.db, last)
        await_sink(nodes[0], STORE)
        last = load(nodes, "DROP TABLE latest")
        nodes.append(new_nodes(f"{home}/third", 4)[3])
        nodes[3].options = [f"--join={nodes[0].address}", f"--restore-from={url}"]
        nodes[3].start()
        cluster.await_ready()
        position_of(nodes[3])
        expect("a node that joins", nodes[3].said(), "snapshot taken from the store")
        shop.expect_equal("a node that has joined", nodes[3].db, last)
    marmot("snapshot", "restore", url, f"{home}/newest.db")
    shop.expect_equal("the new life of the cluster", f"{home}/newest.db", last)


def make_keys(home: str) -> None:
    """The identities key, which has no comments, and one for each of SSH_TYPES; key.pub lists all recipients."""
    pathlib.Path(home, "key").write_text(output("age-keygen").splitlines()[-1], "ascii")
    recipients = output("age-keygen", "-y", f"{home}/key")
    for kind in SSH_TYPES:
        output("ssh-keygen", "-t", kind, "-N", "", "-f", f"{home}/{kind}")
        recipients += pathlib.Path(home, f"{kind}.pub").read_text("utf-8")
    pathlib.Path(home, "key.pub").write_text(recipients, "utf-8")


def with_ssh_keys(home: str, url: str) -> None:
    """Each recipient opens what the node has stored, and Marmot opens what age has encrypted for one."""
    part = next(pathlib.Path(home).glob("store/*/parts/*"))
    original = part.read_bytes()
    for kind in SSH_TYPES:
        output("age", "-d", "-i", kind, "-o", "part.zst", str(part), cwd=home)
        output("age", "-R", f"{kind}.pub", "-o", str(part), "part.zst", cwd=home)
        expect(f"an {kind} key of SSH", marmot("snapshot", "inspect", url, f"--snapshot-key={home}/{kind}"), "sound")
        part.write_bytes(original)


def round_trip(home, url):
    """All commands, with keys of which the node has only the public halves."""
    make_keys(home)
    nodes = new_nodes(home, 1, f"--snapshot-store={url}", "--snapshot-ship-every=500ms", "--enable-snapshot",
                      f"--snapshot-key={home}/key.pub")
    nodes[0].create(shop.SCHEMA)
    with Cluster(nodes) as cluster:
        cluster.start()
        load(nodes, shop.MIGRATIONS[0])
        expect("save", nodes[0].tell("snapshot", "save"), "stored ")
        last = load(nodes, shop.MIGRATIONS[1])
    marmot("snapshot", "prune", url, "--keep=0d")
    left = json.loads(marmot("snapshot", "list", url, "--json"))["snapshots"]
    expect("prune and list", f"{len(left)} is left", "1 is left")
    expect("inspect", marmot("snapshot", "inspect", url, f"--snapshot-key={home}/key"), "sound: position")
    marmot("snapshot", "restore", url, f"{home}/restored.db", f"--snapshot-key={home}/key")
    shop.expect_equal("restore", f"{home}/restored.db", last)
    expect("without Marmot", output("sh", "-c", 'for part in store/*/parts/*; do age -d -i key "$part" | zstd -d; done'
                                    " > by-hand.db && sqlite3 by-hand.db .tables", cwd=home), "ledger")
    if url.startswith("sftp"):  # keys do not depend on the protocol
        with_ssh_keys(home, f"{home}/store")
    expect("--save-snapshot", output(*nodes[0].command(), "--save-snapshot", timeout=120), "stored ")


def main():
    """scripts/check stores."""
    options = command.parser("check stores", """\
Destroys a cluster and restores it from a server of S3, to its last change and to earlier ones; then uses all commands
with SFTP and WebDAV. Needs rclone, sshd, age, zstd and sqlite3.
Exit code 0: all is equal, value by value.""").parse_args()
    with command.folder(options.dir, "restore") as home:
        for server, check in ((moto, disaster), (sftp, round_trip), (webdav, round_trip)):
            print(f"{server.__name__}:", flush=True)
            folder = os.path.join(home, server.__name__)
            os.mkdir(folder)
            with server(folder) as url:
                check(folder, url)
