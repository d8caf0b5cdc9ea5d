"""The command scripts/check directory: what an operator does with a cluster that replicates a directory."""
import contextlib
import json
import random
import shutil
import sqlite3
import subprocess
import time
from pathlib import Path
from typing import Callable

from .. import command, power
from ..cluster import Cluster, introduce
from ..network import LIBC
from ..node import Node, marmot, wait
from ..ports import free_ports
from ..program import failures, kill_together
from ..tools import output
from .directory import listing

LIMIT = 60  # seconds
CLONE_NEWNS = 0x20000
MIB = 1 << 20


class Server(Node):
    """A node on loopback. Its application only waits; this script writes in its place."""

    def __init__(self, number: int, home: Path) -> None:
        raft, pane = free_ports(2)
        super().__init__(number, str(home / f"n{number}"), f"127.0.0.1:{raft}", pane)
        self.data = Path(self.home, "data")

    def command(self) -> list[str]:
        words: list[str] = [word for word in super().command() if not word.startswith("--db-path=")]
        return words if "--witness" in words else [*words, f"--data-dir={self.data}", "--exec=exec sleep infinity"]

    def is_primary(self) -> bool:
        """As a load balancer sees it."""
        try:
            return bool(self.alive and self.ask("/primary", 1))
        except OSError:
            return False

    def confirm(self) -> None:
        """Returns when the proxy would release a response."""
        self.ask("/api/v1/position", LIMIT)

    def refusal(self, *arguments: str) -> str:
        """What a command says that must fail."""
        try:
            return "it succeeded: " + str(self.tell(*arguments))
        except RuntimeError as e:
            return str(e)

    def set_aside(self) -> list[str]:
        """The names of the files that it has set aside."""
        folder = Path(self.raft, f"node-{self.number}", "set-aside")
        return sorted(path.name for path in folder.rglob("*") if path.is_file())


def primary_of(servers: list[Server]) -> Server:
    """Waits until one serves."""
    found: list[Server] = []

    def search() -> bool:
        found.extend(server for server in servers if server.is_primary())
        return bool(found or failures(servers))
    wait(search, "a primary", LIMIT)
    if not found:
        raise RuntimeError(failures(servers)[0])
    return found[0]


def expect_equal(what: str, servers: list[Server], wanted: dict[str, str]) -> None:
    """Waits until the servers are ready and have these files."""
    primary = primary_of(servers)
    position = json.loads(primary.ask("/api/v1/position", LIMIT))["position"]
    for server in servers:
        wait(lambda one=server: one.ready() and int(one.status()["positionIndex"]) >= int(position),
             f"{server.name} to catch up", LIMIT)
        if differing := set(listing(server.data).items()) ^ set(wanted.items()):
            raise RuntimeError(f"{what}: {server.name} differs in {sorted(differing)[:6]}")
    print(f"  {what}: equal on {len(servers)} servers", flush=True)


def work(root: Path, chance: random.Random) -> None:
    """Transactions across two files, with what triggers cannot see, and file operations."""
    with contextlib.closing(sqlite3.connect(root / "app.db", isolation_level=None, timeout=LIMIT)) as db:
        db.create_collation("backwards", lambda one, other: (one < other) - (one > other))
        db.execute("ATTACH ? AS other", (str(root / "other.db"),))
        for name in ("main", "other"):
            db.execute(f"PRAGMA {name}.journal_mode={chance.choice(['WAL', 'WAL', 'DELETE', 'PERSIST', 'MEMORY'])}")
            db.execute(f"CREATE TABLE IF NOT EXISTS {name}.t(id INTEGER PRIMARY KEY, data BLOB)")
        for _ in range(20):
            key = chance.randrange(30)
            db.execute("BEGIN")
            for name in ("main", "other"):
                db.execute(f"REPLACE INTO {name}.t SELECT ?, zeroblob(20000) ORDER BY 1 COLLATE backwards", (key,))
            with db.blobopen("t", "data", key) as blob:
                blob.write(chance.randbytes(chance.randrange(20000)))
            db.execute("COMMIT")
            db.execute(chance.choice(["SELECT 1"] * 6 + ["VACUUM", "PRAGMA wal_checkpoint(TRUNCATE)"])).fetchall()
            folder = root / "uploads" / str(key % 3)
            folder.mkdir(parents=True, exist_ok=True)
            (root / "part").write_bytes(chance.randbytes(chance.choice([0, 100, 600_000])))
            shutil.move(root / "part", folder / str(key))
    shutil.rmtree(root / "uploads" / str(chance.randrange(3)), ignore_errors=True)


def work_on(primary: Server, chance: random.Random) -> dict[str, str]:
    """What the directory holds after some confirmed work."""
    work(primary.data, chance)
    primary.confirm()
    return listing(primary.data)


def growth(home: Path, chance: random.Random) -> None:
    """The only server needs the second one's vote for its lease, as soon as that is a member."""
    one, two = nodes = [Server(number, home) for number in (1, 2)]
    introduce([one], "--primary-lease=12s")
    two.options = [f"--join={one.address}", "--primary-lease=12s"]
    with Cluster(nodes):
        Cluster([one]).start(LIMIT)
        files = work_on(primary_of([one]), chance)
        two.start()
        expect_equal("a second server joins", nodes, files)
        time.sleep(12)  # the grants from before the join expire
        command.expect("the primary has paused", str("no longer serving" in one.said()), "False")


def membership(home: Path, chance: random.Random) -> None:
    """Begins with one server's files, and goes through each change of the members."""
    one, two, witness, four = nodes = [Server(number, home) for number in range(1, 5)]
    introduce(nodes[:3], "--max-log-entries=16")
    witness.options.append("--witness")
    two.data.mkdir()
    work(two.data, chance)
    files = listing(two.data)
    with Cluster(nodes):
        Cluster(nodes[:3]).start(LIMIT)
        expect_equal("two servers and a witness begin with the files of one", [one, two], files)
        files = work_on(two, chance)
        two.tell("primary", "move", "1")
        expect_equal("a handover", [one, two], files)
        command.expect("set aside by it", str(one.set_aside() + two.set_aside()), "[]")
        command.expect("a command that needs rows", one.refusal("conflicts"), "this command needs --db-path")

        two.stop()
        files = work_on(one, chance)
        one.kill()
        (one.data / "unconfirmed").write_text("late", encoding="utf-8")
        two.start()
        expect_equal("the witness supplies what only a dead server had", [two], files)
        one.start()
        expect_equal("that server returns", [one, two], files)
        command.expect("set aside by it", str(one.set_aside()), "['unconfirmed']")

        four.options = [f"--join={one.address}"]
        four.start()
        expect_equal("a server joins", [one, two, four], files)
        one.tell("remove", "--node=3")
        witness.kill()
        one.kill()
        shutil.rmtree(one.raft)
        shutil.rmtree(one.data)
        one.options = [f"--join={two.address}", "--replace"]
        one.start()
        files = work_on(primary_of([two, four]), chance)
        expect_equal("the witness is removed, and a server replaced", [one, two, four], files)
        command.expect("verify", four.tell("verify"), "equal at position")


def restarts(home: Path, chance: random.Random) -> None:
    """Kills, a restart of all nodes, and an emptied directory."""
    servers = [Server(number, home) for number in range(1, 4)]
    introduce(servers)
    with Cluster(servers) as cluster:
        cluster.start(LIMIT)
        victim = primary_of(servers)
        files = work_on(victim, chance)
        victim.kill()
        shutil.rmtree(victim.data)
        victim.data.mkdir()
        victim.start()
        expect_equal("the primary returns with an empty directory", servers, files)

        files = work_on(primary_of(servers), chance)
        cluster.kill_all()
        cluster.start(LIMIT)
        expect_equal("all nodes are killed", servers, files)

        victim = primary_of(servers)
        subprocess.run(["rm", "-r", *victim.data.iterdir()], check=True)
        wait(lambda: "the cluster keeps them" in victim.said(), "the primary to refuse an empty directory", LIMIT)
        wait(victim.ready, "its repair", LIMIT)
        expect_equal("the directory of the running primary is emptied", servers, files)


def backups(home: Path, chance: random.Random) -> None:
    """A backup file, earlier moments from a store whose uploader dies, and a new cluster from that store."""
    servers, store = [Server(number, home) for number in range(1, 4)], home / "store"
    store.mkdir()
    introduce(servers, f"--snapshot-store={store}", "--snapshot-ship-every=200ms")
    moments = {}

    def await_store(server: Server) -> int:
        """Returns the node that uploads."""
        position = int(json.loads(server.ask("/api/v1/position", LIMIT))["position"])
        moments[position] = listing(server.data)
        wait(lambda: any(int(path.name.split("_")[1]) >= position for path in store.glob("*/changes/**/*.zst")),
             "the store to have the changes", LIMIT)
        return int(json.loads(server.tell("feed", "status", "--json"))["sinks"][0]["node"])

    def expect_restored(wanted: dict[str, str], *source: str) -> None:
        output(servers[0].launcher, "snapshot", "restore", *source, f"--to={home / 'copy'}")
        command.expect(f"differences of {source[-1]}",
                       str(sorted(set(listing(home / "copy").items()) ^ set(wanted.items()))), "[]")
        shutil.rmtree(home / "copy")

    with Cluster(servers) as cluster:
        cluster.start(LIMIT)
        primary = primary_of(servers)
        files = work_on(primary, chance)
        primary.tell("snapshot", "save", str(home / "backup.db"))
        command.expect("a backup into the directory", primary.refusal("snapshot", "save", str(primary.data / "b")),
                       "inside --data-dir")
        expect_restored(files, str(home / "backup.db"))
        wait(lambda: any(store.glob("*/snapshots/*.json")), "the first snapshot", LIMIT)
        work(primary.data, chance)
        servers[await_store(primary) - 1].kill()
        files = work_on(primary_of(servers), chance)
        await_store(primary_of(servers))
        survivor = next(server for server in servers if server.alive and not server.is_primary())
        expect_equal("the uploader is killed", [server for server in servers if server.alive], files)
        primary_of(servers).kill()
        survivor.tell("snapshot", "save", "--replace", str(home / "backup.db"))
        survivor.kill()
        expect_restored(files, str(home / "backup.db"))
        for position, then in moments.items():
            expect_restored(then, str(store), f"--at-position={position}")
        for server in servers:
            shutil.rmtree(server.raft)
            shutil.rmtree(server.data)
            server.options.append(f"--restore-from={store}")
        cluster.start(LIMIT)
        expect_equal("all servers are lost, and restore themselves", servers, files)

        primary = primary_of(servers)
        work_on(primary, chance)
        primary.tell("restore", str(home / "backup.db"), "--yes")
        expect_equal("a backup is restored into the running cluster", servers, files)
        kept, = Path(primary.raft, f"node-{primary.number}", "before-restore").glob("*.db")
        command.expect("what is set aside", f"has {primary.status()['directory']['setAsideBytes']} bytes",
                       f"has {kept.stat().st_size} bytes")


def staging(home: Path, chance: random.Random) -> None:
    """Large files beside the Raft logs: their primary is killed, and a store is removed and added again."""
    servers, store = [Server(number, home) for number in range(1, 4)], home / "store"
    store.mkdir()
    storing = [f"--snapshot-store={store}", "--snapshot-ship-every=200ms"]

    def upload(name: str, mib: int) -> Server:
        (home / name).write_bytes(chance.randbytes(mib * MIB))
        primary = primary_of(servers)
        (home / name).rename(primary.data / name)
        return primary

    def expect_stored(what: str, snapshots: int) -> None:
        primary = upload(what, 8)
        position = int(json.loads(primary.ask("/api/v1/position", LIMIT))["position"])
        wait(lambda: len(list(store.glob("*/snapshots/*.json"))) >= snapshots and any(
            int(path.name.split("_")[1]) >= position for path in store.glob("*/changes/**/*.zst")), "the store", LIMIT)
        output(primary.launcher, "snapshot", "restore", str(store), f"--to={home / 'copy'}")
        differing = set(listing(home / "copy").items()) ^ set(listing(primary.data).items())
        command.expect(what, str(sorted(differing)), "[]")
        shutil.rmtree(home / "copy")

    def restart(*options: str) -> None:
        for server in servers:
            server.stop()
        introduce(servers, *options)
        cluster.start(LIMIT)

    introduce(servers, *storing)
    with Cluster(servers) as cluster:
        cluster.start(LIMIT)
        wait(lambda: any(store.glob("*/snapshots/*.json")), "the first snapshot", LIMIT)
        expect_stored("with a store", 1)
        restart()
        primary = upload("confirmed", 16)
        primary.confirm()
        files = listing(primary.data)
        expect_equal("a large file", servers, files)
        upload("unconfirmed", 128)
        standbys = [server for server in servers if server is not primary]
        wait(lambda: any(path.stat().st_size > 16 * MIB for path in standbys[0].data.glob(".marmot-staged/*")),
             "the transfer", LIMIT, 0.005)
        primary.kill()
        expect_equal("the primary is killed during a transfer", standbys, files)
        primary.start()
        expect_equal("it returns", servers, files)
        command.expect("set aside", str(primary.set_aside()), "unconfirmed")
        restart(*storing)
        expect_stored("with the store again", 2)


def staging_losses(home: Path, chance: random.Random) -> None:
    """A confirmed large file survives power cuts that follow at once, with and without its primary."""
    servers = [Server(number, home) for number in range(1, 4)]
    preloaded = power.library(str(home))
    for server in servers:
        server.disk = power.Disk(server.home, preloaded)
    introduce(servers)

    def upload_and_cut(name: str) -> tuple[Server, dict[str, str]]:
        primary = primary_of(servers)
        (home / name).write_bytes(chance.randbytes(24 * MIB))
        (home / name).rename(primary.data / name)
        files = listing(primary.data)
        primary.confirm()
        kill_together(servers)
        for server in servers:
            server.disk.lose_power(chance)
        return primary, files

    with Cluster(servers) as cluster:
        cluster.start(LIMIT)
        for number in range(4):
            primary, files = upload_and_cut(f"upload-{number}")
            standbys = [server for server in servers if server is not primary]
            if number % 2:
                Cluster(standbys).start(LIMIT)
                expect_equal("only the standbys return", standbys, files)
                primary.start()
            else:
                cluster.start(LIMIT)
            expect_equal("all return", servers, files)

        cluster.kill_all()
        last = standbys[0]
        logged = sum(path.stat().st_size for path in Path(last.raft).rglob("log_*"))
        command.expect("the files travelled beside the Raft logs", str(0 < logged < 24 * MIB), "True")
        marmot("recover", "--force-new-cluster", str(last.data), f"--raft-path={last.raft}", "--yes")
        Cluster([last]).start(LIMIT)
        expect_equal("a standby recovers alone", [last], files)


def isolate_mounts() -> None:
    """From now on only this process and its children see what it mounts."""
    if LIBC.unshare(CLONE_NEWNS):
        raise RuntimeError("mounts of its own are refused; run it as root")
    output("mount", "--make-rprivate", "/")


def unmount(home: Path, chance: random.Random) -> None:
    """The volume of the primary's uploads goes away. Needs root."""
    isolate_mounts()
    servers = [Server(number, home) for number in range(1, 4)]
    introduce(servers)
    first, volume = servers[0], servers[0].data / "uploads"
    volume.mkdir(parents=True)
    output("mount", "-t", "tmpfs", "-o", "mode=755", "none", str(volume))
    work(first.data, chance)
    files = listing(first.data)
    with Cluster(servers) as cluster:
        cluster.start(LIMIT)
        expect_equal("the start", servers, files)
        output("umount", "--lazy", str(volume))
        first.refusal("verify")  # else the primary finds out within a minute
        wait(lambda: "the cluster keeps its files" in first.said(), "the primary to notice", 2 * LIMIT)
        wait(first.ready, "its repair", LIMIT)
        expect_equal("a volume of the primary is unmounted", servers, files)


def full_disk(home: Path, chance: random.Random) -> None:
    """A standby's disk fills in the middle of an apply. Needs root."""
    isolate_mounts()
    servers = [Server(number, home) for number in range(1, 4)]
    introduce(servers)
    small = servers[2]
    small.options.append("--candidate=never")
    small.data.mkdir()
    output("mount", "-t", "tmpfs", "-o", "size=10m", "none", str(small.data))
    try:
        with Cluster(servers) as cluster:
            cluster.start(LIMIT)
            primary = primary_of(servers)
            (primary.data / "large").write_bytes(chance.randbytes(20 * MIB))
            files = work_on(primary, chance)
            wait(lambda: small.status()["lastError"], "the standby to report its disk", LIMIT)
            command.expect("a full disk", small.status()["lastError"], "No space left on device")
            output("mount", "-o", "remount,size=100m", str(small.data))
            expect_equal("it has room again", servers, files)
            command.expect("set aside by it", str(small.set_aside()), "[]")
    finally:
        output("umount", "--lazy", str(small.data))


def create_database(path: Path, mebibytes: int = 0) -> None:
    """One table in WAL mode."""
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as db:
        db.executescript("PRAGMA synchronous=OFF; PRAGMA journal_mode=WAL; CREATE TABLE t(data)")
        for _ in range(mebibytes):
            db.execute("INSERT INTO t VALUES(randomblob(?))", (MIB,))


def await_copies(what: str, servers: list[Server], start: float) -> None:
    """Waits until all servers have the primary's files."""
    wait(lambda: primary_of(servers).barrier(60), what, 10 * LIMIT)
    peak = max(server.memory("VmHWM") for server in servers)
    print(f"  {what}: on all servers after {time.monotonic() - start:.0f} s; at most {peak:.0f} MiB", flush=True)


def many_files(home: Path, _chance: random.Random) -> None:
    """200 databases and 100,000 files through a failover."""
    servers = [Server(number, home) for number in range(1, 4)]
    introduce(servers)
    with Cluster(servers) as cluster:
        cluster.start(LIMIT)
        primary, start = primary_of(servers), time.monotonic()
        for number in range(200):
            create_database(primary.data / f"{number}.db")
        for number in range(100_000):
            (primary.data / str(number // 500)).mkdir(exist_ok=True)
            (primary.data / str(number // 500) / str(number)).write_text(str(number), encoding="utf-8")
        await_copies("200 databases and 100,000 files", servers, start)
        files = listing(primary.data)
        primary.kill()
        primary_of(servers)
        primary.start()
        cluster.await_ready(limit=10 * LIMIT)
        expect_equal("afterwards", servers, files)


def large_files(home: Path, chance: random.Random) -> None:
    """A database above 1 GiB, and an upload of that size, with the default heap."""
    servers = [Server(number, home) for number in range(1, 4)]
    introduce(servers)
    with Cluster(servers) as cluster:
        cluster.start(LIMIT)
        primary, start = primary_of(servers), time.monotonic()
        create_database(primary.data / "0.db", 1100)
        await_copies("a database of 1,100 MiB", servers, start)
        start = time.monotonic()
        with open(primary.data / "upload", "wb") as upload:
            for _ in range(1024):
                upload.write(chance.randbytes(MIB))
        await_copies("an upload of 1 GiB", servers, start)
        command.expect("the primary all along", str(primary.is_primary()), "True")
        for server in servers:
            output("diff", "--recursive", "--brief", str(primary.data), str(server.data))
        print("  the files are equal", flush=True)
        for _ in range(2):
            with contextlib.closing(sqlite3.connect(primary.data / "0.db", isolation_level=None)) as db:
                for row in chance.sample(range(1, 1101), 20):
                    with db.blobopen("t", "data", row) as blob:
                        blob.write(chance.randbytes(chance.randrange(MIB)))
                    db.execute(f"PRAGMA wal_checkpoint({chance.choice(['PASSIVE', 'FULL', 'RESTART'])})").fetchall()
            files = work_on(primary, chance)
            primary.kill()
            work(primary.data, chance)
            victim, primary = primary, primary_of(servers)
            victim.start()
            expect_equal("the primary is killed after random writes", servers, files)
        primary.tell("snapshot", "save", str(home / "backup.db"))
        output(primary.launcher, "snapshot", "restore", str(home / "backup.db"), str(home / "copy"))
        command.expect("a backup is equal", str(listing(home / "copy") == files), "True")


SCENARIOS: dict[str, Callable[[Path, random.Random], None]] = {
    "membership": membership, "restarts": restarts, "unmount": unmount, "full-disk": full_disk,
    "backups": backups, "many-files": many_files, "large-files": large_files, "growth": growth,
    "staging": staging, "staging-losses": staging_losses}


def main() -> None:
    """scripts/check directory."""
    parser = command.parser("check directory", """\
Operates clusters with --data-dir on loopback. After each step the directories must equal what the primary's held.
Exit code 0: they did.""")
    parser.add_argument("names", nargs="*", metavar="SCENARIO", help=f"all if none is named: {', '.join(SCENARIOS)}")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 30), help="chooses the writes")
    chosen = parser.parse_args()
    names = command.scenarios(parser, chosen.names, SCENARIOS, chosen.dir)
    with command.folder(chosen.dir, "check") as home:
        for name in names:
            print(f"{name}, seed {chosen.seed}", flush=True)
            SCENARIOS[name](Path(home, name), random.Random(chosen.seed))
