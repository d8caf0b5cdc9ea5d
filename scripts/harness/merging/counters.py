"""Declared counters add every change once."""
import random

from ..network import CabledNode
from .trial import Outcome, Trial, application, paced

WRITES = 10_000  # on each node
RATE = 200  # per second and node
ACCOUNTS = 10
BALANCE = 1_000_000
NODES = (1, 2, 3)

# Beside the total, each node counts its own increments, and stores the number of its last one.
HITS = """
CREATE TABLE hits(id INTEGER PRIMARY KEY, total INT, n1 INT, n2 INT, n3 INT, last1 INT, last2 INT, last3 INT);
INSERT INTO hits VALUES(1, 0, 0, 0, 0, 0, 0, 0);
"""


def counter(trial: Trial) -> Outcome:
    """One row."""
    trial.begin(HITS, "hits.total,n1,n2,n3")

    def count(node: CabledNode) -> None:
        with application(node) as db:
            for number in paced(WRITES, RATE):
                db.execute(f"UPDATE hits SET total=total+1, n{node.number}=n{node.number}+1, last{node.number}=?",
                           (number,))

    trial.under_faults(count)
    columns = [name for (name,) in trial.read("SELECT name FROM pragma_table_info('hits')")]
    final = dict(zip(columns, trial.read("SELECT * FROM hits")[0]))
    expected = {"total": len(NODES) * WRITES, **{f"n{node}": WRITES for node in NODES}}
    problems = [f"{name} reads {final[name]}, not {count}" for name, count in expected.items() if final[name] != count]
    entries = {int(entry["position"]) for entry in trial.lost("hits")}
    return trial.outcome(f"reads {final['total']:,}, {len(entries)} conflicts", problems)


def transfers(trial: Trial) -> Outcome:
    """Each account must end with the balance that its transfers give."""
    trial.begin("CREATE TABLE account(id INTEGER PRIMARY KEY, balance INT);"
                + "".join(f"INSERT INTO account VALUES({key}, {BALANCE});" for key in range(ACCOUNTS)),
                "account.balance")

    def transfer(node: CabledNode) -> list[int]:
        chance = random.Random(node.number)
        moved = [0] * ACCOUNTS
        with application(node) as db:
            for _ in paced(WRITES // 2, RATE / 2):
                amount = chance.randint(1, 100)
                db.execute("BEGIN IMMEDIATE")
                for key, change in zip(chance.sample(range(ACCOUNTS), 2), (amount, -amount)):
                    db.execute("UPDATE account SET balance=balance+? WHERE id=?", (change, key))
                    moved[key] += change
                db.execute("COMMIT")
        return moved

    expected = [BALANCE + sum(changes) for changes in zip(*trial.under_faults(transfer))]
    stored = [balance for (balance,) in trial.read("SELECT balance FROM account ORDER BY id")]
    return trial.outcome(f"the sum is off by {sum(stored) - sum(expected)}",
                         [f"account {key} has {stored[key]}, not {expected[key]}" for key in range(ACCOUNTS)
                          if stored[key] != expected[key]])
