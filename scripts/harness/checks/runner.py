"""Runs checks and reports their times. A check that exceeds its budget passes: machines differ in speed."""
import collections
import contextlib
import os
import re
import signal
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from typing import BinaryIO, Sequence

from .packages import Package, install

LINT, CI, EXTENDED, CAMPAIGNS = TIERS = ("lint", "ci", "extended", "campaigns")
# A check counts as hung after this multiple of its budget, plus the allowance.
HUNG_FACTOR = 4
DOWNLOAD_ALLOWANCE_SECONDS = 300
CLEANUP_SECONDS = 30
REPEATED_LINES = 25
# A test in Surefire's list of failures, which comes long before the end of Maven's output.
FAILED_TEST = re.compile(rb"\[ERROR\] {3}\w")
# The exit code of a check that cannot run in this copy of the project, as in Automake.
SKIP_CODE = 77
PASSED, SKIPPED = "passed", "SKIPPED"


@dataclass(frozen=True)
class Run:
    """How a tier runs a check. The budget is in seconds on two idle cores, without the row's packages."""

    tier: str
    budget: int
    arguments: str = ""


@dataclass(frozen=True)
class Check:
    """A row of the table. The shell runs the command in the repository's root, with the arguments appended."""

    name: str
    about: str
    command: str
    packages: Sequence[Package]
    runs: Sequence[Run] = ()

    def command_line(self, arguments: str) -> list[str]:
        return ["bash", "-o", "pipefail", "-c", f"{self.command} {arguments}"]


@dataclass(frozen=True)
class Result:
    """The outcome of one run."""

    name: str
    run: Run
    install_seconds: float
    seconds: float
    verdict: str
    last_lines: str = ""

    @property
    def failed(self) -> bool:
        return self.verdict not in (PASSED, SKIPPED)

    def __str__(self) -> str:
        verdict = self.verdict + (", OVER BUDGET" if self.seconds > self.run.budget else "")
        return (f"{self.name:<20}{clock(self.seconds):>6} of {clock(self.run.budget):>5}  {verdict}"
                f"  {self.run.arguments}").rstrip()


def clock(seconds: float) -> str:
    """Minutes and seconds."""
    return f"{round(seconds) // 60}:{round(seconds) % 60:02}"


def run_all(runs: Sequence[tuple[Check, Run]]) -> bool:
    """Prints a summary, and returns whether all passed. Only a failed linter keeps later tiers from running."""
    results: list[Result] = []
    for check, run in runs:
        if run.tier != LINT and any(result.failed for result in results if result.run.tier == LINT):
            break
        print(f"\n=== scripts/check {check.name} {run.arguments}".rstrip(), flush=True)
        results.append(_run(check, run))
        print(f"=== {results[-1]}", flush=True)
    passed = sum(result.verdict == PASSED for result in results)
    failed = sum(result.failed for result in results)
    for result in results:
        if result.failed:  # CI services keep only the end of a long log
            print(f"\n=== {result.name} ended with\n{result.last_lines}")
    print("\n=== summary", *results, sep="\n")
    print(f"{clock(sum(result.seconds for result in results))}"
          f" of {clock(sum(result.run.budget for result in results))} in all,"
          f" and {clock(sum(result.install_seconds for result in results))} to install packages")
    print(f"checks: {passed} passed, {failed} failed, {len(runs) - passed - failed} skipped")
    return not failed


def _run(check: Check, run: Run) -> Result:
    begun = time.monotonic()
    try:
        environment = install(check.packages)
    except (RuntimeError, OSError) as e:
        print(e, flush=True)
        return Result(check.name, run, time.monotonic() - begun, 0, "FAILED (cannot install its packages)", str(e))
    ready = time.monotonic()
    with tempfile.NamedTemporaryFile() as output, open(output.name, "rb") as unread:
        verdict = _execute(check.command_line(run.arguments), environment,
                           HUNG_FACTOR * run.budget + DOWNLOAD_ALLOWANCE_SECONDS, output.fileno(), unread)
        unread.seek(0)
        failed_tests = [line for line in unread if FAILED_TEST.match(line)][:REPEATED_LINES]
        unread.seek(0)
        last_lines = b"".join([*failed_tests, *collections.deque(unread, REPEATED_LINES)]).decode(errors="replace")
    return Result(check.name, run, ready - begun, time.monotonic() - ready, verdict, last_lines)


def _execute(command: list[str], environment: dict[str, str], limit: int, output: int, unread: BinaryIO) -> str:
    """Returns the verdict. The command's process group does not outlive it, so the next check finds free ports.

    It writes to the file `output`, which is copied to this process's output: a stray child could keep a pipe open.
    """
    end = time.monotonic() + limit
    with subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                          start_new_session=True) as process:
        try:
            code = None
            while code is None and time.monotonic() < end:
                with contextlib.suppress(subprocess.TimeoutExpired):
                    code = process.wait(0.2)
                sys.stdout.buffer.write(unread.read())
                sys.stdout.buffer.flush()
            if code is None:
                return f"FAILED (hung, stopped after {clock(limit)})"
            return {0: PASSED, SKIP_CODE: SKIPPED}.get(code, f"FAILED (exit code {code})")
        finally:
            for stop in (signal.SIGTERM, signal.SIGKILL):
                with contextlib.suppress(ProcessLookupError, subprocess.TimeoutExpired):
                    os.killpg(process.pid, stop)
                    process.wait(CLEANUP_SECONDS)
