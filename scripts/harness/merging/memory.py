"""Before-images stay within their limit however long a node cannot send."""
import time

from .trial import Outcome, Trial, application

ROWS = 300_000
BATCH = 500
PAUSE = 0.25  # seconds after each
LIMIT = 64 << 20  # bytes
SCHEMA = f"""
CREATE TABLE item(id INTEGER PRIMARY KEY, n INT, body TEXT);
WITH RECURSIVE numbers(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM numbers LIMIT {ROWS})
INSERT INTO item SELECT i, 0, printf('%0200d', i) FROM numbers;
"""


def partition(trial: Trial) -> Outcome:
    """The last node goes through the table again and again."""
    trial.begin(SCHEMA)
    node = trial.nodes[-1]
    written = most = 0
    resident = []
    end = time.monotonic() + 60 * trial.options.minutes
    with trial.partitioned(node), application(node) as db:
        while time.monotonic() < end:
            db.execute("UPDATE item SET n=n+1 WHERE id>=?1 AND id<?1+?2", (written % ROWS, BATCH))
            written += BATCH
            time.sleep(PAUSE)
            most = max(most, int(node.status().get("beforeImageBytes", 0)))
            resident.append(node.memory())
    trial.settle()
    problems = [] if 0 < most <= 2 * LIMIT else [f"before-images took {most:,} bytes"]
    if (stored := trial.read("SELECT sum(n) FROM item")[0][0]) != written:
        problems.append(f"{stored:,} of {written:,} updates have arrived")
    half = len(resident) // 2
    return trial.outcome(f"{written:,} updates; before-images at most {most / (1 << 20):.0f} MiB; the node at most"
                         f" {max(resident[:half]):.0f} MiB in the first half, {max(resident[half:]):.0f} in the second",
                         problems)
