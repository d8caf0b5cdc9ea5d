"""Django's database cache under constant churn on all servers."""
import random
import statistics
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from ..tools import output
from .browser import Browser
from .servers import Server, Site

PAGES = 1_000  # Django culls its cache beyond 300
VISITORS = 3
PAUSE = 0.1  # seconds between a visitor's requests
SAMPLES = 60
PARTS = 6
ALLOWED_GROWTH = 1.15


def _fill(number: int, stop: threading.Event) -> int:
    browser, pages, count = Browser(), random.Random(number), 0
    while not stop.wait(PAUSE):
        browser.ask("POST", "/page", {"number": pages.randrange(PAGES)})
        count += 1
    return count


def _sizes(server: Server) -> dict[str, float]:
    """In MiB."""
    database = sum(path.stat().st_size for path in Path(server.db).parent.glob(Path(server.db).name + "*")
                   if path.is_file())
    # A file that Marmot deletes meanwhile is no error.
    disk = output("sh", "-c", 'du -sk "$0" 2>/dev/null || true', server.home).split()[0]
    return {"memory": server.memory("RssAnon"), "database and WAL": database / 2**20, "disk": int(disk) / 2**10}


def churn(site: Site, minutes: float) -> tuple[str, list[str]]:
    """A remark and the problems. The last third of the time may take little more room than the third before it."""
    stop = threading.Event()
    samples = []
    with ThreadPoolExecutor(VISITORS) as pool:
        filling = [pool.submit(_fill, number, stop) for number in range(VISITORS)]
        try:
            for _ in range(SAMPLES):
                time.sleep(minutes * 60 / SAMPLES)
                samples.append([_sizes(server) for server in site.nodes])
        finally:
            stop.set()
        remark = f"{sum(one.result() for one in filling):,} requests; the largest server, in MiB, by sixths of the time"
    problems = [f"{server.name} has conflict entries" for server in site.nodes if server.conflicts()]
    for what in samples[0][0]:
        series = [max(sizes[what] for sizes in sample) for sample in samples]
        step = SAMPLES // PARTS
        means = [statistics.mean(series[at:at + step]) for at in range(0, SAMPLES, step)]
        remark += f"\n  {what:<18}" + "".join(f"{mean:7.0f}" for mean in means)
        if sum(means[-2:]) > ALLOWED_GROWTH * sum(means[-4:-2]):
            problems.append(f"{what}: still grows")
    return remark, problems
