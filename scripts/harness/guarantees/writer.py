"""An application: writes its node's file until it is told to stop, or killed. Its argument is a Task as JSON."""
import json
import os
import random
import signal
import sqlite3
import sys
import time
from dataclasses import dataclass, field

from . import elle
from .blog import bearing
from .journal import Journal
from .oracle import ACCOUNTS
from .rows import read_position

KEYS = 12
NAMES = 8
SLOTS = 10
KEPT = 40  # transactions whose parts are kept by a sweep


@dataclass(frozen=True)
class Task:
    """What a writer is to do.

    start: how often it has started; rate: transactions per second; signs: a folder. While it has a file `ease`, the
    writer makes about one transaction a second. At `stop-writing` it stops. At `die-` and its origin it kills itself
    in the middle of a transaction, or after its commit;
    synchronous: of SQLite, FULL where power may be lost: what was acknowledged must then be on the disk.
    """
    db: str
    origin: int
    start: int
    journal: str
    seed: int
    rate: float
    signs: str
    synchronous: str


@dataclass
class Draft:
    """A transaction while it is made; history.Tx is what the judge reads of it."""
    n: int
    uid: str
    effects: list = field(default_factory=list)
    ops: list = field(default_factory=list)
    kinds: list = field(default_factory=list)


class Writer:
    """Makes transactions on one file. Confined to its process."""

    def __init__(self, db, origin, out, chance):
        self.db, self.origin, self.journal, self.random = db, origin, out, chance
        self.tx = None
        self.actions = [(self.transfer, 6), (self.pack, 6), (self.bulk, 0.3), (self.sweep, 1), (self.slots, 5),
                        (self.contested, 8), (self.names, 7)]

    def transaction(self, uid, die):
        """One transaction; dies in its middle if told so."""
        asked = time.monotonic()
        self.db.execute("BEGIN IMMEDIATE")
        self.tx = Draft(self.one("SELECT ifnull(max(n), 0) + 1 FROM tx WHERE origin=?", self.origin), uid)
        seen = {str(o): n for o, n in self.db.execute("SELECT origin, max(n) FROM tx WHERE origin<>? GROUP BY origin",
                                                      (self.origin,))}
        lists = elle.read(self.db, {int(o): n for o, n in seen.items()} | {self.origin: self.tx.n - 1})
        position, shown = read_position(self.db), [uid for uid, in self.db.execute("SELECT uid FROM name")]
        self.db.execute("UPDATE counter SET x = x + 1 WHERE origin=?", (self.origin,))
        functions, weights = zip(*self.actions)
        for act in self.random.choices(functions, weights, k=self.random.randint(1, 3)):
            act()
        late = self.random.random() < 0.5
        if die and not late:
            self.die("in a transaction")
        text = ",".join(f"{o}:{n}" for o, n in seen.items())
        self.db.execute("INSERT INTO tx VALUES(?, ?, ?, ?)", (self.origin, self.tx.n, uid, text))
        self.journal.add(t="tx", o=self.origin, seen=seen, begin=asked, lists=lists,
                         pos=position, shown=shown, **vars(self.tx))
        self.db.execute("COMMIT")
        if die:
            self.die("before the acknowledgement")
        now = time.monotonic()
        self.journal.add(t="ack", uid=uid, at=now, took=round(now - asked, 4))

    def die(self, when):
        """As `kill -9` does it."""
        self.journal.add(t="die", uid=self.tx.uid, when=when)
        os.kill(os.getpid(), signal.SIGKILL)

    def one(self, sql, *values):
        row = self.db.execute(sql, values).fetchone()
        return row and row[0]

    def transfer(self):
        """Between accounts in two tables."""
        for _ in range(self.random.randint(1, 3)):
            (a, i), (b, j) = self.random.sample([(k, i) for k in "cs" for i in range(ACCOUNTS)], 2)
            amount = self.random.randint(1, 20)
            for kind, account, change in ((a, i, -amount), (b, j, amount)):
                table = "checking" if kind == "c" else "savings"
                self.db.execute(f"UPDATE {table} SET balance = balance + ? WHERE origin=? AND account=?",
                                (change, self.origin, account))
            self.tx.effects.append(["move", [a, i], [b, j], amount])
        self.tx.kinds.append("transfer")

    def pack(self):
        """Several rows in two tables."""
        self.insert_parts("rows in two tables", self.random.randint(1, 6), self.random.randint(1, 6), 900)

    def bulk(self):
        """More than one chunk, for more than one shard."""
        self.insert_parts("large transaction", self.random.randint(100, 400), self.random.randint(100, 300), 3000)

    def insert_parts(self, kind, a, b, most):
        """So many rows in the two tables, each of at most so many bytes."""
        if any(effect[0] in ("pack", "sweep") for effect in self.tx.effects):
            return
        sizes = [self.random.randint(10, most) for _ in range(a + b)]
        base = self.origin * 10**12 + self.tx.n * 1000
        self.db.executemany("INSERT INTO part_a VALUES(?, ?, ?, ?)", (
            (base + i, self.origin, self.tx.n, self.random.randbytes(size // 2 + 1).hex()[:size])
            for i, size in enumerate(sizes[:a])))
        self.db.executemany("INSERT INTO part_b VALUES(?, ?, ?, ?)", (
            (f"{self.origin}/{self.tx.n}/{i}", self.origin, self.tx.n, self.random.randbytes(size))
            for i, size in enumerate(sizes[a:])))
        self.tx.kinds.append(kind)
        self.tx.effects.append(["pack", a, sum(sizes[:a]), b, sum(sizes[a:])])

    def sweep(self):
        """Deletes many rows of two tables."""
        if any(effect[0] in ("pack", "sweep") for effect in self.tx.effects):
            return
        upto = self.tx.n - KEPT
        for table in ("part_a", "part_b"):
            self.db.execute(f"DELETE FROM {table} WHERE origin=? AND n<=?", (self.origin, upto))
        self.tx.effects.append(["sweep", upto])
        self.tx.kinds.append("mass delete")

    def slots(self):
        """Deletes, inserts and moves rows, also one key several times."""
        for _ in range(self.random.randint(1, 4)):
            used = {slot for (slot,) in self.db.execute("SELECT slot FROM slot WHERE origin=?", (self.origin,))}
            slot = self.random.randrange(SLOTS)
            where = (self.origin, slot)
            if slot not in used:
                self.db.execute("INSERT INTO slot VALUES(?, ?, ?)", (*where, self.tx.n))
                self.effect("put", slot)
            elif self.random.random() < 0.4:
                self.db.execute("DELETE FROM slot WHERE origin=? AND slot=?", where)
                self.effect("del", slot)
            elif self.random.random() < 0.5 and len(used) < SLOTS:
                to = self.random.choice([s for s in range(SLOTS) if s not in used])
                self.db.execute("UPDATE slot SET slot=?, n=? WHERE origin=? AND slot=?", (to, self.tx.n, *where))
                self.effect("rekey", slot, to)
            else:
                self.db.execute("REPLACE INTO slot VALUES(?, ?, ?)", (*where, self.tx.n))
                self.effect("set", slot)

    def effect(self, what, *values):
        self.tx.effects.append([what, *values])
        self.tx.kinds.append({"put": "insert again", "del": "delete", "rekey": "key update", "set": "replace"}[what])

    def contested(self):
        """Writes rows that every node writes."""
        for key in self.random.sample(range(KEYS), self.random.randint(1, 2)):
            old = self.one("SELECT uid FROM contested WHERE k=?", key)
            if old is None:
                self.op("contested insert", "contested", key, ())
                self.db.execute("INSERT INTO contested VALUES(?, ?, ?, ?)", (key, *self.tag()))
            elif self.random.random() < 0.2:
                self.op("contested delete", "contested", key, [old], image=False)
                self.db.execute("DELETE FROM contested WHERE k=?", (key,))
            else:
                self.op("contested update", "contested", key, [old])
                self.db.execute("UPDATE contested SET uid=?, origin=?, n=? WHERE k=?", (*self.tag(), key))

    def op(self, kind, table, key, saw, image=True, unique=()):
        self.tx.kinds.append(kind)
        self.tx.ops.append([table, key, f"{self.tx.uid}#{len(self.tx.ops)}", list(saw), image, list(unique)])

    def tag(self):
        return self.tx.ops[-1][2], self.origin, self.tx.n

    def names(self):
        """Writes rows that collide on two UNIQUE columns with those of other nodes."""
        name, code = f"name {self.random.randrange(NAMES)}", self.random.randrange(NAMES)
        rows = self.db.execute("SELECT id, uid, name, code FROM name ORDER BY id").fetchall()
        colliding = [row for row in rows if row[2] == name or row[3] == code]
        choice = self.random.random()
        if choice < 0.45:
            key = self.origin * 10**9 + self.tx.n * 10 + len(self.tx.ops)
            kind = "unique insert, replacing" if colliding else "unique insert"
            self.op(kind, "name", key, [row[1] for row in colliding], unique=(name, code))
            self.db.execute("REPLACE INTO name VALUES(?, ?, ?, ?, ?, ?)", (key, name, code, *self.tag()))
        elif choice < 0.75 and rows:
            key, uid = self.random.choice(rows)[:2]
            others = [row for row in colliding if row[0] != key]
            replace = self.random.random() < 0.3
            if others and not replace:
                self.refused("UPDATE name SET name=?, code=? WHERE id=?", (name, code, key))
                return
            self.op("unique update, replacing" if others else "unique update", "name", key,
                    [uid] + [row[1] for row in others], unique=(name, code))
            self.db.execute("UPDATE OR REPLACE name SET name=?, code=?, uid=?, origin=?, n=? WHERE id=?",
                            (name, code, *self.tag(), key))
        elif rows:
            key, uid = self.random.choice(rows)[:2]
            self.op("unique delete", "name", key, [uid], image=False)
            self.db.execute("DELETE FROM name WHERE id=?", (key,))

    def refused(self, sql, values):
        """A statement that must break a UNIQUE constraint."""
        try:
            self.db.execute(sql, values)
        except sqlite3.IntegrityError:
            self.tx.kinds.append("unique refused")
            return
        raise AssertionError(f"not refused: {sql} {values}")

    def checkpoint(self):
        """It keeps the write lock until no reader needs the write-ahead log, also none of the node's."""
        asked = time.monotonic()
        self.db.execute("PRAGMA wal_checkpoint(TRUNCATE)").fetchall()
        self.journal.add(t="checkpoint", at=time.monotonic(), took=round(time.monotonic() - asked, 4))


def main(task):
    """Transactions, and now and then a checkpoint."""
    db = sqlite3.connect(task.db, timeout=120, isolation_level=None)
    db.execute(f"PRAGMA synchronous={task.synchronous}")
    chance = random.Random(f"{task.seed}/{task.origin}/{task.start}")
    writer = Writer(db, task.origin, Journal(task.journal), chance)
    stop, die, ease = (os.path.join(task.signs, name) for name in ("stop-writing", f"die-{task.origin}", "ease"))
    attempts = 0
    while not os.path.exists(stop):
        dying = os.path.exists(die)
        if dying:
            os.unlink(die)
        attempts += 1
        with bearing(db, task.db + "-is-full"):
            writer.transaction(f"{task.origin}.{task.start}.{attempts}", dying)
            if chance.random() < 0.005:
                writer.checkpoint()
        if os.path.exists(ease):
            time.sleep(1)  # leaves the machine to the nodes that catch up
        if chance.random() < 0.3:
            continue  # a burst: nothing between two transactions
        time.sleep(chance.expovariate(task.rate * 0.7))


if __name__ == "__main__":
    main(Task(**json.loads(sys.argv[1])))
