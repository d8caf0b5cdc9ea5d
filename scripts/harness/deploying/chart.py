"""Runs Helm on the chart, and validates what it renders against the schemas of Kubernetes."""
import json
import shutil
import subprocess
from pathlib import Path
from typing import Any

from .. import pins
from ..command import expect
from ..node import SCRIPTS
from ..tools import conda_program, installed, output

DIST = Path(SCRIPTS).parent / "node/app/src/dist"
CHART = str(DIST / "helm/marmot")
TO_JSON = "import json, sys, yaml; json.dump([one for one in yaml.safe_load_all(sys.stdin) if one], sys.stdout)"

Manifest = dict[str, Any]

SIDECAR: Manifest = {"application": {"image": "shop"}}
PRIMARY: Manifest = {"writers": "primary", "application": {"image": "shop", "exec": "shop serve"}}
DIRECTORY: Manifest = {**PRIMARY, "dataDir": "/data/files"}
SHARED: Manifest = {
    "replicas": 5, "user": 1000650000, "antiAffinity": False, "clusterDomain": "example.test",
    "database": "/var/lib/shop/shop.db", "storage": {"className": "fast", "size": "1Ti"},
    "volumes": [{"name": "files", "persistentVolumeClaim": {"claimName": "files"}}],
    "podAnnotations": {"team": "shop"}, "nodeSelector": {"disk": "ssd"}, "tolerations": [{"operator": "Exists"}],
    "imagePullSecrets": [{"name": "registry"}],
    "marmot": {"secretName": "123", "envFrom": [{"secretRef": {"name": "store"}}],
               "options": {"exclude": ["*_cache", "sessions"], "max-conflicts": 2000000, "feed": True}}}
APPLICATION: Manifest = {"image": "shop:1.10", "env": [{"name": "A", "value": "on"}],
                         "volumeMounts": [{"name": "files", "mountPath": "/files"}]}
VALID: list[Manifest] = [
    SIDECAR, PRIMARY, DIRECTORY, {**SIDECAR, "replicas": 1},
    {**SHARED, "application": {**APPLICATION, "command": ["sh", "-c"], "args": ["a: 'b' # c"],
                               "readinessProbe": {"httpGet": {"path": "/up", "port": "http"}}}},
    {**PRIMARY, "service": {"trustedProxies": ["10.42.0.0/16", "fd00::/8"]}},
    {**SHARED, "writers": "primary", "application": {**APPLICATION, "exec": "cd /srv && shop \"$A\"\nwait # all"}}]
REFUSED: list[tuple[Manifest, str]] = [
    ({}, "application.image is required"),
    ({**SIDECAR, "writers": "primary"}, "application.exec is required"),
    ({**PRIMARY, "writers": "all"}, "application.exec needs writers: primary"),
    ({**SIDECAR, "writers": "one"}, "writers"),
    ({**SIDECAR, "replica": 5}, "replica"),
    ({**SIDECAR, "database": "/app.db"}, "database"),
    ({**SIDECAR, "dataDir": "/data/files"}, "dataDir needs writers: primary"),
    ({**PRIMARY, "dataDir": "/data"}, "dataDir"),
    ({**SIDECAR, "marmot": {"options": {"bind-pane": "localhost:1"}}}, "set by the chart")]


def _find_helm() -> str:
    """The one on the PATH, or else conda-forge's, which is kept for the next run."""
    return shutil.which("helm") or conda_program(pins.HELM, "bin/helm")


class Chart:
    """Installs its tools when it is created, so it needs no network afterwards."""

    def __init__(self, home: str) -> None:
        self.helm, self.tools, self.home = _find_helm(), installed(*pins.VALIDATORS), Path(home)

    def _values(self, values: Manifest) -> str:
        file = self.home / "values.json"
        file.write_text(json.dumps(values), encoding="utf-8")
        return f"--values={file}"

    def _template(self, values: Manifest, *more: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([self.helm, "template", "shop", CHART, "--namespace=live", self._values(values), *more],
                              capture_output=True, text=True, check=False)

    def render(self, values: Manifest) -> str:
        """The manifests of the release shop in the namespace live."""
        done = self._template(values)
        if done.returncode:
            raise RuntimeError(f"helm template failed for {values}: {done.stderr}")
        return done.stdout

    def parse(self, text: str) -> list[Manifest]:
        """The documents of a YAML text."""
        documents: list[Manifest] = json.loads(output(f"{self.tools}/python", "-c", TO_JSON, input=text.encode()))
        return documents

    def check(self) -> None:
        """Valid values pass the linter and the schemas; others are refused with their reason."""
        rendered = self.home / "rendered.yaml"
        rendered.write_text("".join(self.render(values) for values in VALID), encoding="utf-8")
        output(f"{self.tools}/kubernetes-validate", "--strict", str(rendered))
        for values in VALID:
            expect("helm lint", output(self.helm, "lint", "--strict", CHART, self._values(values)), "0 chart(s) failed")
        expect("proxy-trust", rendered.read_text(encoding="utf-8"), "proxy-trust:\n    - 10.42.0.0/16")
        for values, reason in REFUSED:
            expect("refused", self._template(values).stderr, reason)
        expect("without native sidecars", self._template(SIDECAR, "--kube-version=1.28.9").stderr, "kubeVersion")
