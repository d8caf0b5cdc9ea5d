"""The command scripts/check kubernetes."""
import contextlib
import sqlite3
from pathlib import Path
from typing import Callable

from .. import command, network
from ..node import marmot, wait
from .chart import DIRECTORY, DIST, PRIMARY, SIDECAR, VALID, Chart, Manifest
from .pods import Pod, name_server, of_kind

SHOP = '''#!/usr/bin/env python3
import os, sqlite3, wsgiref.simple_server as web

def app(request, respond):
    folder = os.environ.get("MARMOT_DATA_DIR")
    with sqlite3.connect(f"{folder}/shop.db" if folder else os.environ["MARMOT_DB_PATH"], timeout=30) as db:
        db.execute("CREATE TABLE IF NOT EXISTS orders(id INTEGER PRIMARY KEY)")
        if request["REQUEST_METHOD"] == "POST":
            order = db.execute("INSERT INTO orders DEFAULT VALUES").lastrowid
            if folder:
                open(f"{folder}/{order}.receipt", "x").close()
    respond("201 Created", [])
    return []

web.make_server("127.0.0.1", 3000, app).serve_forever()
'''


def until(what: str, condition: Callable[[], bool]) -> None:
    """Waits for a condition, and reports it."""
    wait(condition, what, pause=0.2)
    print(f"  {what}", flush=True)


def require(what: str, holds: bool) -> None:
    """Reports a condition that must hold now."""
    if not holds:
        raise RuntimeError(f"expected that {what}")
    print(f"  {what}", flush=True)


def orders(pod: Pod) -> int:
    """The rows in its file; -1 before it has the table."""
    with contextlib.closing(sqlite3.connect(f"file:{pod.db}?mode=ro", uri=True, timeout=30)) as db:
        if not db.execute("SELECT 1 FROM sqlite_schema WHERE name = 'orders'").fetchone():
            return -1
        return int(db.execute("SELECT count(*) FROM orders").fetchone()[0])


def sidecar(pods: list[Pod]) -> None:
    """This process is the application of each pod, and uses a file only after its startup probe."""
    first, second, third = pods
    until("pods start on empty volumes", lambda: all(pod.passes("startup") for pod in pods))
    third.create("CREATE TABLE orders(id INTEGER PRIMARY KEY)")
    until("the schema replicates", lambda: orders(first) == orders(second) == 0)
    third.create("WITH n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n LIMIT 10000) INSERT INTO orders SELECT i FROM n")
    third.stop()
    until("the last commits of a stopped pod arrive", lambda: orders(first) == orders(second) == 10000)
    second.kill()
    until("the quorum is lost", lambda: first.request("GET", "pane", "/readyz") == 503)
    require("the last pod stays in service", first.passes("readiness") and first.passes("liveness"))
    first.stop()
    first.start()
    until("it restarts without a quorum", lambda: first.passes("startup") and first.passes("readiness"))
    first.create("INSERT INTO orders DEFAULT VALUES")
    third.lose_volume()
    second.start()
    until("its write replicates once the quorum is back", lambda: orders(second) == 10001)
    third.start()
    wait(lambda: third.passes("startup"), "the pod without a volume", pause=0.05)
    require("a pod that lost its volume has all rows when its application starts", orders(third) == 10001)


def primary(pods: list[Pod]) -> None:
    """The requests go to the port that the clients' Service names."""
    port = next(one["name"] for one in pods[0].container["ports"] if one["name"] not in ("raft", "pane"))
    until("pods start on empty volumes", lambda: all(pod.passes("startup") and pod.passes("readiness") for pod in pods))
    require("every pod takes an order", all(pod.request("POST", port, "/", 60) == 201 for pod in pods))
    (leaving,) = [pod for pod in pods if pod.request("GET", "pane", "/primary") == 200]
    first, second = [pod for pod in pods if pod is not leaving]
    leaving.stop()
    require("another pod takes over", first.request("POST", port, "/", 60) == 201)
    until("no order is lost", lambda: orders(first) == orders(second) == 4)
    second.kill()
    until("a pod without a quorum leaves the Service", lambda: not first.passes("readiness"))
    require("it is not restarted", first.passes("liveness"))
    first.stop()


def directory(pods: list[Pod]) -> None:
    """Each order leaves a file that is named after its row."""
    def receipts(pod: Pod) -> list[str]:
        return sorted(path.stem for path in Path(pod.home, "files").glob("*.receipt"))

    until("pods start on empty volumes", lambda: all(pod.passes("startup") and pod.passes("readiness") for pod in pods))
    require("every pod takes an order", all(pod.request("POST", "http", "/", 60) == 201 for pod in pods))
    (lost,) = [pod for pod in pods if pod.request("GET", "pane", "/primary") == 200]
    lost.lose_volume()
    other = next(pod for pod in pods if pod is not lost)
    require("another pod takes over", other.request("POST", "http", "/", 60) == 201)
    lost.start()

    def has_joined() -> bool:
        """It exits until its predecessor has been silent for a minute, and Kubernetes restarts it."""
        if not lost.alive:
            command.expect("it exits", lost.said().splitlines()[-1], "wait a minute")
            lost.start()
        return lost.request("GET", "pane", "/readyz") == 200

    wait(has_joined, "the pod without a volume", 180, 10)
    until("the pod that lost its volume is ready", lambda: lost.passes("readiness"))
    until("all pods have every order", lambda: all(receipts(pod) == ["1", "2", "3", "4"] for pod in pods))


def run(home: Path, manifests: list[Manifest], story: Callable[[list[Pod]], None]) -> None:
    """Starts three pods, and has the story happen to them."""
    print(home.name, flush=True)
    with contextlib.ExitStack() as stack:
        pods = [stack.enter_context(Pod(number, f"{home}/n{number}", manifests)) for number in (1, 2, 3)]
        (home / "shop").write_text(SHOP, encoding="utf-8")
        (home / "shop").chmod(0o755)
        stack.enter_context(name_server(str(home), manifests, pods))
        for pod in pods:
            pod.start()
        story(pods)


def main() -> None:
    """scripts/check kubernetes."""
    parser = command.parser("check kubernetes", """\
Lints and renders the Helm chart, then runs Marmot's container of each mode as three processes, with the rendered
command, environment, DNS records and probes. No Kubernetes runs. Linux, as root; needs iproute2, dnsmasq, and helm or
micromamba. Exit code 0: all is as the manifests promise.""")
    parser.add_argument("--examples", action="store_true", help="run the two example manifests instead of the chart")
    options = parser.parse_args()
    with command.folder(options.dir, "deploy") as home:
        chart = Chart(home)
        chart.check()
        for values in VALID[-2:]:
            config = Path(home, "marmot.yaml")
            (config_map,) = of_kind(chart.parse(chart.render(values)), "ConfigMap")
            config.write_text(config_map["data"]["marmot.yaml"], encoding="utf-8")
            marmot("config", "check", str(config), HOSTNAME="shop-0", MARMOT_CLUSTER_SECRET="s" * 32, AUTH_KEY="key")
        network.isolate()
        for story, values, example in ((sidecar, SIDECAR, "kubernetes.yaml"),
                                       (primary, PRIMARY, "kubernetes-primary.yaml")):
            text = (DIST / example).read_text(encoding="utf-8") if options.examples else chart.render(values)
            run(Path(home, story.__name__), chart.parse(text), story)
        if not options.examples:
            run(Path(home, "directory"), chart.parse(chart.render(DIRECTORY)), directory)
    print("kubernetes: ok")
