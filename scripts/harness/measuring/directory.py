"""The table of docs/reference/performance.md#primary-and-proxy: what each kind of change costs with --data-dir."""
import argparse
import contextlib
import functools
import os
import shutil
import sqlite3
import statistics
import sys
import time
from pathlib import Path
from typing import Callable, Iterator

from ..directories import application
from ..directories.hosts import LIMIT, Host, Site, fill, noise, repeating, seconds
from ..failover.operations import MIB
from ..node import SCRIPTS, wait
from ..tools import output
from . import report
from .turns import cpu_seconds

SMALL, LARGE = "small.db", "large.db"
WRITE = "INSERT INTO t(data) VALUES('small')"
BULK = "UPDATE t SET data = printf('%4000d', random()) WHERE id <= 500"
SECONDS = 4


def _sql(host: Host, target: str, script: str) -> None:
    host.request("POST", "/" + target, script.encode())


def _writes(host: Host, target: str, clients: int, beside: Callable[[], object] | None) -> tuple[float, str]:
    """The median in milliseconds, and all figures as text."""
    _sql(host, target, WRITE)
    full, partial = host.count("fullReads"), host.count("partialReads")
    with repeating(beside, pause=0.1) if beside else contextlib.nullcontext(), \
            repeating(lambda: _sql(host, target, WRITE), clients) as took:
        time.sleep(SECONDS)  # the length of the load
    _sql(host, target, WRITE)
    full, partial = host.count("fullReads") - full, host.count("partialReads") - partial
    median = 1000 * statistics.median(took)
    return median, f"p50 {median:.1f} ms of {len(took)}, {full / (full + partial):.1%} full reads"


def _compare(host: Host, what: str, kept: str, clients: int, beside: Callable[[str], object] | None = None) -> None:
    (small, first), (large, second) = (_writes(host, name + kept, clients, beside and functools.partial(beside, name))
                                       for name in (SMALL, LARGE))
    report(what, f"{first}; large: {second}", "twice", large <= 2 * small)


def _journal(host: Host, mode: str) -> None:
    for name in (SMALL, LARGE):
        _sql(host, name, f"PRAGMA journal_mode={mode}")


def _small_writes(site: Site, _: int) -> None:
    host = site.primary()
    for mode in ("DELETE", "WAL"):
        _journal(host, mode)
        for clients in (1, 8):
            _compare(host, f"{mode}, opened for each request, {clients} client(s)", "", clients)


def _kept_connection(site: Site, _: int) -> None:
    host = site.primary()
    _journal(host, "WAL")

    def outside(name: str, script: str) -> None:
        with contextlib.closing(sqlite3.connect(host.data / name, timeout=60)) as db:
            db.executescript(script)
    others: dict[str, Callable[[str], object]] = {
        "a bulk writer": lambda name: _sql(host, name + "?bulk", BULK),
        "a second process": lambda name: outside(name, WRITE),
        "a backup": lambda name: output("sqlite3", host.data / name, "BEGIN", "SELECT sum(length(data)) FROM t"),
        "wal_checkpoint(TRUNCATE)": lambda name: _sql(host, name + "?bulk", "PRAGMA wal_checkpoint(TRUNCATE)")}
    for what, beside in others.items():
        _compare(host, f"a kept connection beside {what}", "?kept", 1, beside)
    for target in (f"{name}?{kept}" for name in (SMALL, LARGE) for kept in ("kept", "bulk")):
        _sql(host, target, "")


def _comparison(site: Site, _: int) -> None:
    host = site.primary()
    _journal(host, "DELETE")
    took = statistics.median(seconds(lambda: _sql(host, LARGE, f"PRAGMA journal_mode=OFF;{WRITE}")) for _ in range(3))
    java = Path(f"/proc/{host.process.pid}/cmdline").read_text(encoding="utf-8").split("\0")
    floor = float(output(java[0], *(word for word in java if word.startswith("-XX:Tiered")), "-cp",
                         f"{SCRIPTS}/../node/target/marmot.jar", Path(__file__).with_name("HashFile.java"),
                         host.data / LARGE))
    size = (host.data / LARGE).stat().st_size / MIB
    report("a full comparison; reading and hashing", f"{1000 * took / size:.2f}; {1000 * floor / size:.2f} ms per MiB",
           "1.5 times", took <= 1.5 * floor)


def _scrubbing(site: Site, _: int) -> None:
    host = site.primary()
    _journal(host, "WAL")

    def sample() -> tuple[float, int, float]:
        thread, = (it for it in Path(f"/proc/{host.process.pid}/task").iterdir()
                   if (it / "comm").read_text(encoding="utf-8").endswith("-directory\n"))
        return (time.monotonic(), host.count("comparedBytes"),
                int((thread / "schedstat").read_text(encoding="ascii").split()[0]) / 1e9)
    for _ in range(2):  # the first write has all pages read
        _sql(host, LARGE + "?kept", WRITE)
    before = sample()
    wait(lambda: host.count("comparedBytes") > before[1], "the comparison")
    before = sample()
    time.sleep(15)  # the length of the measurement
    took, read, processor = (later - earlier for earlier, later in zip(before, sample()))
    report("the background comparison", f"{read / MIB / took:.1f} MiB/s, {processor / took:.1%} of a core")
    other = next(it for it in site.hosts if it is not host)
    moves = []
    for source, target in (host, other), (other, host):
        moves.append(seconds(functools.partial(source.tell, "primary", "move", str(target.number))))
    report("a handover that has to finish it; one that does not", f"{moves[0]:.1f}; {moves[1]:.1f} s")


def _long_transaction(site: Site, _: int) -> None:
    host = site.primary()
    _journal(host, "DELETE")
    _sql(host, LARGE + "?job", "BEGIN EXCLUSIVE")
    grow = "INSERT INTO t(data) SELECT zeroblob(4000) FROM t LIMIT 50"
    with repeating(lambda: _sql(host, LARGE + "?job", grow), pause=0.05), \
            repeating(lambda: _sql(host, SMALL, WRITE), pause=0.05) as took:
        time.sleep(16)  # longer than the proxy holds a response
    _sql(host, LARGE + "?job", "")
    report("writes beside a long transaction in another database",
           f"0 of {len(took)} fail, the slowest takes {1000 * max(took):.0f} ms")


def _download(site: Site, scale: int) -> None:
    host = site.primary()

    def median() -> float:
        return statistics.median(seconds(lambda: host.request("GET", f"/{10 * scale * MIB}")) for _ in range(7))
    median()
    alone = median()
    with repeating(lambda: _sql(host, LARGE, WRITE), pause=0.01) as writes:
        beside = median()
    report(f"a download of {10 * scale} MiB, alone; beside a writer", f"{alone:.3f}; {beside:.3f} s",
           "twice, and a confirmation", beside <= 2 * alone + statistics.median(writes))


def _upload(site: Site, scale: int) -> None:
    host, size = site.primary(), 60 * scale

    def parts() -> Iterator[bytes]:
        for _ in range(size):
            host.request("GET", "/")
            yield os.urandom(MIB)
    read, everything = host.count("readBytes"), host.io("rchar")
    host.request("PUT", "/video", parts(), {"Content-Length": str(size * MIB)})
    read, everything = (host.count("readBytes") - read) // MIB, (host.io("rchar") - everything) // MIB
    report(f"an upload of {size} MiB with a page view for each",
           f"{read} MiB of the file read, {everything} MiB in all", "four times", read <= 4 * size)
    (host.data / "video").unlink()


def _log(site: Site, scale: int) -> None:
    host = site.primary()
    noise(host.data / "access.log", 10 * scale)
    with open(host.data / "access.log", "ab", 0) as log, repeating(lambda: log.write(b"GET /\n"), pause=0.05):
        wait(lambda: "--exclude '/access.log'" in " ".join(host.status().get("warnings", [])), "the warning", 120, 0.5)
    report(f"a growing log of {10 * scale} MiB", "status names it, with its pattern")
    (host.data / "access.log").unlink()


def _rename(site: Site, scale: int) -> None:
    host = site.primary()
    written = [one.io("wchar") for one in site.hosts]
    (host.data / "album").rename(host.data / "holiday")
    took = seconds(lambda: host.request("GET", "/"))
    site.settle()
    most = max(one.io("wchar") - before for one, before in zip(site.hosts, written))
    report(f"renaming a folder of {200 * scale} MiB", f"{took:.2f} s; a node writes and sends at most {most >> 10} KiB",
           "no content", most < 5 * MIB)


def _sparse(site: Site, scale: int) -> None:
    path = site.primary().data / "disk"
    noise(path, 1)
    os.truncate(path, scale << 30)
    took = seconds(site.settle)
    most = max((host.data / "disk").stat().st_blocks for host in site.hosts) // 2
    report(f"a sparse file of {scale} GiB with 1 MiB", f"{took:.1f} s, at most {most} KiB stored",
           "sparse", most < 2048)
    path.unlink()


def _large_file(site: Site, scale: int) -> None:
    source, size = site.home / "film", 1024 * scale
    noise(source, size)
    os.sync()
    floor = 0.0
    for _ in range(2):
        floor += seconds(lambda: output("sync", shutil.copy(source, site.home / "copy")))
        (site.home / "copy").unlink()
    os.sync()
    written, processor = sum(host.io("write_bytes") for host in site.hosts), cpu_seconds(site.hosts)
    path = source.rename(site.primary().data / "film")
    took = seconds(site.settle)
    times = (sum(host.io("write_bytes") for host in site.hosts) - written) / (size * MIB)
    processor = len(site.hosts) * (cpu_seconds(site.hosts) - processor)
    report(f"the nodes, for a file of {scale} GiB", f"store {times:.1f} times its size; {processor:.1f} s of CPU time",
           "3.5 times", times <= 3.5)
    report(f"a file of {scale} GiB; copying and syncing it twice", f"{size / took:.0f}; {size / floor:.0f} MiB/s",
           "half", took <= 2 * floor)
    path.unlink()


def _former_primary(site: Site, _: int) -> None:
    host = site.primary()
    host.kill()
    output("sqlite3", host.data / LARGE, WRITE)
    _sql(site.primary(), LARGE, f"{WRITE};{WRITE}")
    host.start()
    wait(lambda: host.ready() and host.count("setAsideBytes"), "the former primary", LIMIT)
    site.settle()
    passes = host.count("readBytes") / sum(path.stat().st_size for path in host.data.glob("*.db"))
    report("a former primary returns", f"{passes:.2f} passes, {host.count('setAsideBytes') // MIB} MiB set aside",
           "one pass", passes < 1.5)


CASES = {"writes": _small_writes, "kept": _kept_connection, "comparison": _comparison, "scrubbing": _scrubbing,
         "transaction": _long_transaction, "download": _download, "upload": _upload, "log": _log, "rename": _rename,
         "sparse": _sparse, "return": _former_primary, "file": _large_file}


def run(home: str, options: argparse.Namespace) -> None:
    """One cluster runs all cases."""
    cases = options.case or list(CASES)
    with Site(Path(home), f"{sys.executable} {application.__file__}") as site:
        data = site.hosts[0].data
        for name, size in ((SMALL, 20), (LARGE, 200 * options.scale)):
            fill(data / name, "CREATE TABLE t(id INTEGER PRIMARY KEY, data); INSERT INTO t SELECT i, data", size)
        for number in range(40 * options.scale if "rename" in cases else 0):
            noise(data / "album" / str(number), 5)
        took = seconds(lambda: site.start(LIMIT))
        report(f"first files of {site.hosts[0].count('bytes') // MIB} MiB", f"all nodes are ready after {took:.0f} s")
        _writes(site.primary(), SMALL, 8, None)  # warms up
        for name in cases:
            site.settle()
            CASES[name](site, options.scale)
