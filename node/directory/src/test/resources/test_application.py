"""An application that writes without pause, and knows which states a crash may leave.

    write SEED PROGRESS   runs one process for each job in the working directory, and exits when one fails
    check SEED            answers each directory on its input with the step that each job has reached there

A job records each finished step in the file PROGRESS, as a response would acknowledge it.
"""
import contextlib
import itertools
import mmap
import os
import random
import shutil
import signal
import sqlite3
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

TABLES = """CREATE TABLE IF NOT EXISTS account(id INTEGER PRIMARY KEY, n, step, pad);
    CREATE INDEX IF NOT EXISTS by_step ON account(step);
    WITH i(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM i WHERE i < 99)
    INSERT OR IGNORE INTO account SELECT i, 0, 0, randomblob(2000) FROM i;"""
TOTALS = "sum(n) || ' ' || max(step) FROM account;"
VERDICT = f"SELECT (SELECT * FROM pragma_integrity_check) || ' ' || {TOTALS}"


def transfer(step, schema="main"):
    return (f"UPDATE {schema}.account SET n = n + 1 - 2 * (id % 2), step = {step},"
            f" pad = randomblob({step * 977 % 6000}) WHERE id / 2 % {5 if step % 7 == 0 else 25} = {step % 5};")


@contextlib.contextmanager
def copied(name):
    """A copy of a database with its sidecars, which SQLite may recover."""
    with tempfile.TemporaryDirectory() as folder:
        for file in filter(Path.is_file, Path().glob(name + "*")):
            shutil.copy(file, folder)
        yield f"{folder}/{name}"


def step_of(name, verdict):
    assert verdict.startswith("ok 0 "), f"{name}: {verdict}"
    return int(verdict.split()[2])


class Database:
    """Has one connection and no busy timeout, so any lock of another process fails it."""

    def __init__(self, name, chance):
        self.name, self.connection = name, None
        self.journal = chance.choice(["WAL", "WAL", "WAL", "DELETE", "DELETE", "TRUNCATE", "PERSIST"])
        self.locking = chance.choice(["NORMAL", "NORMAL", "NORMAL", "EXCLUSIVE"])
        self.vfs = chance.choice(["unix", "unix", "unix-dotfile"]) if self.journal != "WAL" else "unix"
        self.lifetime = chance.choice([1, 9, 10**9])
        self.settings = (f"PRAGMA page_size={chance.choice([512, 4096, 65536])};"
                         f"PRAGMA auto_vacuum={chance.randrange(2)}; PRAGMA cache_size={chance.choice([2, 2000])};"
                         f"PRAGMA wal_autocheckpoint={chance.choice([20, 1000])};"
                         f"PRAGMA synchronous={chance.choice(['OFF', 'NORMAL', 'FULL'])};")

    def run(self, script, step=0):
        """Now and then it also rolls back, vacuums, checkpoints or closes."""
        if not self.connection:
            self.connection = sqlite3.connect(
                f"file:{self.name}?vfs={self.vfs}", timeout=0, isolation_level=None, uri=True)
            self.connection.executescript(
                f"PRAGMA locking_mode={self.locking}; {self.settings} PRAGMA journal_mode={self.journal}")
        self.connection.executescript(script)
        if step % 53 == 1:
            self.connection.executescript("BEGIN; UPDATE account SET n = 1; ROLLBACK; VACUUM")
            assert self.connection.execute("PRAGMA wal_checkpoint(TRUNCATE)").fetchone()[0] == 0, "checkpoint blocked"
        if step % self.lifetime == 0:
            self.connection.close()
            self.connection = None

    def reached(self):
        with copied(self.name) as copy, contextlib.closing(sqlite3.connect(copy)) as connection:
            return step_of(self.name, connection.execute(VERDICT).fetchone()[0])


class Orders:
    """Commits to one database and then to the other, or to both at once."""

    def __init__(self, chance):
        self.first, self.second = Database("orders.db", chance), Database("queue.db", chance)
        self.atomic = chance.randrange(4) == 0
        for database in (self.first, self.second) if self.atomic else ():
            database.journal, database.settings = "DELETE", ""

    def write(self, step):
        """Step 0 creates the tables."""
        if self.atomic and step:
            self.first.run(f"ATTACH 'queue.db' AS q; BEGIN; {transfer(step)} {transfer(step, 'q')} COMMIT; DETACH q",
                           step)
        else:
            for database in (self.first, self.second):
                database.run(transfer(step) if step else TABLES, step)

    def reached(self):
        first, second = self.first.reached(), self.second.reached()
        assert second <= first <= second + (not self.atomic), f"the databases are at steps {first} and {second}"
        return second


class Documents:
    """Writes a new file, points the database at it, and deletes the former file. Its folder keeps being renamed."""

    def __init__(self, chance):
        self.database = Database("d" * chance.choice([1, 244]) + ".db", chance)
        self.name = chance.choice(["x", "a b\n", "報" * 82 + "x"])
        levels = chance.choice([[], ["d"] * 40, ["é" * 127 + "x"] * 14 + ["y" * 253]])
        self.folders = ["/".join([top, *levels]) for top in "AB"]  # the longest path has 4,095 bytes
        self.owners = [(os.getuid(), os.getgid())] + [(33, 33), (65534, 33), (4711, 4712)] * (os.getuid() == 0)

    def path(self, step):
        (folder,) = filter(os.path.exists, self.folders)
        return Path(folder, f"{self.name}{step:08}")

    @staticmethod
    def content(step):
        return b"%d," % step * (step * 7919 % 30000)

    def write(self, step):
        """Step 0 creates the folders."""
        if not step:
            os.makedirs(self.folders[0])
        Path("part").write_bytes(self.content(step))
        os.chown("part", *self.owners[step % len(self.owners)])
        os.rename("part", self.path(step))
        self.database.run(transfer(step) if step else TABLES, step)
        if step:
            self.path(step - 1).unlink()
        if step % 11 == 0:
            os.rename(*("AB" if os.path.exists("A") else "BA"))

    def reached(self):
        """The row must have its file, with content and owner."""
        step = self.database.reached()
        path = self.path(step)
        assert path.read_bytes() == self.content(step), f"document {step} has another content"
        assert (path.stat().st_uid, path.stat().st_gid) == self.owners[step % len(self.owners)], "another owner"
        return step


class Repository:
    """Commits to Git, and packs its objects and references."""

    def __init__(self, chance):
        self.packs_every = chance.choice([3, 20])

    @staticmethod
    def git(*words):
        """Runs Git without the user's configuration."""
        done = subprocess.run(["git", "-C", "repository", "-c", "user.name=t", "-c", "user.email=t@localhost", *words],
                              capture_output=True, text=True, check=False, env={"PATH": os.environ["PATH"]})
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    def write(self, step):
        """Step 0 creates the repository."""
        if not step:
            os.mkdir("repository")
            self.git("init", "--template=")
        Path("repository", f"file{step % 5}").write_text(str(step), "ascii")
        self.git("add", ".")
        self.git("commit", "-m", str(step))
        if step % self.packs_every == 0:
            self.git("repack", "-ad")
            self.git("pack-refs", "--all")

    def reached(self):
        self.git("fsck")
        return int(self.git("log", "-1", "--format=%s"))


class Vault:
    """A database of SQLCipher, in which Marmot can see no commit."""

    KEY = f"PRAGMA key=\"x'{'ab' * 32}'\";\n"

    def __init__(self, chance):
        self.settings = f"PRAGMA journal_mode={chance.choice(['WAL', 'DELETE'])}; PRAGMA wal_autocheckpoint=50;"

    def run(self, path, script):
        """Returns the last two lines of the output."""
        done = subprocess.run(["sqlcipher", "-bail", path], input=self.KEY + script, capture_output=True, text=True,
                              check=False)
        assert done.returncode == 0, done.stderr
        return " ".join(done.stdout.splitlines()[-2:])

    def write(self, step):
        self.run("vault.db", self.settings + (transfer(step) * 20 if step else TABLES))

    def reached(self):
        with copied("vault.db") as copy:
            return step_of("vault.db", self.run(copy, f"PRAGMA integrity_check; SELECT {TOTALS}"))


class Index:
    """Appends to a log, and then records that at both ends of a mapped file."""

    def __init__(self, chance):
        self.start, self.memory = chance.choice([0, 5 << 20]), None

    def write(self, step):
        """Step 0 creates both files."""
        if not step:
            Path("log").write_bytes(bytes(self.start))
            Path("index").write_bytes(bytes(200_000))
        if not self.memory:
            with open("index", "r+b") as file:
                self.memory = memoryview(mmap.mmap(file.fileno(), 0)).cast("q")
        with open("log", "r+b", 0) as log:
            os.pwrite(log.fileno(), b"%8d" % step, self.start + 8 * step)
            os.fsync(log.fileno())
        self.memory[0] = step
        self.memory[-1] = step

    def reached(self):
        """The index may lag the log by one step."""
        index, log = memoryview(Path("index").read_bytes()).cast("q"), Path("log").read_bytes()[self.start:]
        last = len(log) // 8 - 1
        assert log == b"".join(b"%8d" % step for step in range(last + 1)), "the log has a gap"
        assert index[-1] <= index[0] <= last <= index[-1] + 1, f"log {last}, index {index[0]} and {index[-1]}"
        return index[-1]


def jobs_of(seed):
    """Odd seeds run all jobs. With fewer, more cuts settle without a pause."""
    chance = random.Random(seed)
    jobs = [kind(chance) for kind in (Orders, Documents, Repository, Index, Vault)]
    if not shutil.which("sqlcipher"):
        print("sqlcipher is not installed, so no encrypted database is tested", file=sys.stderr)
        jobs.pop()
    return jobs if seed % 2 else chance.sample(jobs, chance.randint(1, 2))


def write(jobs, progress):
    """Continues each job from the step that the directory has."""
    for lock in [*Path().glob("*.lock"), *Path("repository").rglob("*.lock"), *Path("repository").rglob("*.new")]:
        (os.rmdir if lock.is_dir() else os.remove)(lock)  # as after any crash
    for job in () if os.listdir() else jobs:
        job.write(0)
    steps = [job.reached() for job in jobs]
    with open(progress, "r+b") as file:
        acknowledged = memoryview(mmap.mmap(file.fileno(), 0)).cast("q")
    for number, job in enumerate(jobs):
        acknowledged[number] = steps[number]
        if os.fork() == 0:
            for step in itertools.count(steps[number] + 1):
                job.write(step)
                acknowledged[number] = step
    print("started", flush=True)
    threading.Thread(target=die_with_the_test, daemon=True).start()
    os.wait()


def die_with_the_test():
    """The jobs have a session of their own, so they would outlive a test that is interrupted."""
    os.read(sys.stdin.fileno(), 1)
    os.killpg(0, signal.SIGKILL)


def check(jobs):
    """Prints one line for each directory."""
    for line in sys.stdin:
        os.chdir(line.rstrip("\n"))
        try:
            print(*[job.reached() for job in jobs], flush=True)
        except (AssertionError, OSError, ValueError, sqlite3.Error) as damage:
            print("damaged:", ascii(damage), flush=True)


if sys.argv[1] == "write":
    write(jobs_of(int(sys.argv[2])), sys.argv[3])
else:
    check(jobs_of(int(sys.argv[2])))
