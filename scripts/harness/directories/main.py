"""The command scripts/check large-directories."""
import argparse
import itertools
import os
import random
import shutil
import statistics
import time
from pathlib import Path

from .. import command
from ..failover.operations import MIB
from ..node import marmot, wait
from ..tools import output
from .hosts import LIMIT, Site, noise, repeating, seconds
from .sites import Django, Fossil

CLIENTS = 8
UPLOAD_BYTES = 10 * MIB


def _upload(name: str) -> bytes:
    return random.Random(name).randbytes(UPLOAD_BYTES)


def _expect_writes(what: str, application: Django | Fossil, data: Path, names: list[str]) -> None:
    lost = set(names) - application.names(data) or {
        name for name in names if name.startswith("upload") and application.content(data, name) != _upload(name)}
    if lost:
        raise RuntimeError(f"{what} lacks {len(lost)} acknowledged writes, such as {min(lost)}")
    print(f"  {what} has all {len(names)} acknowledged writes", flush=True)


def _serve(home: Path, application: Django | Fossil, options: argparse.Namespace) -> None:
    """Any failed request fails the check. The backup runs on the primary, where it costs most."""
    with Site(home, application.command) as site:
        application.install(site.hosts[0].data, options.mib)
        site.start(LIMIT)
        primary, numbers = site.primary(), itertools.count()
        acknowledged: list[str] = []

        def visit() -> None:
            number = next(numbers)
            if number % 2:
                site.hosts[number % 3].request("GET", application.page)
            else:
                application.write(site.hosts[number % 3], f"write{number}")
                acknowledged.append(f"write{number}")

        def upload() -> None:
            name = f"upload{next(numbers)}"
            application.upload(primary, name, _upload(name))
            acknowledged.append(name)
        with repeating(visit, CLIENTS) as visits, repeating(upload, pause=10) as uploads:
            time.sleep(options.seconds)  # the load before the backup
            saved = list(acknowledged)
            took = seconds(lambda: primary.tell("snapshot", "save", str(home / "backup.db")))
        print(f"  none of {len(visits)} requests and {len(uploads)} uploads failed;"
              f" p50 {statistics.median(visits):.3f} s, at most {max(visits):.1f} s;"
              f" {primary.count('fullReads')} full and {primary.count('partialReads')}"
              f" partial reads; the backup took {took:.0f} s", flush=True)
        primary.kill()
        _expect_writes("the next primary", application, site.primary().data, acknowledged)
    marmot("snapshot", "restore", str(home / "backup.db"), str(home / "restored"))
    _expect_writes("the backup", application, home / "restored", saved)
    shutil.rmtree(home / "restored")


def _checksums(data: Path) -> str:
    return str(output("cksum", *sorted(path.name for path in data.iterdir()), cwd=data))


def _found(site: Site) -> None:
    """One standby is killed while it fetches."""
    began, standby = time.monotonic(), site.hosts[1]
    for host in site.hosts:
        host.start()
    wait((standby.data / "film1").exists, "the second file", LIMIT)
    missing = standby.count("missingBytes")
    standby.kill()
    fetched = (standby.data / "film0").stat()
    standby.start()
    site.await_ready(limit=LIMIT)
    if not missing or standby.set_aside() or (standby.data / "film0").stat().st_ino != fetched.st_ino:
        raise RuntimeError(f"{standby.name} showed no progress, or did not resume")
    print(f"  {standby.count('bytes') / (1 << 30):.1f} GiB found a cluster in {time.monotonic() - began:.0f} s",
          flush=True)


def _grown(home: Path, options: argparse.Namespace) -> None:
    """Ten times the size, of which nine tenths are a hole."""
    application = "python3 -m http.server --bind 127.0.0.1 $PORT"
    with Site(home / "first", application) as site:
        data = site.hosts[0].data
        for number in range(8):
            noise(data / f"film{number}", options.mib // 8)
        noise(data / "sparse", 1)
        os.truncate(data / "sparse", 9 * options.mib * MIB)
        _found(site)
        noise(data / "later", 1)
        site.hosts[0].confirm()
        site.hosts[0].kill()
        print(f"  it fails over in {seconds(lambda: site.primary().request('GET', '/later')):.1f} s", flush=True)
        wanted = _checksums(data)
        site.primary().tell("snapshot", "save", str(home / "backup.db"))
    with Site(home / "second", application) as site:
        marmot("snapshot", "restore", str(home / "backup.db"), str(site.hosts[0].data))
        _found(site)
        if _checksums(site.hosts[1].data) != wanted:
            raise RuntimeError("the cluster from the backup has other files")
        print("  the cluster from the backup has the same files", flush=True)


def main() -> None:
    """scripts/check large-directories."""
    made = command.parser("large-directories", """\
Runs three servers with --data-dir and default options. Needs six times --mib of disk space.

  django, fossil  the application serves eight clients through uploads and a backup, and fails over
  grown           ten times that size founds a cluster, fails over, and founds another from its backup""")
    made.add_argument("scenarios", nargs="*", metavar="SCENARIO", help="all unless some are named")
    made.add_argument("--mib", type=int, default=2048, help="size of the database (%(default)s)")
    made.add_argument("--seconds", type=int, default=30, help="of load before the backup (%(default)s)")
    options = made.parse_args()
    names = command.scenarios(made, options.scenarios, ("django", "fossil", "grown"), options.dir)
    with command.folder(options.dir, "check") as folder:
        for name in names:
            print(f" scenario {name}", flush=True)
            if name == "grown":
                _grown(Path(folder, name), options)
            else:
                _serve(Path(folder, name), Django() if name == "django" else Fossil(), options)
            Path(folder, name, "backup.db").unlink()
