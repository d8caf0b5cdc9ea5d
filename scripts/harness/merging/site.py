"""What a web site does on all nodes at once: posts, a hit counter, a cache, sessions and migrations."""
import itertools
import os
import sqlite3
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field

from ..network import CabledNode
from ..node import marmot
from .trial import Outcome, Trial, application

SESSIONS = 30
SESSION_SECONDS = 3
POST = "CREATE TABLE {name}(id INTEGER NOT NULL PRIMARY KEY AUTOINCREMENT, token TEXT NOT NULL{more})"
SCHEMA = POST.format(name="post", more="") + f""";
CREATE TABLE visit(id INTEGER NOT NULL PRIMARY KEY AUTOINCREMENT, second INTEGER NOT NULL UNIQUE, n INTEGER NOT NULL);
CREATE TABLE cache(page TEXT PRIMARY KEY, body BLOB);
CREATE TABLE session(id INTEGER PRIMARY KEY, expires REAL);
WITH s(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM s LIMIT {SESSIONS}) INSERT INTO session SELECT i, 1e10 FROM s;
"""
TOOL = "import sqlite3, sys; sqlite3.connect(sys.argv[1], timeout=60).executescript(sys.argv[2])"


@dataclass
class Ledger:
    """What the applications were told; `stop` ends them."""
    posts: dict[str, int] = field(default_factory=dict)
    stop: threading.Event = field(default_factory=threading.Event)


def _request(db: sqlite3.Connection, node: int, token: str) -> int:
    """One transaction, which also counts one visit; the id of its post."""
    db.execute("BEGIN IMMEDIATE")
    post = db.execute("INSERT INTO post(token) VALUES(?)", (token,)).lastrowid
    second = int(time.time())
    if not db.execute("SELECT 1 FROM visit WHERE second=?", (second,)).fetchall():
        db.execute("INSERT INTO visit(second, n) VALUES(?, 0)", (second,))
    db.execute("UPDATE visit SET n=n+1 WHERE second=?", (second,))
    db.execute("REPLACE INTO cache VALUES(?, ?)", (f"page {second % 5}", os.urandom(2_000)))
    if node < 3:  # the users of node 3 have left
        db.execute("UPDATE session SET expires=? WHERE id%2=?", (time.time() + SESSION_SECONDS, node % 2))
    db.execute("COMMIT")
    return post or 0


def _serve(node: CabledNode, ledger: Ledger) -> None:
    with application(node) as db:
        for number in itertools.count():
            if ledger.stop.wait(0.15):
                return
            token = f"{node.number}-{number}"
            ledger.posts[token] = _request(db, node.number, token)


def _migrate(node: CabledNode) -> None:
    """Rebuilds the table, as Django does for a new NOT NULL column."""
    columns = "".join(f", added{number} INTEGER NOT NULL DEFAULT 0" for number in range(node.number))
    script = (f"BEGIN IMMEDIATE; {POST.format(name='new__post', more=columns)};"
              " INSERT INTO new__post(id, token) SELECT id, token FROM post;"
              " DROP TABLE post; ALTER TABLE new__post RENAME TO post; COMMIT")
    with node.nearby():
        marmot("migrate", f"--pane=127.0.0.1:{node.pane}", "--", sys.executable, "-c", TOOL, node.db, script)


def _sweep_stale_sessions(trial: Trial) -> int:
    """Node 3 is away for longer than a session lasts, and then deletes what it takes for expired."""
    with trial.partitioned(trial.nodes[2]), application(trial.nodes[2]) as db:
        time.sleep(SESSION_SECONDS + 1)
        return db.execute("DELETE FROM session WHERE expires<?", (time.time(),)).rowcount


def site(trial: Trial) -> Outcome:
    """Every acknowledged post keeps its id, every visit counts, and no user is logged out."""
    trial.begin(SCHEMA, "visit.n")
    trial.nodes[0].tell("policy", "add", "disposable cache; keep session")
    trial.settle()
    ledger = Ledger()
    with ThreadPoolExecutor(len(trial.nodes)) as pool:
        serving = [pool.submit(_serve, node, ledger) for node in trial.nodes]
        try:
            for node in trial.nodes:
                _migrate(node)
            swept = _sweep_stale_sessions(trial)
        finally:
            ledger.stop.set()
        for one in serving:
            one.result()
    trial.settle()
    posts = dict(trial.read("SELECT token, id FROM post"))
    problems = [f"post {token} was told id {told}, and has {posts.get(token)}"
                for token, told in ledger.posts.items() if posts.get(token) != told]
    for what, found, wanted in (("visits", trial.read("SELECT sum(n) FROM visit")[0][0], len(ledger.posts)),
                                ("sessions swept", swept, SESSIONS),
                                ("sessions left", trial.read("SELECT count(*) FROM session")[0][0], SESSIONS),
                                ("conflict entries of the cache", len(trial.lost("cache")), 0)):
        if found != wanted:
            problems.append(f"{what}: {found}, not {wanted}")
    problems += [f"{node.name} warns: {text}" for node in trial.nodes for text in node.status().get("warnings", [])
                 if "conflicts" in text]
    return trial.outcome(f"{len(posts):,} posts, {len(trial.lost('visit')) // 3} duplicate counters", problems)
