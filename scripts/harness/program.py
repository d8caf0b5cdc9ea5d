"""A program that runs beside this one, with its output in a log."""
import contextlib
import os
import select
import signal
import subprocess
from pathlib import Path

from . import pidfd


class ProgramEnded(RuntimeError):
    """A program ended by itself that must not have."""


class Program:
    """Can be started again after it ended. Confined to the main thread."""

    good_ends: tuple[int, ...] = ()  # the exit codes with which it may end by itself

    def __init__(self, name, log):
        self.name, self.log = name, log
        self.process = None
        self.stopped = False  # by us

    def run(self, command, environment=None):
        """Starts the process."""
        self.stopped = False
        with open(self.log, "ab") as out:
            # The process outlives this method on purpose: `kill` ends it.
            self.process = subprocess.Popen(command, stdout=out, stderr=out, env=environment)  # pylint: disable=consider-using-with

    @property
    def alive(self):
        """Whether the process runs; one that is paused does, too."""
        return self.process is not None and self.process.poll() is None

    def failure(self):
        """How it ended, if it did so by itself and must not have; else None."""
        code = self.process.poll() if self.process is not None else None
        if self.stopped or code is None or code in self.good_ends:
            return None
        return f"{self.name} ended with code {code}: {self.said()[-1500:]}"

    def memory(self, what="VmRSS"):
        """MiB: VmRSS now, VmHWM at most."""
        with open(f"/proc/{self.process.pid}/status", encoding="utf-8") as status:
            return next(int(line.split()[1]) for line in status if line.startswith(what)) / 1024

    def said(self):
        """Its log."""
        with open(self.log, encoding="utf-8", errors="replace") as log:
            return log.read()

    def kill(self):
        """Ends it at once, as `kill -9` does; whether it was alive until then."""
        return kill_together([self])


def _fences(program):
    """A descriptor of each process that would fence the file of this program, if it is a primary."""
    found = []
    for thread in Path(f"/proc/{program.process.pid}/task").glob("*"):
        with contextlib.suppress(OSError):  # it has exited
            found += [pidfd.of(int(child)) for child in (thread / "children").read_text().split()
                      if b"FileFence" in Path(f"/proc/{child}/cmdline").read_bytes()]
    return found


def kill_together(programs, power=False):
    """Ends all at one instant, as `kill -9` does; whether every one was alive until then.

    It waits until the file of a primary is fenced. With `power`, the process that does so ends too.
    """
    running = [program for program in programs if program.alive]
    fences = [fence for program in running for fence in _fences(program)]
    for program in running:
        program.process.kill()
    for fence in fences if power else []:
        with contextlib.suppress(ProcessLookupError):
            pidfd.kill(fence)
    for program in running:
        program.stopped = program.process.wait() == -signal.SIGKILL
    for fence in fences:
        ended = select.poll()
        ended.register(fence, select.POLLIN)
        ended.poll(10_000)  # the caller may hold the write lock, for which it waits
        os.close(fence)
    return len(running) == len(programs) and all(program.stopped for program in running)


def failures(programs):
    """How those ended that must not have."""
    return [text for text in (program.failure() for program in programs) if text]
