"""The command scripts/check site."""
import contextlib
import functools
import json
import shutil
import ssl
import time
from pathlib import Path
from typing import Callable, Iterator

from .. import command, network, pins
from ..command import expect
from ..directories.hosts import repeating
from ..manual.page import Step, steps_of
from ..manual.session import ROOT
from ..node import wait
from ..setting_up import install, shows
from ..tools import Service, conda_program, output
from .client import FLOATING, NAMES, PATIENCE, Client
from .machine import Machine

TARGET = 10  # seconds without service, in which these applications also have to start
ACME = f"https://{network.BRIDGE}:8443"


def _steps(section: str) -> list[Step]:
    return [step for step in steps_of(ROOT / "docs/guides/production.md") if step.section == section]


@contextlib.contextmanager
def _authority(home: Path) -> Iterator[Path]:
    """An ACME server that, like a public one, knows only the floating address. Yields its certificate."""
    home.mkdir()
    (home / "hosts").write_text(f"127.0.0.1 localhost\n{FLOATING} {' '.join(NAMES.values())}\n")
    (home / "Caddyfile").write_text(f"{{\nadmin off\nskip_install_trust\n}}\n{ACME} {{\ntls internal\nacme_server\n}}")
    with Service(home, "acme", ["unshare", "--mount", "sh", "-c", 'cd "$0" && mount --bind hosts /etc/hosts'
                                ' && exec env -i HOME="$0" /usr/bin/caddy run', str(home)], 8443):
        yield home / ".local/share/caddy/pki/authorities/local/root.crt"


def _found(machines: list[Machine], commands: str) -> None:
    joins = [line for line in machines[0].do(commands).splitlines() if "marmot join" in line]
    for machine in machines[1:]:
        machine.do("\n".join(joins))


def _set_up(machines: list[Machine]) -> None:
    users, clusters = _steps("the-applications")
    for machine in machines:
        others = [other.host for other in machines if other is not machine]
        machine.variables = {"FLOATING": f"{FLOATING}/24", "INTERFACE": "eth0",
                             "OWN": machine.host, "OTHER1": others[0], "OTHER2": others[1]}
        machine.boot()
        machine.do(users.commands + "mkdir -p /etc/ntfy\n"
                   "echo 'visitor-request-limit-burst: 99999' > /etc/ntfy/server.yml")  # one client writes all
    _found(machines, clusters.commands)
    machines[0].do("runuser -u fossil -- fossil user capabilities nobody Cgjorz -R /srv/fossil/site.fossil")
    for machine in machines:
        machine.do(_steps("https")[0].commands.replace(
            "cert_issuer acme {", f"cert_issuer acme {{\ndir {ACME}/acme/local/directory\ntrusted_roots /opt/ca.crt"))
        machine.do(_steps("the-floating-address")[0].commands)
    expect("the application's user", machines[0].do("ps -o user= -C ntfy"), "ntfy")
    expect("its way to the keys", machines[0].do("runuser -u ntfy cat /var/lib/marmot/ca.key", 1), "Permission denied")


def _await_all(machines: list[Machine], clients: list[Client]) -> None:
    def tolerates(machine: Machine, cluster: str) -> bool:
        return "3 of 3 voters reachable" in machine.do(f"marmot status --cluster {cluster} || true")
    for client in clients:
        for machine in machines:
            wait(functools.partial(client.reaches, machine.host), f"HTTPS on {machine.name}", 240, 0.5)
        wait(functools.partial(tolerates, machines[0], client.application), "three servers", pause=1)


def _during(what: str, clients: list[Client], event: Callable[[], object], planned: bool) -> None:
    """No request may fail during a planned event."""
    for client in clients:
        client.patience, client.failures = 60 if planned else PATIENCE, []
    with repeating(clients[0].write, pause=0.1), repeating(clients[1].write, pause=0.1):
        began = time.monotonic()
        event()
        time.sleep(3 if planned else TARGET + 4)  # the writes that follow
        ended = time.monotonic()
        wait(lambda: all(client.served(ended) for client in clients), f"service after {what}", 60)
        outages = [client.outage(began) for client in clients]
    for client, outage in zip(clients, outages):
        print(f"  {what}, {client.application}: {outage:.1f} s without service{', OVER TARGET' * (outage > TARGET)},"
              f" {len(client.failures)} failed requests, {len(client.acknowledged)} acknowledged so far", flush=True)
        client.patience = 60
        if (lost := client.lost()) or (planned and client.failures):
            raise RuntimeError(f"{what}: {client.application} has lost {sorted(lost)}; {client.failures}")


def _trial(machines: list[Machine], clients: list[Client]) -> None:
    first, second, _ = machines
    trial, = _steps("try-a-failover")
    expect("status", first.do("marmot status"), "never run on n2, n3")
    second.do("chmod -x /usr/bin/ntfy")
    expect("a standby without the application", first.do("marmot primary trial", 5), "it has failed")
    expect("status", first.do("marmot status"), "never run on n2;")
    second.do("chmod +x /usr/bin/ntfy")
    _during("a trial", clients, lambda: shows(trial, second.do(trial.commands)), True)


def _holder(machines: list[Machine]) -> Machine:
    return next(machine for machine in machines if FLOATING in machine.do("ip address"))


def _prefer(machine: Machine, machines: list[Machine], clients: list[Client]) -> None:
    """Gives it the floating address and both primaries."""
    for other in machines:
        other.do("true" if other is machine else "systemctl stop keepalived")
    for cluster in NAMES:
        machine.do(f"marmot primary move {machine.number} --cluster {cluster}")
    for other in machines:
        other.do("systemctl start keepalived")
    _await_all(machines, clients)
    expect("the floating address", _holder(machines).name, machine.name)


def _lose_each(machines: list[Machine], clients: list[Client]) -> None:
    for machine in machines:
        _prefer(machine, machines, clients)
        _during(f"the loss of {machine.name}", clients, machine.crash, False)
        machine.boot()
        _await_all(machines, clients)


def _cut_off(machines: list[Machine], clients: list[Client]) -> None:
    """Only the probe shows that the server with the address reaches no other node."""
    holder = _holder(machines)
    rules = [f"ip rule %s ipproto tcp {end} 8610-8611 blackhole" for end in ("sport", "dport")]
    _during("cut links", clients, lambda: holder.do("\n".join(rule % "add" for rule in rules)), False)
    holder.do("\n".join(rule % "del" for rule in rules))


def _php(machines: list[Machine]) -> None:
    """Its servers change their user, and then write on each machine."""
    for machine in machines:
        (machine.root / "etc/nginx/sites-available/default").write_text(
            "server { listen 127.0.0.1:8000; root /srv/php;"
            " location / { include fastcgi.conf; fastcgi_pass unix:/run/php/php8.2-fpm.sock; } }")
    _found(machines, """install -d -o www-data /srv/php
        echo '<?php file_put_contents("seen", `whoami`, FILE_APPEND); readfile("seen");' > /srv/php/visit.php
        """ + _steps("other-applications")[0].commands)
    seen = [machine.do(f"marmot primary move {machine.number} --cluster php && curl -fsS 127.0.0.1:8084/visit.php")
            for machine in machines]
    expect("nginx with php-fpm", f"{seen[-1].count('www-data')} visits", "3 visits")


def _container(machines: list[Machine]) -> None:
    """An application from an image of BusyBox; then its service is removed."""
    for machine in machines:
        machine.do("""printf '[storage]\ndriver="vfs"\nrunroot="/run/box"\ngraphroot="/var/box"' \
                        > /etc/containers/storage.conf
                      tar -c -C /bin busybox | podman import -c 'CMD ["/busybox","httpd","-f","-p3000","-h/data"]' \
                        -c 'STOPSIGNAL SIGKILL' - localhost/box""")
    _found(machines, "mkdir /srv/box && echo hello > /srv/box/index.html\n" + _steps("other-applications")[1].commands)
    steps = json.loads(machines[0].do("marmot primary trial --cluster box --json"))["steps"]
    expect("a container", f"{len(steps)} servers", "3 servers")
    machines[0].do("marmot service remove --cluster box && test -e /srv/box/index.html && systemctl is-active marmot")
    expect("its page, without the first server's service", machines[1].do("curl -fsS 127.0.0.1:8083"), "hello")


def _recover(machines: list[Machine], clients: list[Client]) -> None:
    """Root recovers services on the last server, one of which belongs to another user."""
    _found(machines, """install -d -o ntfy /srv/rows
        runuser -u ntfy sqlite3 /srv/rows/app.db 'CREATE TABLE t(k TEXT NOT NULL PRIMARY KEY)'
        marmot init --service --cluster rows --writers all --advertise $OWN /srv/rows/app.db""")
    *lost, survivor = machines
    for machine in lost:
        machine.crash()
    for cluster in ("rows", *NAMES):
        expect(f"the recovery of {cluster}", survivor.do(f"marmot recover --yes --cluster {cluster}"), "marmot join")
    if missing := [word for client in clients for word in client.lost()]:
        raise RuntimeError(f"the survivor lacks {missing}")


def main() -> None:
    """scripts/check site."""
    options = command.parser("check site", """\
Follows docs/guides/production.md from the installed archive: ntfy and Fossil behind Caddy and keepalived, on three
machines of systemd-nspawn in a network of their own. Linux, as root.""").parse_args()
    with command.folder(options.dir, "host") as folder, contextlib.ExitStack() as stack:
        home, ntfy = Path(folder), conda_program(pins.NTFY, "bin/ntfy")
        install(home / "opt")
        network.isolate()
        authority = stack.enter_context(_authority(home / "acme"))
        machines = [stack.enter_context(Machine(number, home)) for number in (1, 2, 3)]
        for machine in machines:
            output("cp", "-a", home / "opt/marmot", machine.root / "opt")
            shutil.copy(ntfy, machine.root / "usr/bin")
            shutil.copyfile(authority, machine.root / "opt/ca.crt")
        _set_up(machines)
        clients = [Client(name, ssl.create_default_context(cafile=authority)) for name in NAMES]
        _await_all(machines, clients)
        _trial(machines, clients)
        _during("a rotation of the CAs", clients,
                lambda: machines[2].do(_steps("lock-out-a-lost-server")[0].commands), True)
        _lose_each(machines, clients)
        _cut_off(machines, clients)
        _await_all(machines, clients)
        _prefer(machines[0], machines, clients)  # init then finds two addresses
        _php(machines)
        _container(machines)
        _recover(machines, clients)
