"""A file is checked unless it is listed as older than the check."""
import tempfile
import unittest
from pathlib import Path

from .linting import PREDATING, new_files


class Selection(unittest.TestCase):
    """Which files go to which tool."""

    def test_unlisted_files_are_new_and_tests_need_no_types(self):
        contents = {PREDATING: "a/old.py\nold.js\n", "a/old.py": "", "old.js": "", "b/old.py": "", "b/test_b.py": "",
                    "tool": "#!/usr/bin/env python3\n", "shell": "#!/bin/sh\n", "ui/new.js": "", "ui/new.test.mjs": "",
                    "a/target/built.py": ""}
        with tempfile.TemporaryDirectory() as directory:
            for name, text in contents.items():
                Path(directory, name).parent.mkdir(parents=True, exist_ok=True)
                Path(directory, name).write_text(text, encoding="utf-8")
            found = new_files(Path(directory))
        self.assertEqual(["b/old.py", "b/test_b.py", "tool"], found.python)
        self.assertEqual(["b/old.py", "tool"], found.python_sources())
        self.assertEqual(["ui/new.js", "ui/new.test.mjs"], found.javascript)
