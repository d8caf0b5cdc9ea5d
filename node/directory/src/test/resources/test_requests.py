"""Several processes whose requests overlap on app.db, in the ways in which applications use SQLite.

    write SEED PROGRESS   answers each line on its input when it is done: "burst" runs some requests in all processes,
                          and "maintain" does now and then what needs the database alone
    check SEED PROGRESS   answers each directory on its input with the number of the commit at which its database is

A request records the number of its commit in the file PROGRESS, as a response would acknowledge it.
"""
import contextlib
import mmap
import multiprocessing
import os
import random
import shutil
import sqlite3
import sys
import tempfile
import time

NAME = "app.db"
FILLED = "replace(hex(zeroblob(size)), '00', n)"  # so that a stale overflow page shows
TABLES = """CREATE TABLE t(id INTEGER PRIMARY KEY, n, size, data); CREATE INDEX by_n ON t(n);
    CREATE TABLE total(n, commits); INSERT INTO total VALUES(0, 0); CREATE TABLE ballast(data);"""
VERDICT = f"""SELECT (SELECT * FROM pragma_integrity_check), total(n) - (SELECT n FROM total), total(data != {FILLED}),
    (SELECT commits FROM total) FROM t"""
JOURNALS = [["WAL"], ["DELETE"], ["WAL"], ["DELETE"], ["TRUNCATE"], ["PERSIST"], ["DELETE", "TRUNCATE", "PERSIST"],
            ["DELETE", "DELETE", "DELETE", "MEMORY"]]
with open(sys.argv[3], "r+b") as progress:
    ACKNOWLEDGED = memoryview(mmap.mmap(progress.fileno(), 0)).cast("q")


def connect(path=NAME):
    return sqlite3.connect(path, 600, isolation_level=None)


def change(chance):
    """Deletes fill the free list, from which later rows take their pages."""
    first = chance.randrange(60)
    if chance.randrange(4) == 0:
        return f"DELETE FROM t WHERE id BETWEEN {first} AND {first + chance.randrange(9)};"
    return (f"REPLACE INTO t SELECT {first}, n, size, {FILLED} FROM (SELECT {chance.randrange(10**7, 10**8)} AS n,"
            f" {chance.choice([1, 1, 100, 3000])} AS size);")


def transact(db, chance, end):
    """Keeps what VERDICT checks."""
    db.executescript("BEGIN IMMEDIATE")
    for _ in range(chance.choice([1, 1, 1, 3, 15])):
        db.execute(change(chance))
        time.sleep(chance.choice([0] * 9 + [0.003]))  # lets a cut meet the open transaction
    db.execute("UPDATE total SET n = (SELECT total(n) FROM t), commits = commits + 1")
    (number,), = db.execute("SELECT commits FROM total")
    db.execute(end)
    if end == "COMMIT":
        ACKNOWLEDGED[0] = number


class Worker:
    """One process of the application."""

    def __init__(self, chance, journals):
        self.chance, self.db = random.Random(chance.random()), None
        self.journals = journals
        self.closes = chance.choice([1, 1, 1, 0.2, 0])
        self.settings = (f"PRAGMA secure_delete={chance.choice([0, 0, 1])};"
                         f"PRAGMA cache_size={chance.choice([3, 999])};"
                         f"PRAGMA wal_autocheckpoint={chance.choice([10, 1000])};"
                         f"PRAGMA journal_size_limit={chance.choice([-1, -1, 0])};"
                         f"PRAGMA synchronous={chance.choice(['OFF', 'NORMAL', 'FULL', 'FULL'])};")

    def open(self):
        """The connection, which an earlier request may have kept."""
        if not self.db:
            self.db = connect()
            self.db.executescript(f"{self.settings} PRAGMA journal_mode={self.chance.choice(self.journals)}")
        return self.db

    def close(self):
        if self.db:
            self.db.close()
        self.db = None

    def request(self):
        """Mostly a transaction."""
        db, chance = self.open(), self.chance
        kind = chance.choices(["COMMIT", "ROLLBACK", "backup", "SELECT count(*) FROM t", "VACUUM",
                               "PRAGMA incremental_vacuum(5)"], [60, 8, 2, 15, 1, 2])[0]
        if kind in ("COMMIT", "ROLLBACK"):
            transact(db, chance, kind)
        elif kind == "backup":
            with contextlib.closing(connect(":memory:")) as copy:
                db.backup(copy)
        else:
            db.executescript(kind)
        if chance.randrange(8) == 0:
            db.executescript(f"PRAGMA wal_checkpoint({chance.choice(['PASSIVE', 'RESTART', 'TRUNCATE'])})")

    def burst(self):
        """A few requests, or none."""
        for _ in range(self.chance.choice([0, 1, 1, 4])):
            self.request()
            if self.chance.random() < self.closes:
                self.close()

    def crash(self):
        """A process exits without closing, perhaps inside a transaction."""
        self.close()
        self.chance.random()
        if os.fork() == 0:
            self.request()
            if self.chance.randrange(2) and "MEMORY" not in self.journals:
                transact(self.db, self.chance, "SELECT 1")
            os._exit(0)  # pylint: disable=protected-access
        assert os.wait()[1] == 0
        self.open().executescript("SELECT n FROM total")

    def monopolize(self):
        """In WAL mode such a connection has no index."""
        self.db = connect()
        self.db.executescript(f"PRAGMA locking_mode=EXCLUSIVE; {self.settings}")
        for _ in range(3):
            self.request()
        self.close()

    def serve(self, pipe):
        while verb := pipe.recv():
            getattr(self, verb)()
            pipe.send(True)


def tell(pipes, *verbs):
    """Runs them at once, one in each process."""
    for pipe, verb in zip(pipes, verbs):
        pipe.send(verb)
    for pipe in pipes[:len(verbs)]:
        pipe.recv()


def maintain(pipes, chance, saved):
    """Saves the file, copies an older state over it, or uses it exclusively."""
    for pipe in pipes:
        tell([pipe], "close")
    with contextlib.closing(connect()) as db:
        db.executescript("SELECT n FROM total")  # the last connection removes the log
    kind = chance.randrange(3)
    if kind < 2:
        shutil.copyfile(*((NAME, saved) if kind else (saved, NAME)))
        ACKNOWLEDGED[0] = 0
    tell(pipes, "burst" if kind < 2 else "monopolize")


def write(seed, saved):
    """With ballast, Marmot reads each event at once. Without, it lags and has to notice that."""
    chance, journals = random.Random(seed), JOURNALS[seed % len(JOURNALS)]
    with contextlib.closing(connect()) as db:
        db.executescript(f"""PRAGMA page_size={chance.choice([512, 4096, 4096, 65536])};
            PRAGMA auto_vacuum={chance.choice([0, 0, 1, 2])}; PRAGMA journal_mode={journals[0]}; {TABLES}
            INSERT INTO ballast VALUES(zeroblob({int(seed % 3 > 0) << 20}))""")
    shutil.copyfile(NAME, saved)
    pipes = []
    for _ in range(chance.randint(2, 4)):
        own, other = multiprocessing.Pipe()
        multiprocessing.get_context("fork").Process(target=Worker(chance, journals).serve, args=(other,),
                                                    daemon=True).start()
        other.close()
        pipes.append(own)
    print("started", flush=True)
    for line in sys.stdin:
        if line == "burst\n":
            tell(pipes, *chance.choices(["burst", "crash"], [25, 1], k=len(pipes)))
        elif chance.randrange(8) == 0:
            maintain(pipes, chance, saved)
        print("done", flush=True)


def check():
    """Prints one line for each directory."""
    for line in sys.stdin:
        with tempfile.TemporaryDirectory() as folder, \
                contextlib.closing(connect(shutil.copy(os.path.join(line.rstrip("\n"), NAME), folder))) as db:
            try:
                verdict = db.execute(VERDICT).fetchone()
            except sqlite3.Error as damage:
                verdict = (damage,)
        print(verdict[3] if verdict[:3] == ("ok", 0, 0) else f"damaged: {verdict!a}", flush=True)


if sys.argv[1] == "write":
    write(int(sys.argv[2]), sys.argv[3] + ".saved")
else:
    check()
