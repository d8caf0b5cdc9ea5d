"""The command scripts/check setup."""
import contextlib
import json
import os
import shutil
import subprocess
import urllib.request
import zipfile
from pathlib import Path
from typing import Any

from . import command, network
from .command import expect
from .manual.page import Step, missing_lines, steps_of
from .manual.session import ROOT
from .node import wait

PAGE = ROOT / "docs/operations/setup.md"
HOSTS = ("alpha", "beta", "gamma", "delta")
USER = 4711
STATUS_ATTEMPTS = 20
STATE = "home/shop/.local/state/marmot"
SECTIONS = {"database": "share-a-database", "directory": "fail-over-a-directory"}


class Server(network.CabledNode):
    """A machine with its own network, /srv and /home, and a shell of an ordinary user."""

    def __init__(self, number: int, site: Path, installed: Path) -> None:
        super().__init__(number, str(site / HOSTS[number - 1]))
        self.root, self.installed = Path(self.home), installed
        self.typed = ""
        for folder in ("srv", "home/shop"):
            (self.root / folder).mkdir(parents=True)
            os.chown(self.root / folder, USER, USER)
        (self.root / "hosts").write_text("127.0.0.1 localhost\n" + "".join(
            f"{network.NETWORK}.{at} {name}\n" for at, name in enumerate(HOSTS, 1)))
        (self.root / "passwd").write_text(f"shop:x:{USER}:{USER}::/home/shop:/bin/sh\n")

    def shell(self, line: str) -> list[str]:
        """The command that runs a line there."""
        mounts = ('cd "$0" && mount --bind "$1" /opt && shift && mount --bind hosts /etc/hosts'
                  ' && mount --bind passwd /etc/passwd && mount --bind srv /srv && mount --bind home /home'
                  ' && cd /srv && exec "$@"')
        return list(self.inside(
            "unshare", "--mount", "sh", "-c", mounts, self.home, str(self.installed),
            "setpriv", f"--reuid={USER}", f"--regid={USER}", "--clear-groups",
            "env", "-i", "HOME=/home/shop", "PATH=/opt/marmot/bin:/usr/bin:/bin",
            *(f"{name}={value}" for name, value in self.variables.items()), "bash", "-c", line))

    def do(self, line: str, code: int = 0) -> str:
        """The output of a line that must end with this exit code."""
        done = subprocess.run(self.shell(line), capture_output=True, text=True, timeout=120, check=False)
        if done.returncode != code:
            raise RuntimeError(f"`{line}` ended with {done.returncode} on {self.name}: {done.stdout}{done.stderr}")
        return done.stdout + done.stderr

    def api(self, call: str, method: str = "GET") -> dict[str, Any]:
        """The answer of its control API."""
        request = urllib.request.Request(f"http://127.0.0.1:{self.pane}/api/v1/{call}", method=method, headers={
            "Authorization": "Bearer " + (self.root / STATE / "auth-key").read_text().strip()})
        with self.nearby(), urllib.request.urlopen(request, timeout=120) as reply:
            return dict(json.load(reply))

    def begin(self, line: str) -> None:
        """Starts a line that keeps running. Standard error goes to the log."""
        self.typed = line
        self.do(": > ~/output")
        self.run(self.shell(f"exec > ~/output env {line}"))

    def printed(self, awaited: str = " is ready. ") -> str:
        """The standard output of that line, once it has this text."""
        output = self.root / "home/shop/output"
        wait(lambda: awaited in output.read_text() or not self.alive, f"{awaited!r} on {self.name}")
        if not self.alive:
            raise RuntimeError(self.failure() or f"{self.name} has ended: {self.said()[-1500:]}")
        return output.read_text()

    def await_tolerance(self, failures: int) -> None:
        """Returns when the node is ready, and says that so many more may fail."""
        def holds() -> bool:
            asked = subprocess.run(self.shell("marmot status --json"), capture_output=True, timeout=60, check=False)
            status = json.loads(asked.stdout or "{}")
            return bool(status.get("ready")) and status["toleratedFailures"] == failures
        wait(holds, f"{self.name} to tolerate {failures} failures", pause=0.5)

    def write(self, mode: str, word: str) -> None:
        """Stores a word as the application does, and returns when it is replicated."""
        if mode == "database":
            self.do(f"sqlite3 -cmd '.timeout 5000' shop/shop.db \"INSERT INTO words VALUES('{word}')\""
                    " && marmot position")
        else:
            with urllib.request.urlopen(f"http://{self.host}:8080", word.encode(), 60) as response:
                response.read()

    def read(self, mode: str) -> str:
        """The words in this server's own files, sorted."""
        self.do("marmot barrier")
        return " ".join(sorted(self.do(
            "sqlite3 shop/shop.db 'SELECT * FROM words'" if mode == "database" else
            "cd shop && sqlite3 'file:app.db?immutable=1' 'SELECT readfile(name) FROM uploads'").split()))


def section(name: str) -> list[Step]:
    """The commands of a section of the page."""
    return [step for step in steps_of(PAGE) if step.section == name]


def shows(step: Step, output: str) -> None:
    """The output must have the lines that the page shows."""
    if missing := missing_lines(step.shown, output):
        raise RuntimeError(f"{step.place} shows {missing}, and the output is: {output}")


def join_line(output: str) -> str:
    """The command that `init` or `token create` has printed."""
    return next(line.strip() for line in output.splitlines() if "marmot join" in line)


def token_of(line: str) -> str:
    """The token in such a command."""
    return line.split()[0].partition("=")[2]


def found(servers: list[Server], mode: str, third: str = "") -> str:
    """Three commands, the last two at once. Returns the printed one."""
    alpha, beta, gamma = servers[:3]
    application = next(step for step in steps_of(ROOT / "docs/concepts/directories.md") if "wsgiref" in step.commands)
    for server in servers:
        server.do(application.commands)
    alpha.do("mkdir shop && sqlite3 shop/shop.db 'CREATE TABLE words(word TEXT PRIMARY KEY)'")
    init, join = section(SECTIONS[mode])
    alpha.begin(init.commands)
    output = alpha.printed("token revoke")
    shows(init, output)
    alpha.write(mode, "first")
    line = join_line(output)
    beta.begin(line)
    gamma.begin(join.commands.strip().replace("$TOKEN", token_of(line)) + third)
    for server in (beta, gamma):
        shows(join, server.printed())
    beta.await_tolerance(1)
    status, = section("check-the-cluster")
    # The leaders spread soon after a join, and a node is not ready while one of its logs changes leader.
    outputs = (beta.do(status.commands) for _ in range(STATUS_ATTEMPTS - 1))
    if all(missing_lines(status.shown, output) for output in outputs):
        shows(status, beta.do(status.commands))
    return line


def lose_first(servers: list[Server], mode: str) -> None:
    """The page from top to bottom. The first server falls silent for good."""
    alpha, beta, gamma, delta = servers
    first = found(servers, mode)
    network.ip("link", "set", alpha.plug, "down")
    alpha.kill()
    beta.await_tolerance(0)
    beta.write(mode, "second")
    create, = section("replace-a-lost-server")
    line = join_line(gamma.do(create.commands))
    delta.begin(line + " --replace 1")
    expect("the replacement", delta.printed(), "Node 1 is ready")
    delta.await_tolerance(1)
    delta.write(mode, "third")
    expect("its files", delta.read(mode), "first second third")
    expect("verify", beta.do("marmot verify"), "3 of 3 nodes answered")
    delta.do("marmot support-bundle bundle.zip")
    with zipfile.ZipFile(delta.root / "srv/bundle.zip") as bundle:
        texts = [bundle.read(name).decode() for name in bundle.namelist()] + [server.said() for server in servers]
    if any(token_of(printed).split(".")[3] in text for printed in (first, line) for text in texts):
        raise RuntimeError("a log or the support bundle has a token")


def keep_working(servers: list[Server], mode: str) -> None:
    """With a witness: refusals, renewals and restarts without the first server, and that server's return."""
    alpha, beta, witness, delta = servers
    first = found(servers, mode, " --witness")
    witness.do(f"test ! -e /{STATE}/ca.key")
    expect("replacing a running node", delta.do(first + " --replace 1", 1), "node 1 is running")
    beta.kill()
    alpha.await_tolerance(0)
    alpha.do(f"marmot token revoke {token_of(first)}")
    alpha.kill()
    beta.begin("marmot run")
    beta.await_tolerance(0)
    expect("a token that was revoked while this server was down", delta.do(first.replace(alpha.host, "beta"), 1),
           "was revoked")
    for server in (beta, witness):
        shorten_certificate(server, alpha)
    wait(lambda: all("certificate renewed" in server.said() for server in (beta, witness)), "the renewals")
    witness.kill()
    witness.begin(witness.typed)
    expect("the same command again, with that token", witness.printed(), "is ready")
    beta.write(mode, "second")
    line = join_line(beta.do("marmot token create")) + " --replace 1"
    for written in ("ca.crt", "marmot.yaml"):
        delta.begin(line)
        wait((delta.root / STATE / written).exists, f"{written} of the replacement", pause=0.001)
        delta.kill()
    delta.begin(line)
    expect("a join that was killed twice", delta.printed(), "Node 1 is ready")
    expect("the replaced server", alpha.do("marmot run", 1), "as node 1: node 1 is a member")
    delta.await_tolerance(1)
    expect("the replacement's files", delta.read(mode), "first second")


def shorten_certificate(server: Server, signer: Server) -> None:
    """Gives a running node a certificate that expires tomorrow."""
    own, = (server.root / STATE).glob("node-*.crt")
    copy = signer.root / STATE / own.name
    shutil.copyfile(own, copy)
    signer.do(f"marmot certs renew {own.stem} --days 1 --dir /{STATE}")
    copy.rename(own)


def install(folder: Path) -> None:
    """Builds the archive if the jar is newer, and unpacks it as root would."""
    target = ROOT / "node/target"
    built = (target / "marmot.jar").stat().st_mtime
    if not any(archive.stat().st_mtime >= built for archive in target.glob("marmot-*.tar.gz")):
        subprocess.run(["mvn", "-B", "-q", "-Pdist", "-Dmaven.test.skip", "-Djdeb.skip", "package"], cwd=ROOT,
                       check=True)
    folder.mkdir()
    newest = max(target.glob("marmot-*.tar.gz"), key=os.path.getmtime)
    subprocess.run(["unshare", "--mount", "sh", "-c",
                    'tar -xzf "$0" -C "$1" && mount --bind "$1" /opt && /opt/marmot/bin/marmot --version',
                    newest, folder], check=True)


def main() -> None:
    """scripts/check setup."""
    made = command.parser("check setup", """\
Follows docs/operations/setup.md as an ordinary user, from the installed archive, on four servers in network namespaces.
Linux, as root; needs iproute2.""")
    known = [*SECTIONS, *(f"{mode}-witness" for mode in SECTIONS)]
    made.add_argument("scenarios", nargs="*", help=f"of {', '.join(known)} (all)")
    options = made.parse_args()
    names = command.scenarios(made, options.scenarios, known, options.dir)
    with command.folder(options.dir, "install") as home:
        installed = Path(home, "opt")
        install(installed)
        network.isolate()
        for name in names:
            print(name, flush=True)
            mode, _, witness = name.partition("-")
            with contextlib.ExitStack() as stack:
                servers = [stack.enter_context(Server(number, Path(home, name), installed)) for number in range(1, 5)]
                (keep_working if witness else lose_first)(servers, mode)
