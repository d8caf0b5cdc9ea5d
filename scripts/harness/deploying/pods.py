"""Stands in for the kubelet and the cluster's DNS: runs Marmot's container of a StatefulSet as a process."""
import http.client
import os
import shutil
from pathlib import Path

from .. import network
from ..tools import Service
from .chart import Manifest

NAMESPACE = "live"
SECRET = os.urandom(24).hex()


def of_kind(manifests: list[Manifest], kind: str) -> list[Manifest]:
    """The manifests of one kind."""
    return [one for one in manifests if one["kind"] == kind]


class Pod(network.CabledNode):
    """Has the command, environment and probes of the manifest, its own network and host name, and an empty volume."""

    def __init__(self, number: int, home: str, manifests: list[Manifest]) -> None:
        super().__init__(number, home)
        (stateful_set,) = of_kind(manifests, "StatefulSet")
        self.pod_name = f"{stateful_set['metadata']['name']}-{number - 1}"
        spec = stateful_set["spec"]["template"]["spec"]
        self.container: Manifest = next(one for one in spec.get("initContainers", []) + spec["containers"]
                                        if one.get("command", [""])[0].endswith("marmot"))
        for config in of_kind(manifests, "ConfigMap"):
            for name, text in config["data"].items():
                Path(home, name).write_text(self._local(text), encoding="utf-8")
        for variable in self.container["env"]:
            value = variable.get("value", NAMESPACE if "fieldRef" in variable.get("valueFrom", {}) else SECRET)
            self.variables[variable["name"]] = self._local(value).replace("$(NAMESPACE)", NAMESPACE)
        self.variables.update(HOSTNAME=self.pod_name, PATH=f"{Path(home).parent}:{os.environ['PATH']}")

    def _local(self, text: str) -> str:
        """The mounts of the container are this pod's folder."""
        return text.replace("/data/shop.db", self.db).replace("/data/", f"{self.home}/").replace(
            "/etc/marmot/", f"{self.home}/")

    def command(self) -> list[str]:
        prepare = 'cd "$0" && mount --bind ../resolv.conf /etc/resolv.conf && exec "$@"'
        return list(self.inside("unshare", "--mount", "sh", "-c", prepare, self.home, self.launcher,
                                *self.container["command"][1:]))

    def request(self, method: str, port: str, path: str, seconds: int = 5) -> int:
        """The HTTP status from a named port of the container, or 0 without an answer."""
        number = next(one["containerPort"] for one in self.container["ports"] if one["name"] == port)
        connection = http.client.HTTPConnection(self.host, number, timeout=seconds)
        try:
            connection.request(method, path)
            return connection.getresponse().status
        except OSError:
            return 0
        finally:
            connection.close()

    def passes(self, probe: str) -> bool:
        """Runs the startup, readiness or liveness probe once."""
        if failure := self.failure():
            raise RuntimeError(failure)
        target = self.container[probe + "Probe"]["httpGet"]
        return 200 <= self.request("GET", target["port"], target["path"]) < 400

    def lose_volume(self) -> None:
        """Kills it, and deletes its data and the Raft directory."""
        self.kill()
        for path in [*Path(self.home).glob("app.db*"), *Path(self.home).glob("files*")]:
            if path.is_dir():
                shutil.rmtree(path)
            else:
                path.unlink()


def name_server(home: str, manifests: list[Manifest], pods: list[Pod]) -> Service:
    """Publishes the records of the StatefulSet's headless Service."""
    name = of_kind(manifests, "StatefulSet")[0]["spec"]["serviceName"]
    (service,) = [one["spec"] for one in of_kind(manifests, "Service") if one["metadata"]["name"] == name]
    if service["clusterIP"] != "None" or not service["publishNotReadyAddresses"]:
        raise RuntimeError(f"the Service {name} does not publish the pods before they are ready")
    domain = f"{name}.{NAMESPACE}.svc.cluster.local"
    records = [f"--host-record={pod.pod_name}.{domain},{pod.host}" for pod in pods]
    records += [f"--srv-host=_{port['name']}._tcp.{domain},{pod.pod_name}.{domain},{port['port']}"
                for pod in pods for port in service["ports"]]
    Path(home, "resolv.conf").write_text(f"nameserver {network.BRIDGE}\n", encoding="utf-8")
    return Service(home, "dnsmasq", ["dnsmasq", "--no-daemon", "--no-resolv", "--no-hosts", "--conf-file=/dev/null",
                                     "--local=/cluster.local/", *records], 53)
