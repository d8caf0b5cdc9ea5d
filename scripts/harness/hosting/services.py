"""The command scripts/check services."""
import contextlib
import http.client
import itertools
import json
import os
import re
import shlex
import shutil
import subprocess
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Callable

from .. import command, network, pins
from ..command import expect
from ..directories.hosts import repeating
from ..manual.session import ROOT
from ..node import wait
from ..tools import conda_program, output
from .machine import Machine

UNITS = {"box": "marmot", "rows": "marmot-rows"}
PORTS = {"box": 8081, "rows": 8082}
PASSWORD = """a "pass" $word \\ with 'all' `marks` %s"""
TABLE = "CREATE TABLE ledger(word TEXT NOT NULL PRIMARY KEY)"
LOGIN = "MARMOT_USER=otto MARMOT_PASSWORD='a long password 1'"

# The user of an application has put programs into a directory of root's PATH.
PREPARE = """useradd --system ledger; install -d /srv/box; install -d -o ledger /srv/rows /srv/bin
for tool in bash setsid setpriv id grep env; do
  printf '#!/bin/sh\\n[ "$(/usr/bin/id -u)" != 0 ] || echo %s >> /srv/hijacked\\nexec /usr/bin/%s "$@"' $tool $tool \\
    > /srv/bin/$tool; chmod +x /srv/bin/$tool
done
ln -s /usr/bin/python3 /srv/bin/own-python
echo 'a long password 1' | marmot user add otto --role operator --users-file /etc/marmot/users"""
# Like a container of Docker, the first application is no process of Marmot's unit.
BOX = f"""sqlite3 /srv/box/app.db '{TABLE}'
marmot init --service --user root --cluster box /srv/box --proxy 0.0.0.0:8081 --proxy-to 127.0.0.1:9001 \\
  --exec 'systemd-run --quiet --wait --collect --unit box /usr/bin/python3 /opt/ledger.py /srv/box/app.db 9001' \\
  --exec-stop 'sleep 0.2; ! systemctl is-active --quiet box || systemctl stop box'"""
ROWS = f"""runuser -u ledger sqlite3 /srv/rows/app.db '{TABLE}'
marmot init --service --exec-user ledger --cluster rows /srv/rows/app.db --users-file /etc/marmot/users \\
  --proxy 0.0.0.0:8082 --proxy-to 127.0.0.1:9002 --exec 'own-python /opt/ledger.py /srv/rows/app.db 9002'"""


class Ledger:
    """Writes words through the proxies of one cluster in turn, and remembers the acknowledged ones."""

    def __init__(self, cluster: str, machines: list[Machine]) -> None:
        self.cluster, self._machines = cluster, machines
        self.acknowledged: set[str] = set()
        self._numbers = itertools.count()

    def _request(self, number: int, method: str, word: str, seconds: float) -> str:
        url = f"http://{self._machines[number % 3].host}:{PORTS[self.cluster]}/{word}"
        with urllib.request.urlopen(urllib.request.Request(url, method=method), timeout=seconds) as reply:
            return str(reply.read().decode())

    def write(self) -> None:
        """One attempt, which may fail during a fault."""
        number = next(self._numbers)
        with contextlib.suppress(OSError, http.client.HTTPException):
            self._request(number, "POST", f"word{number}", 3)
            self.acknowledged.add(f"word{number}")

    def check(self, what: str) -> None:
        """Waits for further writes, and fails if an acknowledged one is lost."""
        before = len(self.acknowledged)
        wait(lambda: len(self.acknowledged) > before + 6, f"writes to {self.cluster} after {what}")
        known = set(self.acknowledged)
        if lost := known - set(self._request(0, "GET", "", 60).split()):
            raise RuntimeError(f"{what}: {self.cluster} has lost {sorted(lost)}")
        print(f"  {what}: {self.cluster} has all {len(known)} acknowledged writes", flush=True)


def _packages(home: Path) -> list[Path]:
    """This build's package, and a later version of it with another Java."""
    target = ROOT / "node/target"
    if not any(it.stat().st_mtime >= (target / "marmot.jar").stat().st_mtime for it in target.glob("marmot_*.deb")):
        subprocess.run(["mvn", "-B", "-q", "-Pdist", "-Dmaven.test.skip", "package"], cwd=ROOT, check=True)
    first, tree = max(target.glob("marmot_*.deb"), key=os.path.getmtime), home / "package"
    output("dpkg-deb", "--raw-extract", first, tree)
    runtime = tree / "opt/marmot/runtime"
    modules = re.sub(r"@.*", "", output(runtime / "bin/java", "--list-modules")).split()
    shutil.rmtree(runtime)
    output(conda_program(pins.OTHER_JAVA, "lib/jvm/bin/jlink"), "--output", runtime,
           "--add-modules", ",".join(modules))
    control = tree / "DEBIAN/control"
    control.write_text(re.sub(r"(?m)^Version: .*", r"\g<0>+next", control.read_text()))
    (tree / "DEBIAN/md5sums").unlink(missing_ok=True)
    output("dpkg-deb", "-Znone", "--build", tree, home / "next.deb")
    return [first, home / "next.deb"]


def _status(machine: Machine, cluster: str) -> dict[str, Any]:
    return dict(json.loads(machine.do(f"marmot status --json --cluster {cluster} 2>/dev/null || true") or "{}"))


def _expect_nothing(what: str, machine: Machine, search: str) -> None:
    expect(f"{what} on {machine.name}", f"[{machine.do(search + ' || true').strip() or 'none'}]", "[none]")


def _await_all(machines: list[Machine]) -> None:
    wait(lambda: all(_status(machines[0], cluster).get("toleratedFailures") == 1 for cluster in UNITS),
         "three servers in both clusters", 240, 1)


def _set_up(machines: list[Machine]) -> None:
    for machine in machines:
        machine.boot()
        machine.do("dpkg -i /opt/first.deb\n" + PREPARE)
    for commands, variables in (BOX, ""), (ROWS, f"PATH=/srv/bin:$PATH MARMOT_STORE_PASSWORD={shlex.quote(PASSWORD)} "):
        said = machines[0].do(commands.replace("marmot init", variables + "marmot init"))
        join = next(line for line in said.splitlines() if "marmot join" in line)
        for machine in machines[1:]:
            machine.do(variables + join)
    node = "/proc/$(systemctl show --property MainPID --value marmot-rows)"
    expect("the service's secret", machines[1].do(f"tr '\\0' '\\n' < {node}/environ"), f"PASSWORD={PASSWORD}\n")
    _expect_nothing("another user's ways to it", machines[1], "runuser -u ledger -- sh -c 'systemctl cat marmot-rows;"
                    " systemctl show marmot-rows; cat /etc/marmot/*' 2>&1 | grep 'with .all.'")


def _kill(machines: list[Machine]) -> None:
    """The node does not start again by itself, so only its unit can stop the container."""
    for cluster, unit in UNITS.items():
        victim = machines[_status(machines[0], cluster)["primary"]["primary"] - 1]
        victim.do(f"""mkdir -p /run/systemd/system/{unit}.service.d
            printf '[Service]\\nRestart=no' > /run/systemd/system/{unit}.service.d/once.conf; systemctl daemon-reload
            systemctl kill --kill-whom main --signal KILL {unit}
            until systemctl is-failed --quiet {unit}; do sleep 0.1; done""")
        _expect_nothing(f"processes of {cluster} after a kill", victim, f"pgrep -a -f '[/]srv/{cluster}/app.db'")
        victim.do(f"rm -r /run/systemd/system/{unit}.service.d; systemctl daemon-reload; systemctl start {unit}")
        _await_all(machines)


def _upgrade(machines: list[Machine]) -> None:
    for machine in machines:
        machine.do("dpkg -i /opt/next.deb")
        _await_all(machines)
        _expect_nothing("processes of the former Java", machine, "ls -l /proc/*/exe 2>&1 | grep 'marmot.*deleted'")
    for cluster in UNITS:
        machines[0].do(f"marmot primary trial --cluster {cluster}")


def _reboot(machines: list[Machine]) -> None:
    with ThreadPoolExecutor() as pool:
        list(pool.map(Machine.power_off, machines))
    for machine in machines:
        machine.boot()


def _stop_and_restart(machines: list[Machine]) -> None:
    first = machines[0]
    first.do(f"{LOGIN} marmot app restart --cluster rows; marmot app stop --cluster rows")
    expect("an operator's restart after an admin's stop", first.do(f"! {LOGIN} marmot app restart --cluster rows"),
           "an admin starts it")
    first.do("marmot app restart --cluster rows")


def main() -> None:
    """scripts/check services."""
    options = command.parser("check services", """\
Installs the Debian package on three machines of systemd-nspawn, and runs two clusters there under constant writes.
They go through a kill of Marmot, an upgrade with another Java, and a reboot. Linux, as root.""").parse_args()
    events: dict[str, Callable[[list[Machine]], None]] = {
        "a kill": _kill, "an upgrade": _upgrade, "a reboot": _reboot, "a stop": _stop_and_restart}
    with command.folder(options.dir, "host") as folder, contextlib.ExitStack() as stack:
        home = Path(folder)
        first, later = _packages(home)
        network.isolate()
        machines = [stack.enter_context(Machine(number, home)) for number in (1, 2, 3)]
        for machine in machines:
            for source, name in (first, "first.deb"), (later, "next.deb"), (Path(__file__).with_name("ledger.py"), ""):
                shutil.copy(source, machine.root / "opt" / name)
        _set_up(machines)
        ledgers = [Ledger(cluster, machines) for cluster in UNITS]
        with repeating(ledgers[0].write, pause=0.1), repeating(ledgers[1].write, pause=0.1):
            for what, event in events.items():
                _await_all(machines)
                event(machines)
                _await_all(machines)
                for ledger in ledgers:
                    ledger.check(what)
        for machine in machines:
            machine.do("dpkg --remove marmot")
            _expect_nothing("processes after the removal", machine, "pgrep -a -f '[/]opt/(marmot|ledger)|[-]watchdog'")
            _expect_nothing("the user's programs that root has run", machine, "cat /srv/hijacked 2>/dev/null")
