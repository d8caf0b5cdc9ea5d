"""One Marmot node as a real process: started as `scripts/marmot run` does, asked through its control pane."""
import contextlib
import json
import os
import re
import signal
import sqlite3
import subprocess
import time
import urllib.error
import urllib.request

from .program import Program, kill_together

SCRIPTS = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
LAUNCHER = os.path.join(SCRIPTS, "marmot")


def marmot(*arguments, typed="", **environment):
    """Runs a command of the `marmot` tool; its output, or an error."""
    done = subprocess.run([LAUNCHER, *arguments], capture_output=True, text=True, check=False, input=typed,
                          env={**os.environ, **environment})
    if done.returncode != 0:
        raise RuntimeError(f"marmot {' '.join(arguments)}: {done.stdout}{done.stderr}")
    return done.stdout


def wait(condition, what, limit=120, pause=0.05):
    """Returns the first true result of the condition."""
    end = time.monotonic() + limit
    while not (result := condition()):
        if time.monotonic() > end:
            raise TimeoutError(f"gave up after {limit} s waiting for {what}")
        time.sleep(pause)
    return result


class Node(Program):
    """A node with its SQLite file, on a server whose disk may lose its power. Confined to the main thread."""

    def __init__(self, number, home, address, pane):
        """address: where other nodes reach it; pane: the port of its control pane on this machine."""
        super().__init__(f"node {number}", os.path.join(home, "marmot.log"))
        os.makedirs(home, exist_ok=True)
        self.number, self.home, self.address, self.pane = number, home, address, pane
        self.options = []  # of `marmot run`, beside those that every node has
        self.variables = {}  # of its environment
        self.launcher = LAUNCHER  # of the version that it runs
        self.disk = None  # a power.Disk, where power may be lost

    @property
    def db(self):
        """Its SQLite file."""
        return os.path.join(self.home, "app.db")

    @property
    def raft(self):
        """The directory of its raft logs."""
        return os.path.join(self.home, "raft")

    def create(self, sql):
        """Makes its file, as an application does before there is a node."""
        db = self.connect()
        db.execute("PRAGMA journal_mode=WAL")
        db.executescript(sql)
        db.close()

    def command(self):
        """What starts the node."""
        database = [] if "--witness" in self.options else [f"--db-path={self.db}"]
        return [self.launcher, "run", f"--node-id={self.number}", *database, f"--raft-path={self.raft}",
                f"--bind={self.address}", f"--bind-pane=127.0.0.1:{self.pane}", *self.options]

    def environment(self, **more):
        """The environment of every process on this server."""
        return dict(os.environ, **(self.disk.environment if self.disk else {}), **more)

    def start(self):
        """Returns at once; see `ready`."""
        self.run(self.command(), self.environment(**self.variables))

    def stop(self):
        """Asks it to end, as an operator does, and waits for that."""
        self.stopped = True
        self.process.terminate()
        try:
            self.process.wait(timeout=60)
        except subprocess.TimeoutExpired:
            self.kill()

    def pause(self):
        """Makes it stand still (SIGSTOP); whether it really does."""
        self.process.send_signal(signal.SIGSTOP)
        for _ in range(100):
            with open(f"/proc/{self.process.pid}/stat", encoding="utf-8") as stat:
                if stat.read().rpartition(")")[2].split()[0] == "T":
                    return True
            time.sleep(0.01)
        return False

    def resume(self):
        """Lets it go on after `pause`."""
        self.process.send_signal(signal.SIGCONT)

    def lose_power(self, random, *applications):
        """Ends it and all applications on this server at one instant; of what was not synced only a part stays on the
        disk. Whether the node was alive until then."""
        alive = self.alive
        kill_together([self, *applications], power=True)
        self.disk.lose_power(random)
        return alive and self.stopped

    def nearby(self):
        """A context in which this thread is on the node's machine: without a key a pane answers no other."""
        return contextlib.nullcontext()

    def tell(self, *arguments):
        """Runs a command of the `marmot` tool that asks this node; its output, or an error."""
        with self.nearby():
            return marmot(*arguments, f"--pane=127.0.0.1:{self.pane}")

    def ask(self, path, timeout=5, method="GET"):
        """What the control pane answers, as bytes; an OSError when it does not, or refuses."""
        request = urllib.request.Request(f"http://127.0.0.1:{self.pane}{path}", method=method)
        with self.nearby(), urllib.request.urlopen(request, timeout=timeout) as reply:
            return reply.read()

    def ready(self):
        """Whether it replicates."""
        try:
            return self.alive and json.loads(self.ask("/readyz", 2))["ready"]
        except OSError:
            return False

    def status(self):
        """What `marmot status` prints, as values."""
        return json.loads(self.ask("/api/v1/status"))

    def leaders(self):
        """By log; 0 is the order log."""
        return {log.get("log", 0): log.get("leader", 0) for log in self.status()["logs"]}

    def barrier(self, seconds, partial=False):
        """Asks for a barrier as `marmot barrier` does; whether it was passed."""
        try:
            self.ask(f"/api/v1/barrier?timeout={seconds}s{'&partial=true' * partial}", seconds + 5, "POST")
            return True
        except OSError:
            return False

    def conflicts(self):
        """The whole conflict log."""
        after, entries = 0, []
        while True:
            page = json.loads(self.ask(f"/api/v1/conflicts?after={after}&limit=1000", 30)).get("conflicts", [])
            if not page:
                return entries
            entries += page
            after = int(page[-1]["id"])

    def explain(self):
        """How it stands; a process that lives leaves a dump of its threads in its log."""
        if not self.alive:
            return f"{self.name} is not running, see {self.log}"
        self.process.send_signal(signal.SIGQUIT)
        time.sleep(1)
        try:
            state = self.ask("/readyz").decode()
        except OSError as e:
            state = e.read().decode() if isinstance(e, urllib.error.HTTPError) else e
        waits = re.findall(r'(?m)^"(main|n\d+-(?:applier|origin))".*(?:\n.+)*?\n\tat dev.marmot.(\S+)', self.said())
        return f"{self.name} lives, see the threads in {self.log}: {state}; {dict(waits)}"

    def connect(self):
        """A connection to its SQLite file, as an application has one; every statement is a transaction."""
        return sqlite3.connect(self.db, timeout=60, isolation_level=None)


class DirectoryNode(Node):
    """Its database is in a directory that replicates whole."""

    @property
    def db(self) -> str:
        return os.path.join(self.home, "data", "app.db")

    def command(self) -> list[str]:
        words = [f"--data-dir={self.home}/data" if it.startswith("--db-path=") else it for it in super().command()]
        return words if any(it.startswith("--exec=") for it in words) else [*words, "--exec=exec sleep infinity"]
