"""The command scripts/check websites."""
import argparse
import sqlite3
import sys
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from .. import command, network
from ..migrating import contents
from ..migrating.single_writer import print_problems
from .application import Blog
from .churn import churn
from .django_blog import DjangoBlog
from .flask_forum import FlaskForum
from .pocketbase_blog import PocketBaseBlog
from .servers import Site
from .visitors import Visitor, differences, unexcused

SCENARIOS: dict[str, type[Blog]] = {
    "django-round-robin": DjangoBlog, "django-sticky": DjangoBlog, "pocketbase-round-robin": PocketBaseBlog,
    "pocketbase-sticky": PocketBaseBlog, "flaskbb-all": FlaskForum, "flaskbb-primary": FlaskForum, "cache": DjangoBlog}


def _disturb(blog: Blog, seconds: float) -> list[tuple[float, float]]:
    """Returns when each fault began, and when the balancer had all servers again."""
    site, faults = blog.site, []

    def partition() -> None:
        with site.partitioned():
            time.sleep(seconds)

    time.sleep(seconds)
    blog.migrate()
    site.await_balanced()
    for event in (lambda: site.restart(seconds / 3), lambda: site.kill(seconds / 3), partition):
        time.sleep(seconds)
        begun = time.monotonic()
        event()
        site.await_balanced()
        faults.append((begun, time.monotonic()))
    time.sleep(seconds)
    return faults


def _visit(blog: Blog, options: argparse.Namespace) -> tuple[str, list[str]]:
    visitors = [Visitor(number, blog) for number in range(options.visitors)]
    stop = threading.Event()
    with ThreadPoolExecutor(len(visitors)) as pool:
        browsing = [pool.submit(visitor.browse, stop) for visitor in visitors]
        try:
            faults = _disturb(blog, options.seconds)
        finally:
            stop.set()
        for one in browsing:
            one.result()
    blog.site.settle()
    outcomes = sum((visitor.outcomes for visitor in visitors), Counter[str]())
    problems = differences([visitor.ledger for visitor in visitors], blog, blog.site.nodes[0])
    problems += unexcused(visitors, faults) if blog.NEVER_FAILS else []
    problems += [f"{server.name} has served nothing" for server in blog.site.nodes
                 if not outcomes[f"by n{server.number}"]]
    conflicts = Counter(f"{entry['table']} {entry['reason']}" for entry in blog.site.nodes[0].conflicts())
    return "".join(f"\n  {title}: " + (", ".join(f"{count:,} {what}" for what, count in sorted(counts.items())) or "0")
                   for title, counts in (("requests", outcomes), ("conflict entries", conflicts))), problems


def check(name: str, home: Path, options: argparse.Namespace) -> bool:
    """Runs one scenario and prints its result; whether it passed."""
    begun = time.monotonic()
    try:
        with Site(home, name.endswith("sticky"), "primary" if name.endswith("primary") else "all") as site:
            blog = SCENARIOS[name](site)
            blog.deploy()
            site.settle()
            remark, problems = churn(site, options.minutes) if name == "cache" else _visit(blog, options)
            site.settle()
            first, *others = site.nodes
            for other in others:
                problems += contents.differences(contents.read(other.db), contents.read(first.db), other.name,
                                                 first.name)
            problems += [f"an orphan: {row}" for row in first.read("PRAGMA foreign_key_check")] + site.warnings()
    except (RuntimeError, OSError, sqlite3.Error) as e:
        remark, problems = "it did not finish", [f"{type(e).__name__}: {e}"]
    print(f"{name} {'FAILED' if problems else 'passed'} after {time.monotonic() - begun:.0f} s: {remark}", flush=True)
    print_problems(problems, str(home))
    return not problems


def main() -> None:
    """scripts/check websites."""
    parser = command.parser("check websites", """\
Deploys a website on three servers as its guide or `init` says, behind HAProxy. Visitors use it through a migration, a restart,
a kill and a partition. The files must then match a ledger of the acknowledged requests, and status must not warn.
The scenario `cache` churns Django's database cache instead; memory and disk must stay level.

Needs Linux, root, iproute2 and HAProxy. Exit code 0: no problem was found.""")
    parser.add_argument("names", nargs="*", metavar="NAME", help=f"of {', '.join(SCENARIOS)} (all)")
    parser.add_argument("--seconds", type=float, default=15, help="of the partition, and between events (%(default)s)")
    parser.add_argument("--visitors", type=int, default=12, help="at once (%(default)s)")
    parser.add_argument("--minutes", type=float, default=30,
                        help="cache: how long it runs; the heap takes 20 minutes to fill (%(default)s)")
    options = parser.parse_intermixed_args()
    names = command.scenarios(parser, options.names, SCENARIOS, options.dir)
    with command.folder(options.dir, "check") as home:
        for name in names:
            SCENARIOS[name].install()
        network.isolate()
        if failed := [name for name in names if not check(name, Path(home, name), options)]:
            sys.exit(f"{', '.join(failed)} failed; files and logs: {home}")
