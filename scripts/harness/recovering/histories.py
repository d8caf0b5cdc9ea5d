"""The command scripts/check restores."""
import contextlib
import itertools
import json
import os
import random
import re
import shlex
import shutil
import signal
import subprocess
import sys
import time
from collections import Counter
from pathlib import Path
from typing import Any

from .. import command
from ..cluster import Cluster, introduce, new_nodes
from ..compatibility.driver import add_options
from ..compatibility.main import DRIVERS
from ..compatibility.scenario import Scenario
from ..migrating import contents
from ..node import LAUNCHER, DirectoryNode, Node, marmot, wait
from ..program import Program
from . import changes, ticker
from .state import Point, State, tick_faults

MODES = ["all", "primary", "directory", "unsupervised"]
STEPS = [("comparing", "reading"), ("stopping", "becoming"), ("restoring", "writing"), ("replicating",)]


def _call(node: Node, path: str, method: str = "POST") -> Any:
    return json.loads(node.ask(f"/api/v1/{path}", 120, method))


class History(Cluster):
    """Three nodes with default options under an application that writes. Confined to the main thread."""

    def __init__(self, home: Path, mode: str, first: Path, chance: random.Random) -> None:
        super().__init__(new_nodes(str(home), 3, kind=DirectoryNode if mode == "directory" else Node))
        self._home, self._mode, self._chance = home, mode, chance
        self._journal = home / "ticks"
        self._journal.touch()
        self._backups: list[tuple[Path, State]] = []
        self.counts: Counter[str] = Counter()
        introduce(self.nodes, *["--writers=primary"] * (mode == "primary"))
        for node in self.nodes[:1] if mode == "directory" else self.nodes:
            Path(node.db).parent.mkdir(exist_ok=True)
            shutil.copy(first, node.db)
        self._is_awkward = first.stem == "awkward"
        self._tickers = [Program(f"the application of {node.name}", f"{node.home}/ticker.log") for node in self.nodes]
        for node in self.nodes if mode != "unsupervised" else ():
            node.options.append(f"--exec=exec {shlex.join(self._ticker(node))}")

    def start(self, limit: int = 300) -> None:
        super().start(limit)
        if self._is_awkward:
            for node in [self._writer()] if self._mode == "directory" else self.nodes:
                node.create(changes.LATER)

    def programs(self) -> list[Program]:
        return [*self.nodes, *self._tickers]

    def _ticker(self, node: Node) -> list[str]:
        return [sys.executable, ticker.__file__, node.db, str(self._journal)]

    def _any(self) -> Node:
        node: Node = self._chance.choice(self.nodes)
        return node

    def _writer(self) -> Node:
        node: Node = self._any() if self._mode in ("all", "unsupervised") else wait(
            lambda: next((one for one in self.nodes if _call(one, "primary", "GET").get("serving")), None), "a primary")
        return node

    def _settle(self) -> None:
        wait(lambda: all(node.barrier(30, partial=True) for node in self.nodes), "a barrier")

    def _read(self, node: Node) -> State:
        return State.read(Path(node.db), self._mode == "directory")

    def resume(self) -> None:
        """Returns when the application has written again."""
        if self._mode == "unsupervised":
            for program, node in zip(self._tickers, self.nodes):
                if not program.alive:
                    program.run(self._ticker(node))
        else:
            _call(self._any(), "app/start")
        self._await_tick()

    def _await_tick(self) -> None:
        size = self._journal.stat().st_size
        wait(lambda: self._journal.stat().st_size > size + 200, "the application to write")

    def _halted(self) -> list[State]:
        """The states of all nodes, once they have all writes."""
        self._await_tick()
        if self._mode == "unsupervised":
            for program in self._tickers:
                program.kill()
        else:
            _call(self._any(), "app/stop")
        self._settle()
        return [self._read(node) for node in self.nodes]

    def _change(self) -> None:
        writer = self._writer()
        self.counts["transactions"] += changes.change_database(writer.db, self._chance)
        if self._mode == "directory":
            changes.change_files(Path(writer.db).parent / "files", self._chance)
        self._settle()

    def _back_up(self) -> None:
        file, node = self._home / f"backup{len(self._backups)}", self._any()
        node.tell("snapshot", "save", str(file))
        if self._mode == "directory":
            marmot("snapshot", "restore", str(file), f"{file}.d")
        state = State.read(Path(f"{file}.d/app.db") if self._mode == "directory" else file, self._mode == "directory")
        if wrong := state.differences(self._read(node)):
            raise RuntimeError(f"{file} differs from its node: {wrong}")
        self._backups.append((file, state))

    def _start(self, node: Node, words: list[str]) -> subprocess.Popen[str]:
        with open(self._home / "commands.log", "a", encoding="utf-8") as log:
            print(time.strftime("%T"), node.name, *words, file=log)
        return subprocess.Popen([LAUNCHER, "restore", *words, "--yes", f"--pane=127.0.0.1:{node.pane}"], text=True,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def _interrupt(self, typed: subprocess.Popen[str], node: Node) -> str:
        """Ctrl-C or kills, soon after a step has begun. Returns what the command has printed."""
        steps = self._chance.choice(STEPS)
        victims = self._chance.choice([[], [], [node], [self._any()], self.nodes])
        delay = self._chance.expovariate(20)

        def work() -> list[str]:
            return [it.get("step", "") for one in self.nodes for it in _call(one, "work", "GET").get("work", [])
                    if it["what"] == "Restore"]
        wait(lambda: typed.poll() is not None or any(step.startswith(steps) for step in work()), "a step", pause=0.01)
        time.sleep(delay)  # the random point
        if not victims:
            typed.send_signal(signal.SIGINT)
        for victim in victims:
            victim.kill()
        for victim in victims:
            victim.start()
        said = typed.communicate(timeout=600)[0]
        self.await_ready()
        wait(lambda: not work(), "the restore to end")
        self._settle()
        self.counts["kills" if victims else "Ctrl-C"] += 1
        return said

    def _restore(self, node: Node, words: list[str], point: Point) -> tuple[Point, str]:
        """Returns the state before it, and what it has printed."""
        first = time.monotonic_ns()
        self._settle()
        before, begun, said = self._read(node), first, ""
        if self._chance.random() < 0.5:
            said = self._interrupt(self._start(node, words), node)
        if "Restored" not in said:
            self.counts["repeats"] += bool(said)
            begun = time.monotonic_ns()
            typed = self._start(node, words)
            said = typed.communicate(timeout=600)[0]
            if typed.returncode:
                raise RuntimeError(f"restore {' '.join(words)} on {node.name} exits with {typed.returncode}: {said}")
        ended = time.monotonic_ns()
        for one, found in zip(self.nodes, self._halted()):
            wrong = found.differences(point.state) + tick_faults(found.ticks, point, (begun, ended), self._journal)
            wrong += [f"rows of {table} differ, and the preview has not said so"
                      for table in found.local | point.state.local
                      if one is node and found.local.get(table) != point.state.local.get(table)
                      and f"table {table} will still differ" not in said]
            if wrong:
                raise RuntimeError(f"{one.name} after restore {' '.join(words)} on {node.name}: {wrong}; {said}")
        self.resume()
        return Point(before, (first, ended)), said

    def _refuse(self, backup: Path) -> None:
        """A source that cannot be restored changes nothing, and stops no application."""
        bad = Path(shutil.copy(backup, f"{backup}.bad"))
        if self._mode == "directory" or self._chance.random() < 0.5:
            os.truncate(bad, bad.stat().st_size // 2)
        else:
            bad.unlink()
            with contextlib.closing(contents.connect(str(bad))) as db:
                db.executescript("CREATE TABLE scan(id INTEGER PRIMARY KEY, image); INSERT INTO scan VALUES(1, 1)")
            with bad.open("r+b") as damaged:
                damaged.seek(4096)
                damaged.write(bytes(4096))
        node = self._any()
        before, runs = self._read(node), self._runs()
        typed = self._start(node, [str(bad)])
        said = typed.communicate(timeout=600)[0]
        self._await_tick()
        after = self._read(node)
        if typed.returncode == 0 or after.differences(before) or before.ticks - after.ticks or self._runs() != runs:
            raise RuntimeError(f"{bad} was not refused without a change: {said}")
        self.counts["refusals"] += 1

    def _runs(self) -> set[str]:
        return {line.split()[0] for line in self._journal.read_text("ascii").splitlines()}

    def play(self) -> None:
        """One round."""
        self._change()
        self._back_up()
        self._change()
        file, state = self._chance.choice(self._backups)
        if self._chance.random() < 0.3:
            self._refuse(file)
        node = self._any()
        before, _ = self._restore(node, [str(file)], Point(state))
        self.counts["restores"] += 1
        if self._chance.random() < 0.6:
            self._change()
            before, said = self._restore(node, ["--undo"], before)
            self.counts["undos"] += 1
            advised = re.findall(r"marmot restore (/\S+)", said)
            if not advised:
                raise RuntimeError(f"an undo does not say how to take it back: {said}")
            self._redo(node, Path(advised[0]))

    def _redo(self, node: Node, kept: Path) -> None:
        """The oracle is again the file."""
        if self._chance.random() < 0.4:
            place = self._home / f"{kept.stem}.d"
            if self._mode == "directory":
                marmot("snapshot", "restore", str(kept), str(place))
            state = State.read(place / "app.db" if self._mode == "directory" else kept, self._mode == "directory")
            self._restore(node, [str(kept)], Point(state))
            self.counts["undos of an undo"] += 1


def _first_file(name: str, home: Path, packages: Path) -> Path:
    """The database that an application has filled on a plain file, with the table of the ticker."""
    file = home / f"{name}.db"
    if name == "awkward":
        contents.create(str(file), changes.AWKWARD)
    else:
        driver = next(driver for driver in DRIVERS if driver.name == name)
        kept = packages / f"{name}-filled.db"  # so that a seed finds the same rows again
        if not kept.exists():
            driver.install(packages)
            Scenario(driver, packages, home / name).on_plain_file()
            with contextlib.closing(contents.connect(str(home / name / "plain/app.db"))) as db:
                db.execute("VACUUM INTO ?", (str(file),))
            shutil.move(file, kept)
        shutil.copy(kept, file)
    contents.create(str(file), ticker.SCHEMA)
    return file


def main() -> None:
    """scripts/check restores."""
    schemas = ["awkward", *(driver.name for driver in DRIVERS)]
    made = command.parser("check restores", """\
Changes data at random under an application that keeps writing, and restores backups, with kills, Ctrl-C, repeats and
undos. A seed chooses the mode, the schema and the steps. The schemas are those of `scripts/check applications`.
Exit code 0: each restore gave the backup and the later writes on all nodes, or was refused and changed nothing.""")
    made.add_argument("--schemas", nargs="+", choices=schemas, default=schemas, help="(all)")
    made.add_argument("--seed", type=int, default=random.randrange(1_000_000), help="the first")
    made.add_argument("--count", type=int, default=len(MODES), help="of seeds, at least (%(default)s)")
    made.add_argument("--minutes", type=float, default=0, help="at least")
    made.add_argument("--rounds", type=int, default=2, help="for each seed (%(default)s)")
    add_options(made)
    options = made.parse_args()
    with command.folder(options.dir, "restore") as top:
        files = [_first_file(name, Path(top), options.packages.resolve()) for name in options.schemas]
        end, total = time.monotonic() + 60 * options.minutes, Counter[str]()
        for seed in itertools.takewhile(lambda seed: seed < options.seed + options.count or time.monotonic() < end,
                                        itertools.count(options.seed)):
            mode, file, home = MODES[seed % len(MODES)], files[seed % len(files)], Path(top, str(seed))
            print(f"seed {seed}: {mode}, {file.stem}", flush=True)
            with History(home, mode, file, random.Random(seed)) as history:
                history.start()
                history.resume()
                for _ in range(options.rounds):
                    history.play()
            total += history.counts + Counter(seeds=1)
        print(", ".join(f"{count} {what}" for what, count in sorted(total.items())))
