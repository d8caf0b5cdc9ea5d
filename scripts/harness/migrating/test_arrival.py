"""Only a migration that arrives whole lets a tool run again."""
import contextlib
import os
import tempfile
import threading
import unittest

from . import arrival, contents

ALTER = "ALTER TABLE note ADD COLUMN colour;"


def _is_atomic(sql):
    with tempfile.TemporaryDirectory() as folder:
        path, done = os.path.join(folder, "test.db"), threading.Event()
        contents.create(path, "CREATE TABLE note(title); CREATE TABLE applied(name)")
        with contextlib.closing(contents.connect(path)) as db:
            before = arrival.read(db)
            db.executescript(sql)
        done.set()
        return arrival.is_atomic(path, before, done)


class Arrival(unittest.TestCase):
    """What a reader can find in the file."""

    def test_whole(self):
        """Tools record their migrations in a table or in the header."""
        self.assertTrue(_is_atomic(ALTER + "INSERT INTO applied VALUES('second')"))
        self.assertTrue(_is_atomic(ALTER + "PRAGMA user_version = 2"))

    def test_half(self):
        """The application's rows are no record."""
        self.assertFalse(_is_atomic(ALTER + "INSERT INTO note(title) VALUES('new')"))
        self.assertFalse(_is_atomic("INSERT INTO applied VALUES('second')"))
