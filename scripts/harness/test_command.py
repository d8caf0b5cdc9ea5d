"""The commands understand their options, and the programs that they start are watched."""
import contextlib
import io
import os
import subprocess
import sys
import tempfile
import unittest

from .measuring import main, speed
from .node import SCRIPTS
from .program import Program, failures, kill_together


class Options(unittest.TestCase):
    """What a user can type."""

    def test_measure_without_arguments_measures_speed(self):
        self.assertEqual([speed], main.chosen([]).what)

    def test_measure_refuses_what_it_does_not_know(self):
        with self.assertRaises(SystemExit) as end, contextlib.redirect_stderr(io.StringIO()) as told:
            main.chosen(["speeed"])
        self.assertEqual(2, end.exception.code)
        self.assertIn("cannot measure speeed: choose from speed, large", told.getvalue())

    def test_every_command_explains_itself(self):
        for name in ("check", "check trigger-cost", "check starts", "check properties", "torture", "measure",
                     "simulate"):
            told = subprocess.run(f"./{name} --help".split(), cwd=SCRIPTS, capture_output=True, text=True, check=True)
            self.assertIn("Exit code 0:", told.stdout, name)


class Programs(unittest.TestCase):
    """Who ended a program."""

    def started(self, text):
        """A Python program that runs."""
        log, path = tempfile.mkstemp()
        os.close(log)
        self.addCleanup(os.unlink, path)
        program = Program("this program", path)
        program.run([sys.executable, "-c", text])
        self.addCleanup(program.kill)
        return program

    def test_one_that_ends_by_itself_has_failed(self):
        program = self.started("import sys; sys.exit('out of luck')")
        program.process.wait()
        self.assertEqual(["this program ended with code 1: out of luck\n"], failures([program]))
        self.assertFalse(program.kill())
        self.assertNotEqual([], failures([program]))

    def test_those_that_are_killed_have_not(self):
        programs = [self.started("import time; time.sleep(60)") for _ in range(2)]
        self.assertTrue(kill_together(programs))
        self.assertEqual([], failures(programs))
        self.assertFalse(kill_together(programs))


if __name__ == "__main__":
    unittest.main()
