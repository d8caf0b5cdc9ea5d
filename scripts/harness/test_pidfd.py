"""A descriptor stands for one process."""
import os
import select
import signal
import subprocess
import sys
import unittest

from . import pidfd


@unittest.skipUnless(sys.platform == "linux", "only Linux has them")
class Descriptors(unittest.TestCase):
    """On a child of the test."""

    def test_kill_ends_the_process_and_fails_afterwards(self):
        with subprocess.Popen(["sleep", "60"]) as child:
            descriptor = pidfd.of(child.pid)
            self.addCleanup(os.close, descriptor)
            self.assertEqual([], select.select([descriptor], [], [], 0)[0])
            pidfd.kill(descriptor)
            self.assertEqual([descriptor], select.select([descriptor], [], [], 60)[0])
        self.assertEqual(-signal.SIGKILL, child.returncode)
        self.assertRaises(ProcessLookupError, pidfd.kill, descriptor)
