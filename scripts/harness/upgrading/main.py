"""The command scripts/check upgrade."""
import argparse
import os
import re
import subprocess
from functools import partial
from pathlib import Path
from typing import Callable

from .. import command
from ..node import SCRIPTS
from . import busy_row, directory_mode, fixture, format_one, modes, together

# By the format that each writes.
RELEASES = {1: "a5c660d", 2: "3d83bddd", 3: "1ab7b357", 4: "0d202c14", 5: "fba1ef9d", 6: "c1b63466"}
MODES: dict[str, Callable[[str, str], None]] = {
    "all": partial(modes.check, has_primary=False), "primary": partial(modes.check, has_primary=True),
    "directory": directory_mode.check}
# By format.
SCENARIOS: dict[int, dict[str, Callable[[str, str], None]]] = {
    1: {"all": format_one.check}, 2: {"all": together.check}, 3: {"all": together.check},
    4: {"all": together.check, "directory": directory_mode.check, "long-names": directory_mode.check_long_names,
        "busy-row": busy_row.check, "alone": busy_row.check_alone},
    5: MODES, 6: MODES | {"busy-row": partial(busy_row.check, has_sink=True)}}
FIXTURES = {3: ["all", "primary"]} | {number: ["all", "primary", "directory", "init"] for number in (4, 5, 6)}


def build(commit: str, folder: str) -> str:
    """The launcher of another commit, which has built its jar."""
    os.makedirs(folder)
    sources = subprocess.run(["git", "archive", commit], cwd=os.path.dirname(SCRIPTS), stdout=subprocess.PIPE,
                             check=True).stdout
    subprocess.run(["tar", "-x", "-C", folder], input=sources, check=True)
    # Error Prone only checks, and takes half the time of the build.
    pom = Path(folder, "pom.xml")
    pom.write_text(re.sub(">-Xplugin:ErrorProne[^<]*<", ">-g<", pom.read_text("utf-8")), "utf-8")
    launcher = os.path.join(folder, "scripts", "marmot")
    subprocess.run([launcher, "--version"], check=True)
    return launcher


def _format(commit: str) -> int:
    """The format of the newest release that a commit includes."""
    for number, release in sorted(RELEASES.items(), reverse=True):
        if commit.startswith(release) or subprocess.run(["git", "merge-base", "--is-ancestor", release, commit],
                                                        cwd=SCRIPTS, check=False).returncode == 0:
            return number
    raise RuntimeError(f"{commit} follows no release: name one of {', '.join(RELEASES.values())} or a later commit")


def _run(commit: str, home: str, options: argparse.Namespace) -> None:
    stored = _format(commit)
    known = FIXTURES.get(stored, []) if options.fixture else list(SCENARIOS[stored])
    names = options.names or known
    if unknown := set(names) - set(known):
        raise RuntimeError(f"{commit} has no {', '.join(unknown)}: name {' or '.join(known) or 'only the commit'}")
    os.makedirs(home)
    old = options.launcher or build(commit, os.path.join(home, "old"))
    if options.fixture and stored < 3:
        fixture.write(home, old, stored == 1, options.fixture)
    elif options.fixture and names[0] in ("directory", "init"):
        fixture.write_tree(home, old, stored, names[0] == "init", options.fixture)
    elif options.fixture:
        fixture.write_mode(home, old, stored, names[0], options.fixture)
    else:
        for name in names:
            print(f" scenario {name}", flush=True)
            SCENARIOS[stored][name](os.path.join(home, name), old)


def main() -> None:
    """scripts/check upgrade."""
    parser = command.parser("check upgrade", """\
Builds an earlier release, runs three nodes of it, and upgrades them to this version. Without a commit, checks all.
Applications write meanwhile. A half upgraded cluster must say what to do. Prints the pause of each mode.
Exit code 0: all nodes have the rows of a plain SQLite file, and no conflict, rejected row or file was lost.""")
    parser.add_argument("commit", nargs="?", help=f"{', '.join(RELEASES.values())}, or a later commit")
    parser.add_argument("--launcher", help="runs that commit, which is then not built")
    parser.add_argument("names", nargs="*", help=f"only these of {', '.join(MODES)}, busy-row, alone and long-names;"
                                                 f" with --fixture, one of {', '.join(FIXTURES[4])}")
    parser.add_argument("--fixture", metavar="FILE", help="upgrade nothing; pack the stopped cluster for the tests")
    options = parser.parse_args()
    if (options.launcher or options.fixture) and not options.commit:
        parser.error("--launcher and --fixture need a commit")
    with command.folder(options.dir, "upgrade") as folder:
        for commit in [options.commit] if options.commit else RELEASES.values():
            print(f"from {commit}", flush=True)
            _run(commit, os.path.join(folder, commit.replace("/", "-")), options)
