"""Finds or installs the packages that a check needs."""
import functools
import os
import re
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Sequence

from ..tools import conda_program, installed, output


@dataclass(frozen=True)
class Debian:
    """A package of Debian. It is not installed if the shell command `probe` finds its contents, from any source."""

    name: str
    probe: str

    def missing(self) -> bool:
        return subprocess.run(self.probe, shell=True, capture_output=True, check=False).returncode != 0


def program(command: str, package: str = "") -> Debian:
    """The package that provides a command; by default it has the command's name."""
    return Debian(package or command, f"command -v {command}")


@dataclass(frozen=True)
class Pip:
    """A virtual environment, which the check finds again by the same pins, or else through PYTHONPATH or PATH."""

    pins: tuple[str, ...]
    importable: bool = False
    on_path: bool = False

    @property
    def name(self) -> str:
        return " ".join(self.pins)


@dataclass(frozen=True)
class Toolchain:
    """A toolchain that the machine must have on its PATH, since Debian's is too old.

    The first number that the shell command `probe` prints is its version.
    """

    title: str
    oldest: str
    probe: str

    @property
    def name(self) -> str:
        return f"{self.title} {self.oldest}"

    def require(self) -> None:
        """Raises an error that says what to install, unless this version or a newer one is there."""
        done = subprocess.run(self.probe, shell=True, capture_output=True, text=True, check=False)
        found = None if done.returncode else re.search(r"\d+(\.\d+)*", done.stdout)
        if not found or _numbers(found[0]) < _numbers(self.oldest):
            raise RuntimeError(f"{self.name} or newer is needed, and `{self.probe}` "
                               f"{f'reports {found[0]}' if found else 'fails'}: install it and put it on the PATH")


def _numbers(version: str) -> list[int]:
    return [int(number) for number in version.split(".")]


@dataclass(frozen=True)
class Conda:
    """A program of conda-forge, which is put on the check's PATH unless it is there already."""

    command: str
    name: str


Package = Debian | Pip | Toolchain | Conda


def install(packages: Sequence[Package]) -> dict[str, str]:
    """Installs those that are missing, and returns the environment for the check."""
    for package in packages:
        if isinstance(package, Toolchain):
            package.require()
    if missing := [package.name for package in packages if isinstance(package, Debian) and package.missing()]:
        _apt_install(missing)
    environment = dict(os.environ)
    for package in packages:
        if isinstance(package, Pip):
            home = Path(installed(*package.pins)).parent
            if package.on_path:
                environment["PATH"] = f"{home / 'bin'}{os.pathsep}{environment['PATH']}"
            if package.importable:
                environment["PYTHONPATH"] = os.pathsep.join(map(str, home.glob("lib/*/site-packages")))
        elif isinstance(package, Conda) and not shutil.which(package.command):
            environment["PATH"] += os.pathsep + os.path.dirname(conda_program(package.name, f"bin/{package.command}"))
    return environment


def _apt_install(names: list[str]) -> None:
    if os.geteuid() != 0:
        raise RuntimeError(f"packages are missing, and only root can install them: apt-get install {' '.join(names)}")
    print("installing", *names, flush=True)
    _apt_update()
    output("apt-get", "install", "-y", "-q", "--no-install-recommends", *names,
           env=dict(os.environ, DEBIAN_FRONTEND="noninteractive"))


@functools.cache
def _apt_update() -> None:
    output("apt-get", "update", "-q")
