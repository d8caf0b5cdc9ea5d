"""All nodes keep writing the same three rows. Their history grows, but the replication lag should not."""
import statistics
import time
from concurrent.futures import ThreadPoolExecutor

from ..network import CabledNode
from .trial import Outcome, Trial, application, paced

ROWS = 3
RATE = 60  # commits a second on each node
PERIODS = 5
SCHEMA = """
CREATE TABLE shelf(id INTEGER PRIMARY KEY); INSERT INTO shelf VALUES(0), (1);
CREATE TABLE item(id INTEGER PRIMARY KEY, shelf INT NOT NULL REFERENCES shelf, note TEXT, views INTEGER, at1, at2, at3);
INSERT INTO item(id, shelf, views) VALUES(0, 0, 0), (1, 0, 0), (2, 0, 0);
"""


def _write(node: CabledNode, commits: int) -> list[float]:
    """After each commit, the age in seconds of the newest write that the file has of the next node."""
    ages = []
    other = node.number % 3 + 1
    with application(node) as db:
        for number in paced(commits, RATE):
            db.execute(f"UPDATE item SET shelf=1-shelf, note=?, views=views+1, at{node.number}=? WHERE id=?",
                       (f"{node.name} {number}", time.time(), number % ROWS))
            newest = db.execute(f"SELECT max(at{other}) FROM item").fetchone()[0]
            ages.append(time.time() - newest if newest else 0.0)
    return ages


def hot(trial: Trial) -> Outcome:
    """Each commit changes a reference, a text and a counter."""
    trial.begin(SCHEMA, "item.views")
    commits = max(PERIODS, int(trial.options.minutes * 60 * RATE))
    with ThreadPoolExecutor(len(trial.nodes)) as pool:
        ages = list(pool.map(lambda node: _write(node, commits), trial.nodes))
    trial.settle()
    step = commits // PERIODS
    lags = [statistics.median(age for one in ages for age in one[i * step:(i + 1) * step]) for i in range(PERIODS)]
    views, expected = trial.read("SELECT sum(views) FROM item")[0][0], commits * len(trial.nodes)
    return trial.outcome(f"median lag in each fifth of {expected:,} commits: "
                         + ", ".join(f"{1000 * lag:.0f}" for lag in lags) + " ms",
                         [] if views == expected else [f"{views:,} of {expected:,} increments count"])
