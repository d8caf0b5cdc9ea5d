"""All nodes find or create the same customers, count the same pages, and move stock to depots that others delete."""
import contextlib
import sqlite3

from ..feeding.strict import StrictConsumer
from ..measuring.postgres import Postgres
from ..network import CabledNode
from .trial import Outcome, Trial, application, paced

TURNS = 600
PER_SECOND = 15
SCHEMA = f"""
CREATE TABLE customer(id INTEGER PRIMARY KEY, email TEXT NOT NULL UNIQUE, created_at TEXT NOT NULL);
CREATE TABLE sale(id INTEGER PRIMARY KEY, customer INT NOT NULL REFERENCES customer ON DELETE RESTRICT, till INT);
CREATE TABLE payment(id INTEGER PRIMARY KEY, sale INT NOT NULL REFERENCES sale ON DELETE RESTRICT, cents INT);
CREATE TABLE hits(id INTEGER PRIMARY KEY, page TEXT UNIQUE, n INTEGER NOT NULL);
CREATE TABLE depot(id INTEGER PRIMARY KEY);
CREATE TABLE stock(depot INT NOT NULL REFERENCES depot ON DELETE RESTRICT, sku INT NOT NULL, PRIMARY KEY(depot, sku));
WITH n(i) AS (SELECT 0 UNION ALL SELECT i+1 FROM n WHERE i<{TURNS}) INSERT INTO depot SELECT i FROM n;
INSERT INTO stock SELECT 0, id FROM depot;
"""
# Every serial order of the transactions gives the same answers.
QUESTIONS = ("SELECT email, till, cents FROM payment, sale ON sale=sale.id, customer ON customer=customer.id",
             "SELECT page, n FROM hits", "SELECT sku FROM stock")


def transaction(node: int, turn: int) -> str:
    """Three turns in a row have one customer and one page."""
    name = f"'{turn // 3}'"
    return f"""BEGIN IMMEDIATE;
        INSERT OR IGNORE INTO customer(email, created_at) VALUES({name}, 'at {node}.{turn}');
        INSERT INTO sale(customer, till) SELECT id, {node} FROM customer WHERE email={name};
        INSERT INTO payment(sale, cents) VALUES(last_insert_rowid(), {turn});
        INSERT INTO hits(page, n) VALUES({name}, {node}) ON CONFLICT(page) DO UPDATE SET n=n+{node};
        UPDATE stock SET depot={turn} WHERE {(node + turn) % 3}=0 AND sku={turn} AND {turn} IN depot;
        DELETE FROM depot WHERE {(node + turn) % 3}=1 AND id={turn} AND id NOT IN (SELECT depot FROM stock);
        COMMIT"""


def work(node: CabledNode) -> None:
    """The application of one node."""
    with application(node) as db:
        for turn in paced(TURNS, PER_SECOND):
            db.executescript(transaction(node.number, turn))


def differences(trial: Trial) -> list[str]:
    """From the same transactions on a plain file."""
    problems = []
    with contextlib.closing(sqlite3.connect(":memory:")) as plain:
        plain.executescript(SCHEMA + ";".join(transaction(node.number, turn)
                                              for turn in range(1, TURNS + 1) for node in trial.nodes))
        for question in QUESTIONS:
            wanted, found = sorted(plain.execute(question)), sorted(trial.read(question))
            if wanted != found:
                problems.append(f"{question}: {len(found)} rows for {len(wanted)};"
                                f" lacks {sorted(set(wanted) - set(found))[:5]},"
                                f" has {sorted(set(found) - set(wanted))[:5]}")
    return problems


def shop(trial: Trial) -> Outcome:
    """PostgreSQL applies the feed with the same constraints."""
    for node in trial.nodes:
        node.options.append("--feed")
    trial.begin(SCHEMA, "hits.n")
    trial.nodes[0].tell("policy", "add", "upsert", "hits")
    trial.settle()
    with Postgres("", count=1) as postgres:
        consumer = StrictConsumer(postgres.servers[0].db, trial.nodes)
        consumer.catch_up()
        trial.under_faults(work)
        if not (problems := differences(trial)):
            consumer.catch_up()
    races = {table: len({str(entry["key"]) for entry in trial.lost(table)}) for table in ("customer", "hits", "depot")}
    problems += [f"no conflict in {table}" for table, count in races.items() if not count]
    return trial.outcome(f"rows in conflict: {races}; {dict(consumer.counts)}", problems)
