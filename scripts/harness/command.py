"""What every command here does: options, a folder for the files of its run, and an end that leaves no process."""
import argparse
import contextlib
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import urllib.error
from pathlib import Path
from typing import Collection

from .node import LAUNCHER

MISSED_WRITE = re.compile(b"a comparison has found a missed write|sent writes that no trigger had seen")


def parser(name, description):
    """For the options of scripts/`name`; the description is printed as it stands."""
    made = argparse.ArgumentParser(prog=name, description=description,
                                   formatter_class=argparse.RawDescriptionHelpFormatter)
    made.add_argument("--dir", help="where files and logs are kept; else they are in a temporary folder, which is"
                                    " deleted when all is well")
    return made


def _check_no_missed_write(home: Path) -> None:
    """Marmot repairs what its triggers or a fast path of --data-dir have missed, which must not pass for success.

    Only the scenario bypass plants such writes.
    """
    for log in (path for depth in range(4) for path in home.glob("*/" * depth + "*.log") if path.is_file()):
        if "bypass" not in log.relative_to(home).parts and MISSED_WRITE.search(log.read_bytes()):
            raise RuntimeError(f"a node has missed a write, see {log}")


@contextlib.contextmanager
def folder(kept, task):
    """The folder of a run: `kept` if there is one, else a new one that is deleted when the block ends well.

    An error ends the program with a message that names the task (a verb) and the folder.
    """
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped"))  # so that no process is left behind
    home = os.path.abspath(kept) if kept else tempfile.mkdtemp(prefix=f"marmot-{task}-")
    os.makedirs(home, exist_ok=True)
    try:
        # Builds Marmot where it is not built yet, and says so: no node has to wait for that.
        subprocess.run([LAUNCHER, "--version"], stdout=subprocess.DEVNULL, check=True)
        yield home
        _check_no_missed_write(Path(home))
    except urllib.error.HTTPError as e:
        sys.exit(f"cannot {task}: {e.url}: {e}: {e.read().decode(errors='replace')}; files and logs: {home}")
    except (RuntimeError, OSError, subprocess.SubprocessError) as e:
        sys.exit(f"cannot {task}: {e}; files and logs: {home}")
    if not kept:
        shutil.rmtree(home)


def scenarios(made: argparse.ArgumentParser, names: list[str], known: Collection[str], kept: str | None) -> list[str]:
    """The scenarios to run, all if none is named. Exits if one is unknown, or the folder of --dir has files."""
    if unknown := [name for name in names if name not in known]:
        made.error(f"cannot check {', '.join(unknown)}: choose from {', '.join(known)}")
    if kept and os.path.isdir(kept) and os.listdir(kept):
        made.error(f"{kept} is not empty, and the scenarios need new clusters: choose another --dir")
    return list(dict.fromkeys(names or known))


def expect(what, answer, wanted):
    """Prints what was tried; an error unless the answer has what is wanted."""
    if wanted not in answer:
        raise RuntimeError(f"{what}: expected {wanted!r}, got {answer[:600]!r}")
    print(f"  {what}: {wanted}", flush=True)
