"""scripts/check reports every failure, tolerates a slow check, and stops a hung one."""
import subprocess
import sys
import unittest

from ..node import SCRIPTS
from .runner import CI, LINT
from .table import CHECKS

PRELUDE = """
import os, sys
from harness.checks import runner
from harness.checks.main import main
from harness.checks.packages import Toolchain, program
from harness.checks.runner import CAMPAIGNS, CI, LINT, Check, Run
def row(name, command, tier=CI, packages=()):
    return Check(name, "", command, packages, [Run(tier, 0)])
"""


def check(rows, *arguments, setup=""):
    """Runs the command line on a table of these rows. Returns when every process has closed the output."""
    script = f"{PRELUDE}{setup}\nsys.exit(main(sys.argv[1:], [{rows}]))"
    done = subprocess.run([sys.executable, "-B", "-c", script, *arguments], cwd=SCRIPTS, text=True, timeout=120,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    return done.returncode, done.stdout


class CommandLine(unittest.TestCase):
    """On small tables."""

    def expect(self, outcome, code, text):
        self.assertIn(text, outcome[1])
        self.assertEqual(code, outcome[0])

    def test_arguments_and_exit_code_pass_through(self):
        self.expect(check("row('a', 'printf [%s]')", "a", "--tier", "x $y"), 0, "[--tier][x $y]")
        self.expect(check("row('a', 'exit')", "a", "7"), 7, "")

    def test_tier_continues_after_a_failure(self):
        rows = "row('a', 'false | cat'), row('b', 'true'), row('c', 'true', CAMPAIGNS)"
        self.expect(check(rows, "--tier=ci"), 1, "1 passed, 1 failed, 0 skipped")
        self.expect(check(rows, "--tier=ci", "b"), 0, "1 passed, 0 failed")
        self.expect(check(rows, "--tier=ci", "c"), 2, "no check c: choose from a, b")
        self.expect(check(rows, "d", "--fast"), 2, "no check d: choose from a, b, c")

    def test_end_of_a_failed_check_is_repeated_before_the_summary(self):
        rows = "row('a', 'seq 100; echo why >&2; false'), row('b', 'echo fine')"
        repeated = "".join(f"{line}\n" for line in [*range(77, 101), "why"])
        self.expect(check(rows, "--tier=ci"), 1, f"=== a ended with\n{repeated}\n\n=== summary")

    def test_failed_java_tests_are_repeated_too(self):
        rows = '''row('a', 'echo "[ERROR]   KeysTest.move:7 why"; seq 100; false')'''
        self.expect(check(rows, "--tier=ci"), 1, "=== a ended with\n[ERROR]   KeysTest.move:7 why\n76\n")

    def test_all_linters_run_first_and_a_failure_skips_the_rest(self):
        rows = "row('a', 'true'), row('b', 'false', LINT), row('c', 'true', LINT)"
        self.expect(check(rows, "--tier=ci", "--tier=lint"), 1, "1 passed, 1 failed, 1 skipped")

    def test_check_that_cannot_run_does_not_count_as_passed(self):
        self.expect(check("row('a', 'exit 77')", "--tier=ci"), 0, "0 passed, 0 failed, 1 skipped")

    def test_overrun_is_reported_and_passes(self):
        self.expect(check("row('a', 'true')", "--tier=ci"), 0, "passed, OVER BUDGET")

    def test_hung_check_is_killed_with_its_children(self):
        self.expect(check("""row('a', 'trap "" TERM; sleep 600 & wait')""", "--tier=ci",
                          setup="runner.DOWNLOAD_ALLOWANCE_SECONDS = runner.CLEANUP_SECONDS = 0.2"), 1, "FAILED (hung")

    def test_ordinary_user_is_told_what_to_install(self):
        rows = "row('a', 'true', packages=[program('sh'), program('no-such-program', 'its-package')])"
        for argument in ("a", "--tier=ci"):
            self.expect(check(rows, argument, setup="os.geteuid = lambda: 1000"), 1, "apt-get install its-package\n")

    def test_old_or_missing_toolchain_is_named(self):
        for probe, code, text in (("echo Tool 3.10.3", 0, "ran"), ("echo v4", 0, "ran"), ("false", 1, "`false` fails"),
                                  ("echo 3.9.11", 1, "Tool 3.10 or newer is needed, and `echo 3.9.11` reports 3.9.11")):
            rows = f"row('a', 'echo ran', packages=[Toolchain('Tool', '3.10', '{probe}')])"
            self.expect(check(rows, "a"), code, text)


class Table(unittest.TestCase):
    """The real table."""

    def test_names_are_unique(self):
        self.assertEqual(len(CHECKS), len({row.name for row in CHECKS}))

    def test_every_check_is_in_a_tier(self):
        self.assertEqual([], [row.name for row in CHECKS if not row.runs])

    def test_budgets_of_ci_leave_one_of_45_minutes_for_packages(self):
        self.assertLessEqual(sum(run.budget for row in CHECKS for run in row.runs if run.tier in (LINT, CI)), 44 * 60)
