"""Several processes whose requests overlap on app.db, in the ways in which applications use SQLite.

    write SEED PROGRESS   answers each line on its input when it is done: "burst" runs some requests in all processes,
                          "roll back" ends a killed transaction, and "maintain" does now and then what needs the
                          database alone
    check SEED PROGRESS   answers each directory on its input with the number of the commit at which its database is

A request records the number of its commit in the file PROGRESS, as a response would acknowledge it.
"""
import contextlib
import ctypes
import importlib
import importlib.util
import math
import mmap
import multiprocessing
import os
import random
import shutil
import signal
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
SEED = int(sys.argv[2])
PADDED, JOBS, ENCRYPTED = (SEED % 5 == place or random.Random(f"{SEED} {place}").random() < 0.1 for place in (1, 2, 3))
if ENCRYPTED and not importlib.util.find_spec("sqlcipher3"):
    print("the Python package sqlcipher3 is not installed, so no encrypted database is tested", file=sys.stderr)
    ENCRYPTED = False
sqlite3 = importlib.import_module("sqlcipher3" if ENCRYPTED else "sqlite3")
PAGE_SIZE = random.Random(SEED).choice([1024 if ENCRYPTED else 512, 4096, 4096, 65536])
with open(sys.argv[3], "r+b") as progress:
    ACKNOWLEDGED = memoryview(mmap.mmap(progress.fileno(), 0)).cast("q")


def connect(path=NAME):
    """An encrypted file keeps its header readable. A padded one grows in steps."""
    db = sqlite3.connect(path, timeout=600, isolation_level=None)
    if ENCRYPTED:
        db.executescript(f"""PRAGMA key="x'{'ab' * 48}'"; PRAGMA cipher_plaintext_header_size=32;
            PRAGMA cipher_page_size={PAGE_SIZE}""")
    elif PADDED and path != ":memory:":
        handle = ctypes.c_void_p.from_address(id(db) + object.__basicsize__)  # the first field of a connection
        library = ctypes.CDLL(getattr(sys.modules["_sqlite3"], "__file__", None))
        assert library.sqlite3_file_control(handle, b"main", 6, ctypes.byref(ctypes.c_int(4 << 20))) == 0  # CHUNK_SIZE
    return db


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
        self.journals, self.job = journals, 0
        self.closes = chance.choice([1, 1, 1, 0.2, 0])
        # Without its default, SQLCipher 4.12 itself fails on a free page that it has never written.
        self.settings = (f"PRAGMA secure_delete={int(chance.choice([0, 0, 1]) or ENCRYPTED)};"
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
        """Also ends the last job."""
        if self.db:
            self.db.close()
        self.db = None
        if self.job:
            os.kill(self.job, signal.SIGKILL)
            os.waitpid(self.job, 0)
        self.job = 0

    def request(self):
        """Mostly a transaction."""
        db, chance = self.open(), self.chance
        kind = chance.choices(["COMMIT", "ROLLBACK", "backup", "SELECT count(*) FROM t", "VACUUM",
                               "PRAGMA incremental_vacuum(5)"], [60, 8, 2, 15, 1, 2])[0]
        if kind in ("COMMIT", "ROLLBACK"):
            transact(db, chance, kind)
        elif kind == "backup" and ENCRYPTED:
            db.executescript("PRAGMA quick_check")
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

    def kill(self):
        """A process is killed at any step, and the next connection may come much later."""
        self.close()
        seconds = math.exp(self.chance.uniform(math.log(1e-4), math.log(5e-2)))
        if os.fork() == 0:
            self.open()
            signal.setitimer(signal.ITIMER_REAL, seconds)
            while True:
                self.request()
                self.db.executescript(self.chance.choice(["VACUUM", "PRAGMA wal_checkpoint(TRUNCATE)", *[""] * 6]))
        assert os.wait()[1] == signal.SIGALRM

    def run_job(self):
        """A process commits, and may empty the log. It ends without closing, just before the next one begins."""
        self.close()
        checkpoint = self.chance.choice(["TRUNCATE", "TRUNCATE", "PASSIVE"])
        done, report = multiprocessing.Pipe()
        self.job = os.fork()
        if self.job == 0:
            transact(self.open(), self.chance, "COMMIT")
            self.db.executescript(f"PRAGMA wal_checkpoint({checkpoint})")
            report.send(True)
            signal.pause()
        report.close()
        done.recv()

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
        db.executescript(f"""PRAGMA page_size={PAGE_SIZE};
            PRAGMA auto_vacuum={chance.choice([0, 0, 1, 2])}; PRAGMA journal_mode={journals[0]}; {TABLES}
            INSERT INTO ballast VALUES(zeroblob({int(seed % 3 > 0) << 20}))""")
    shutil.copyfile(NAME, saved)
    pipes = []
    for _ in range(chance.choice([1, 1, 2]) if JOBS else chance.randint(2, 4)):
        own, other = multiprocessing.Pipe()
        multiprocessing.get_context("fork").Process(target=Worker(chance, journals).serve, args=(other,),
                                                    daemon=True).start()
        other.close()
        pipes.append(own)
    print("started", flush=True)
    weights = {"burst": 25, "crash": 1, "kill": 0 if "MEMORY" in journals else 2, "run_job": 200 if JOBS else 0}
    for line in sys.stdin:
        if line == "burst\n":
            tell(pipes, *chance.choices(list(weights), list(weights.values()), k=len(pipes)))
        elif line == "roll back\n":
            if os.path.exists(NAME + "-journal"):
                with contextlib.closing(connect()) as db:
                    db.executescript("SELECT n FROM total")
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
    write(SEED, sys.argv[3] + ".saved")
else:
    check()
