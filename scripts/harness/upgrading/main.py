"""The command scripts/check-upgrade."""
import os
import re
import subprocess
from pathlib import Path

from .. import command
from ..node import SCRIPTS
from . import fixture, format_one, rolling

# By the format that each writes.
RELEASES = {1: "a5c660d", 2: "3d83bddd"}


def build(commit: str, folder: str) -> str:
    """The launcher of another commit, which has built its jar."""
    os.makedirs(folder)
    sources = subprocess.run(["git", "archive", commit], cwd=os.path.dirname(SCRIPTS), stdout=subprocess.PIPE,
                             check=True).stdout
    subprocess.run(["tar", "-x", "-C", folder], input=sources, check=True)
    # Error Prone only checks, and takes half the time of the build.
    pom = Path(folder, "pom.xml")
    pom.write_text(re.sub("<arg>-Xplugin:ErrorProne[^<]*</arg>", "", pom.read_text("utf-8")), "utf-8")
    launcher = os.path.join(folder, "scripts", "marmot")
    subprocess.run([launcher, "--version"], check=True)
    return launcher


def main() -> None:
    """scripts/check-upgrade."""
    parser = command.parser("check-upgrade", f"""\
Builds an earlier release, runs three nodes of it, and upgrades them to this version: from format 1 ({RELEASES[1]})
after all have stopped, otherwise one by one while applications write. Without a commit, checks both releases.
Exit code 0: all nodes have the rows of a plain SQLite file, and no conflict or rejected row was lost.""")
    parser.add_argument("commit", nargs="?", help=f"{RELEASES[1]}, {RELEASES[2]}, or another commit of format 2")
    parser.add_argument("--launcher", help="runs that commit, which is then not built")
    parser.add_argument("--fixture", metavar="FILE", help="upgrade nothing; pack the stopped cluster for the tests")
    options = parser.parse_args()
    if (options.launcher or options.fixture) and not options.commit:
        parser.error("--launcher and --fixture need a commit")
    with command.folder(options.dir, "upgrade") as folder:
        for commit in [options.commit] if options.commit else RELEASES.values():
            print(f"from {commit}", flush=True)
            home = os.path.join(folder, commit.replace("/", "-"))
            os.makedirs(home)
            old = options.launcher or build(commit, os.path.join(home, "old"))
            is_format_one = commit.startswith(RELEASES[1])
            if options.fixture:
                fixture.write(home, old, is_format_one, options.fixture)
            elif is_format_one:
                format_one.check(home, old)
            else:
                rolling.check(home, old)
