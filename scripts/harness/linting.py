"""Runs pylint, mypy and ESLint on every file that config/predating-files.txt does not list."""
import os
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Iterator

from . import pins

ROOT = Path(__file__).resolve().parents[2]
PREDATING = "config/predating-files.txt"
SKIPPED = {".git", "target", "try", "node_modules", "__pycache__"}


@dataclass(frozen=True)
class NewFiles:
    """The files to check, relative to the root of the repository."""

    python: list[str]
    javascript: list[str]

    def python_sources(self) -> list[str]:
        """The Python files that need type annotations: all but tests."""
        return [name for name in self.python if not Path(name).name.startswith("test_")]


def new_files(root: Path) -> NewFiles:
    """Finds them without Git, so that an uncommitted file and a copy without history are checked too."""
    predating = set((root / PREDATING).read_text(encoding="utf-8").splitlines())
    names = sorted(set(_walk(root)) - predating)
    return NewFiles([name for name in names if _is_python(root / name)],
                    [name for name in names if name.endswith((".js", ".mjs", ".cjs"))])


def _walk(root: Path) -> Iterator[str]:
    for directory, children, files in os.walk(root):
        children[:] = set(children) - SKIPPED
        for name in files:
            yield Path(directory, name).relative_to(root).as_posix()


def _is_python(path: Path) -> bool:
    if path.suffix or not path.is_file():
        return path.suffix == ".py"
    with path.open("rb") as file:
        first = file.readline(200)
    return first.startswith(b"#!") and b"python" in first


def _install_eslint() -> list[str]:
    """Installs ESLint below target/ and returns its command. The configuration imports from there."""
    home = ROOT / "target/eslint"
    home.mkdir(parents=True, exist_ok=True)
    subprocess.run(["npm", "install", "--silent", "--no-audit", "--no-fund", "--no-update-notifier",
                    "--ignore-scripts", "--prefix", str(home), *pins.ESLINT.split()], check=True)
    config = shutil.copy(ROOT / "config/eslint.config.mjs", home)
    return [str(home / "node_modules/.bin/eslint"), "--max-warnings=0", f"--config={config}"]


def main() -> int:
    """Runs all three tools, and returns 1 if any of them reports a problem."""
    files = new_files(ROOT)
    failed = False
    for command, names in ((["pylint", "--score=no", "--rcfile=config/pylintrc"], files.python),
                           (["mypy", "--config-file=config/mypy.ini"], files.python_sources()),
                           (_install_eslint(), files.javascript)):
        print(f"{Path(command[0]).name}: {len(names)} files", flush=True)
        failed |= subprocess.run(command + names, cwd=ROOT, check=False).returncode != 0
    return int(failed)
