"""The command scripts/check discovery."""
import contextlib
import os
import pathlib
import shutil
import time

from . import command, network
from .cluster import Cluster
from .command import expect
from .measuring.writers import TABLE, Writers
from .node import wait
from .tools import Service

DOMAIN = "shop.test"
SERVICE = f"_marmot._tcp.{DOMAIN}"


class Pod(network.CabledNode):
    """As in a StatefulSet: a host name, a name server and a volume of its own, and the command line of all."""

    def command(self):
        prepare = (f'cd "$0" && hostname marmot-{self.number - 1} && mount --bind ../resolv.conf /etc/resolv.conf'
                   ' && unset HOSTNAME && exec "$@"')
        return self.inside("unshare", "--uts", "--mount", "sh", "-c", prepare, self.home, self.launcher, "run",
                           "app.db", "--raft-path=raft", "--node-id=from-hostname", *self.options)

    def waits_for(self):
        """What its status warns of."""
        try:
            return " ".join(self.status()["warnings"])
        except OSError:
            return ""


class Names(Service):
    """A name server, and a file that says the same."""

    def __init__(self, home):
        super().__init__(home, "dnsmasq", [
            "dnsmasq", "--no-daemon", "--no-resolv", "--no-hosts", f"--local=/{DOMAIN}/",
            f"--conf-file={home}/zone"], 53)
        self.home = pathlib.Path(home)
        (self.home / "resolv.conf").write_text(f"nameserver {network.BRIDGE}\n")
        (self.home / "zone").write_text("")

    def publish(self, pods):
        """Names of pods that are not there make the answer too long for UDP."""
        (self.home / "zone").write_text(
            "".join(f"srv-host={SERVICE},marmot-{i}.{DOMAIN},{network.RAFT}\n" for i in range(16))
            + "".join(f"host-record=marmot-{pod.number - 1}.{DOMAIN},all.{DOMAIN},{pod.host}\n" for pod in pods))
        (self.home / "nodes").write_text("".join(f"{pod.host}\n" for pod in pods))
        self.kill()
        self.start()


def found(what, cluster, began):
    """Returns when every node replicates with every other."""
    cluster.await_ready(limit=90)
    for node in cluster.nodes:
        wait(lambda n=node: n.barrier(5), f"a barrier on {node.name}", 60)
    print(f"  {what}: all found after {time.monotonic() - began:.1f} s", flush=True)


def move(what, cluster, names, places):
    """places: the new one of each pod that moves; names: None where the name server is not told."""
    for pod, place in places.items():
        pod.kill()
        pod.move(place)
    if names:
        names.publish(cluster.nodes)
    began = time.monotonic()
    for pod in places:
        pod.start()
    found(what, cluster, began)


def life(pods, names, search):
    """Three begin, move, and a fourth joins."""
    for pod in pods:
        pod.options = [f"--bootstrap={search}"]
    with Cluster(pods[:3]) as cluster:
        for pod in cluster.nodes:
            pod.create(TABLE)
            pod.start()
        wait(lambda: search in pods[0].waits_for(), "the status to name what is not found")
        names.publish(cluster.nodes)
        found("one command line", cluster, time.monotonic())
        with Writers(cluster.nodes, 0.05) as writers:
            move("one has another address", cluster, names, {pods[1]: 12})
            cluster.nodes = pods
            move("a fourth with the same command line", cluster, names, {pods[3]: 4})
            move("all have moved, two to each other's addresses", cluster, names, dict(zip(pods, (3, 22, 1, 24))))
            if search.startswith("dns:"):
                names.kill()
                move("two start again while no name resolves", cluster, None, {pods[0]: 3, pods[3]: 24})
            if search.startswith("file:"):
                pods[2].options.append(f"--advertise={network.NETWORK}.33:{network.RAFT}")
                move("one has an address that only it knows", cluster, None, {pods[2]: 33})
        writers.expect_everywhere(pods[3])
        if search.startswith("file:"):
            clone(pods[0], pods[3])


def clone(original, other):
    """A copy of a node that runs must not start on another machine."""
    other.kill()
    shutil.rmtree(other.home)
    original.pause()
    shutil.copytree(original.home, other.home, ignore=shutil.ignore_patterns("*.log"))
    original.resume()
    other.number = original.number
    other.start()
    other.process.wait(60)
    expect("a copy of a running node", other.said(), "this is a copy of its directory")


def main():
    """scripts/check discovery."""
    options = command.parser("check discovery", """\
Starts nodes with one command line, each on a machine of its own, through SRV records, through addresses of one name and
through a file, and gives them other addresses under load. Linux, as root; needs iproute2 and dnsmasq.
Exit code 0: all found each other every time, and nothing was lost.""").parse_args()
    os.environ["MARMOT_CLUSTER_SECRET"] = os.urandom(24).hex()
    with command.folder(options.dir, "discover") as home:
        network.isolate()
        for search in (f"srv:{SERVICE}", f"dns:all.{DOMAIN}", "file:../nodes"):
            print(search, flush=True)
            folder = os.path.join(home, search.partition(":")[0])
            with contextlib.ExitStack() as stack:
                pods = [stack.enter_context(Pod(number, f"{folder}/n{number}")) for number in range(1, 5)]
                life(pods, stack.enter_context(Names(folder)), search)
