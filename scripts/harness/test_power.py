"""A loss of power keeps what was synced, and may take everything else."""
import os
import random
import shutil
import sqlite3
import subprocess
import sys
import tempfile
import unittest

from . import compiling, power

WRITE = """
import os, sys
file = os.open(sys.argv[1], os.O_RDWR | os.O_CREAT)
os.write(file, b"S" * 2000)
os.fsync(file)
os.pwrite(file, b"N" * 2000, 1000)
print("written", flush=True)
sys.stdin.read()
"""
SYNC = """
import os, sys
os.fsync(os.open(sys.argv[1], os.O_WRONLY))
print("written", flush=True)
sys.stdin.read()
"""
COPY = """
import os, shutil, sys
for _ in range(2):
    if os.path.exists(sys.argv[1]):
        os.unlink(sys.argv[1])
    with open(shutil.copyfile(os.__file__, sys.argv[1]), "rb") as file:
        os.fsync(file.fileno())
print("written", flush=True)
sys.stdin.read()
"""
OVERLAP = """
import os, sys, threading
file, lost = os.open(sys.argv[1], os.O_RDWR | os.O_CREAT), 0
def sync():
    while True:
        os.fsync(file)
for _ in range(3):
    threading.Thread(target=sync, daemon=True).start()
for count in range(1, 500):
    os.write(file, b"S" * 1000)
    os.fsync(file)
    lost += os.path.getsize(sys.argv[2]) < 1000 * count
print(f"{lost} syncs undone" if lost else "written", flush=True)
sys.stdin.read()
"""
COMMIT = """
import sqlite3, sys
db = sqlite3.connect(sys.argv[1], isolation_level=None)
db.execute("PRAGMA journal_mode=WAL")
db.execute("PRAGMA wal_autocheckpoint=7")
db.execute("CREATE TABLE t(a, pad)")
db.execute("PRAGMA synchronous=" + sys.argv[2])
for i in range(int(sys.argv[3])):
    db.execute("INSERT INTO t VALUES(?, randomblob(3000))", (i,))
print("written", flush=True)
sys.stdin.read()
"""


@unittest.skipIf(compiling.compiler() is None, "there is no C compiler")
class PowerTest(unittest.TestCase):
    """Programs that write, on a disk that loses its power."""

    def setUp(self):
        home = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, home)
        self.library = power.library(home)
        self.root = os.path.join(home, "server")
        os.makedirs(os.path.join(self.root, "raft"))

    def killed(self, disk, program, *arguments):
        """Runs until it says that it has written."""
        with subprocess.Popen([sys.executable, "-c", program, *arguments], env=dict(os.environ, **disk.environment),
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
            self.assertEqual(b"written\n", process.stdout.readline())
            process.kill()

    def left(self, name, lies=False):
        """What is left of a file, in thirty losses of power after the same writes."""
        seen = set()
        for seed in range(30):
            path = os.path.join(self.root, name)
            if os.path.exists(path):
                os.unlink(path)
            disk = power.Disk(self.root, self.library, lies)
            self.killed(disk, WRITE, path)
            disk.lose_power(random.Random(seed))
            with open(path, "rb") if os.path.exists(path) else open(os.devnull, "rb") as file:
                seen.add(file.read())
        return seen

    def test_what_was_synced_stays_and_what_came_after_may_be_there_in_part(self):
        for name in ("raft/log", "app.db"):
            left = self.left(name)
            self.assertTrue(all(data[:1000] == b"S" * 1000 for data in left), name)
            self.assertTrue(all(set(data) <= set(b"SN\0") for data in left), name)
            self.assertGreater(len(left), 3, name)

    def test_a_sync_keeps_what_a_killed_process_wrote(self):
        path = os.path.join(self.root, "raft/log")
        disk = power.Disk(self.root, self.library)
        self.killed(disk, WRITE, path)
        self.killed(disk, SYNC, path)
        with open(os.path.join(disk.shadow, "raft/log"), "rb") as file:
            self.assertEqual(b"S" * 1000 + b"N" * 2000, file.read())

    def test_a_sync_keeps_what_the_kernel_copied_into_a_reused_inode(self):
        disk = power.Disk(self.root, self.library)
        self.killed(disk, COPY, os.path.join(self.root, "raft/copy"))
        with open(os.path.join(disk.shadow, "raft/copy"), "rb") as kept, open(os.__file__, "rb") as source:
            self.assertEqual(source.read(), kept.read())

    def test_a_slow_sync_does_not_undo_a_later_one(self):
        disk = power.Disk(self.root, self.library)
        self.killed(disk, OVERLAP, os.path.join(self.root, "wal"), os.path.join(disk.shadow, "wal"))

    def test_a_disk_that_lies_loses_what_was_synced(self):
        self.assertTrue(any(not data.startswith(b"S" * 1000) for data in self.left("raft/log", lies=True)))

    def test_sqlite_keeps_what_it_synced(self):
        path = os.path.join(self.root, "app.db")
        for seed in range(10):
            for name in os.listdir(self.root):
                if name.startswith("app.db"):
                    os.unlink(os.path.join(self.root, name))
            disk = power.Disk(self.root, self.library)
            self.killed(disk, COMMIT, path, "FULL", "20")
            disk.lose_power(random.Random(seed))
            db = sqlite3.connect(path)
            self.assertEqual("ok", db.execute("PRAGMA integrity_check").fetchone()[0])
            self.assertEqual(20, db.execute("SELECT count(*) FROM t").fetchone()[0])
            db.close()


if __name__ == "__main__":
    unittest.main()
