"""Programs and servers of others."""
import hashlib
import os
import shutil
import socket
import subprocess
import sys
import tempfile

from . import pins
from .node import SCRIPTS, wait
from .program import Program


def output(*words, **options):
    """What a program says; an error unless it ends well."""
    done = subprocess.run(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False, **options)
    if done.returncode:
        raise RuntimeError(f"{words[0]} ended with code {done.returncode}: {done.stdout.decode()[-9000:]}")
    return done.stdout.decode()


def installed(*packages):
    """The folder with the programs of these packages of Python, and a `python` that has them; kept for the next run."""
    python = "/usr/bin/python3" if packages in pins.ON_DEBIAN_PYTHON else sys.executable
    name = hashlib.sha256(" ".join((os.path.realpath(python), *packages)).encode()).hexdigest()[:12]
    folder = os.path.join(tempfile.gettempdir(), f"marmot-tools-{os.getuid()}-{name}")
    if not os.path.exists(os.path.join(folder, "complete")):
        output(python, "-m", "venv", folder)
        output(os.path.join(folder, "bin", "pip"), "install", "--no-compile", "--disable-pip-version-check", *packages)
        os.mkdir(os.path.join(folder, "complete"))
    return os.path.join(folder, "bin")


def conda_program(pin: str, program: str) -> str:
    """The path of a program in a package of conda-forge, which is kept for the next run."""
    folder = os.path.join(tempfile.gettempdir(), f"marmot-tools-{os.getuid()}-{pin.replace('=', '-')}")
    if not os.path.exists(os.path.join(folder, program)):
        if not shutil.which("micromamba"):
            raise RuntimeError(f"{pin} is missing; install it, or micromamba, with which this script does")
        output("micromamba", "create", "-y", "-p", folder, "--override-channels", "-c", "conda-forge", pin)
    return os.path.join(folder, program)


def go_program(pin: str, program: str) -> str:
    """The path of the program of a Go module, which is kept for the next run."""
    folder = os.path.join(tempfile.gettempdir(), f"marmot-tools-{os.getuid()}-{program}-{pin.rpartition('@')[2]}")
    if not os.path.exists(os.path.join(folder, program)):
        output("go", "install", pin, env=dict(os.environ, GOBIN=folder))
    return os.path.join(folder, program)


class Service(Program):
    """A context in which a program runs; it may be killed and started again."""

    def __init__(self, home, name, command, port=None):
        """port: on which it listens, if it does."""
        super().__init__(name, os.path.join(home, f"{name}.log"))
        os.makedirs(home, exist_ok=True)
        self.command, self.port = command, port

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.kill()

    def start(self):
        """Returns when it listens."""
        self.run(self.command, dict(os.environ, PYTHONPATH=SCRIPTS))
        wait(self._listens, f"{self.name} to listen")

    def _listens(self):
        if self.failure():
            raise RuntimeError(self.failure())
        with socket.socket() as probe:
            return self.port is None or probe.connect_ex(("127.0.0.1", self.port)) == 0
