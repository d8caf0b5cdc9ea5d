"""A server that boots systemd from a throwaway overlay of this machine's files, in a network namespace of its own."""
import os
import shlex
import shutil
import signal
import subprocess
from pathlib import Path

from .. import network
from ..node import wait
from ..tools import output


class Machine(network.CabledNode):
    """None of this machine's services is enabled in it. A context at whose end it is gone, except for its journal."""

    def __init__(self, number: int, home: Path) -> None:
        super().__init__(number, str(home / f"server{number}"))
        self.layers = Path(self.home, "layers")
        self.root = self.layers / "root"

    def __enter__(self) -> "Machine":
        super().__enter__()
        self.layers.mkdir()
        output("mount", "-t", "tmpfs", "layers", self.layers)
        for name in ("upper", "work", "root"):
            (self.layers / name).mkdir()
        output("mount", "-t", "overlay", "root", "-o",
               f"lowerdir=/,upperdir={self.layers}/upper,workdir={self.layers}/work", self.root)
        for name in ("etc/systemd/system", "etc/init.d"):
            shutil.rmtree(self.root / name)
            (self.root / name).mkdir()
        (self.root / "etc/machine-id").write_text(f"{self.number:032x}\n")
        (self.root / "etc/fstab").write_text("")
        return self

    def __exit__(self, *_: object) -> None:
        try:
            if self.alive:
                Path(self.home, "journal.log").write_text(self.do("journalctl -o short-precise"), encoding="utf-8")
                self.crash()
        finally:
            output("umount", "--recursive", "--lazy", self.layers)
            super().__exit__()

    def _init(self) -> list[int]:
        children = Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text(encoding="ascii")
        return [int(pid) for pid in children.split() if os.path.exists(f"/proc/{pid}/root/run/systemd/private")]

    def boot(self) -> None:
        """Each gets a cgroup of its own, since systemd takes all below its own for its units."""
        self.move(self.number)
        network.ip("link", "set", self.plug, "up")
        enter = ('for top in /sys/fs/cgroup /sys/fs/cgroup/*/; do case $top in */cgroup|*/systemd/|*/unified/)'
                 ' [ ! -e $top/cgroup.procs ] || { mkdir -p $top/$0 && echo $$ > $top/$0/cgroup.procs; };; esac; done;'
                 ' exec "$@"')
        self.run(["sh", "-c", enter, f"marmot-site-{self.number}", "systemd-nspawn", "--boot", "--register=no",
                  "--keep-unit", "--console=passive", "--link-journal=no", "--resolv-conf=off", "--capability=all",
                  "--system-call-filter=@keyring bpf", f"--directory={self.root}", f"--machine={self.space}",
                  f"--network-namespace-path=/run/netns/{self.space}"])
        wait(lambda: self.failure() or self._init(), f"{self.name} to boot")
        if self.failure():
            raise RuntimeError(self.failure())
        self.do("systemctl is-system-running --wait || true")

    def crash(self) -> None:
        """It falls silent, and all its processes end."""
        network.ip("link", "set", self.plug, "down")
        os.kill(self._init()[0], signal.SIGKILL)
        self.process.wait()

    def power_off(self) -> None:
        """Shuts it down in order."""
        os.kill(self._init()[0], signal.SIGRTMIN + 4)  # see systemd(1)
        self.process.wait(240)

    def do(self, script: str, code: int = 0) -> str:
        """The output of root's commands, which must end with this exit code."""
        done = subprocess.run(
            ["nsenter", "--all", f"--target={self._init()[0]}", "env", "-i", "HOME=/root",
             "PATH=/opt/marmot/bin:/usr/sbin:/usr/bin", *(f"{name}={value}" for name, value in self.variables.items()),
             "bash", "-ec", script], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=240, check=False)
        if done.returncode != code:
            raise RuntimeError(f"{shlex.quote(script)} ended with {done.returncode} on {self.name}:"
                               f" {done.stdout}{done.stderr}")
        return done.stdout + done.stderr
