"""A large database to a server of S3 and back, against a plain copy of its bytes."""
import os
import time

from ..cluster import Cluster, new_nodes
from ..command import expect
from ..feeding import stores
from ..feeding.progress import await_sink
from ..node import marmot
from ..tools import output
from . import report

PLAIN_COPY = f":s3:{stores.BUCKET}/plain"
# Half of each row cannot be compressed.
FILL = """CREATE TABLE t(id INTEGER PRIMARY KEY, v);
WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n LIMIT {})
INSERT INTO t SELECT i, hex(randomblob(500)) FROM n"""


def timed(work, *arguments):
    """Seconds."""
    started = time.perf_counter()
    work(*arguments)
    return time.perf_counter() - started


def run(home, options):
    """One node is enough: only one stores."""
    with stores.moto(home) as url:
        (node,) = new_nodes(home, 1, f"--snapshot-store={url}", "--snapshot-ship-every=1s")
        node.create(FILL.format(options.mib * 1024))
        with Cluster([node]) as cluster:
            cluster.start()
            await_sink(node, stores.STORE, 900)
            saved = timed(node.tell, "snapshot", "save")
            node.create("UPDATE t SET v = lower(v) WHERE id % 100 = 0")
            await_sink(node, stores.STORE)
        restored = timed(marmot, "snapshot", "restore", url, f"{home}/restored.db")
        expect("what is restored", *(output("sqlite3", file, ".sha3sum t").strip()
                                     for file in (f"{home}/restored.db", node.db)))
        copy = ["rclone", "copyto", "--s3-env-auth", "--s3-provider=Other", "--s3-no-check-bucket",
                f"--s3-endpoint={url.partition('=')[2]}"]
        sent = timed(output, *copy, f"{home}/restored.db", PLAIN_COPY)
        fetched = timed(output, *copy, PLAIN_COPY, f"{home}/plain") + timed(output, "sync", f"{home}/plain")
    size = f"{os.path.getsize(node.db) >> 20} MiB"
    report(f"{size} into the store", f"{saved:.1f} s; a plain copy {sent:.1f} s: {saved / sent:.1f} times")
    report(f"{size} and changes of each hundredth row from it",
           f"{restored:.1f} s; a plain copy {fetched:.1f} s: {restored / fetched:.1f} times")
