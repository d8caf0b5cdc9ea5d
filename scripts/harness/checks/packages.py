"""Finds or installs the packages that a check needs."""
import functools
import os
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Sequence

from .. import pins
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
    """A virtual environment, which the check finds again by the same pins, or else through PYTHONPATH."""

    pins: tuple[str, ...]
    importable: bool = False

    @property
    def name(self) -> str:
        return " ".join(self.pins)


@dataclass(frozen=True)
class Java25:
    """The system's Java 25, or else conda-forge's. A check finds its `java` in the variable JAVA_25."""

    name: str = pins.JAVA_25
    system: Path = Path("/usr/lib/jvm")

    def java(self) -> str:
        """The path of the program."""
        for release in sorted(self.system.glob("*/release")):
            if 'JAVA_VERSION="25' in release.read_text(encoding="utf-8"):
                return str(release.with_name("bin") / "java")
        return conda_program(self.name, "lib/jvm/bin/java")


@dataclass(frozen=True)
class Conda:
    """A program of conda-forge, which is put on the check's PATH unless it is there already."""

    command: str
    name: str


Package = Debian | Pip | Java25 | Conda


def install(packages: Sequence[Package]) -> dict[str, str]:
    """Installs those that are missing, and returns the environment for the check."""
    if missing := [package.name for package in packages if isinstance(package, Debian) and package.missing()]:
        _apt_install(missing)
    environment = dict(os.environ)
    for package in packages:
        if isinstance(package, Pip):
            home = Path(installed(*package.pins)).parent
            if package.importable:
                environment["PYTHONPATH"] = os.pathsep.join(map(str, home.glob("lib/*/site-packages")))
        elif isinstance(package, Java25):
            environment["JAVA_25"] = package.java()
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
