"""The judge accepts a sound file and finds each kind of damage."""
import contextlib
import sqlite3
import unittest

from . import judge
from .judge import Write

ISSUES = """CREATE TABLE issue("index"); INSERT INTO issue VALUES(1), (2), (3);
            CREATE TABLE issue_index AS SELECT 3 max_index; CREATE TABLE repository AS SELECT 3 num_issues;"""
PAGES = """CREATE TABLE wagtailcore_page(path, depth, numchild);
           INSERT INTO wagtailcore_page VALUES('0001', 1, 2), ('00010001', 2, 0), ('00010002', 2, 0);"""
ORDERS = """CREATE TABLE orders(name); INSERT INTO orders VALUES('a'), ('b'), ('c');
            CREATE TABLE shipments(name); INSERT INTO shipments VALUES('a'), ('b');"""


class JudgeTest(unittest.TestCase):
    """Each damage is one statement on a sound file."""

    def check(self, invariant, sound, damages):
        """damages: the statement, and a part of the problem that it must cause."""
        for statement, expected in {"": None, **damages}.items():
            with self.subTest(statement), contextlib.closing(sqlite3.connect(":memory:")) as db:
                db.executescript(sound + statement)
                if expected:
                    self.assertIn(expected, "\n".join(invariant(db)))
                else:
                    self.assertEqual([], invariant(db))

    def test_unacknowledged_write_may_be_stored(self):
        self.assertEqual([], judge.losses([Write("a", "1", "ann", "secret")],
                                          [Write("a", "1", "ann"), Write("b", "2", "bob")]))

    def test_lost_renumbered_misowned_and_replayed_writes_are_found(self):
        mine = Write("a", "1", "ann")
        for stored, expected in (([Write("b", "1", "ann")], "is lost"), ([Write("a", "2", "ann")], "is 2 of ann"),
                                 ([Write("a", "1", "bob")], "is 1 of bob"),
                                 ([mine, Write("a", "2", "ann")], "stored 2 times")):
            with self.subTest(expected):
                self.assertIn(expected, judge.losses([mine], stored)[0])

    def test_issue_numbers(self):
        self.check(judge.issue_numbers, ISSUES, {
            'UPDATE issue SET "index" = 4 WHERE rowid = 3': "has the number 4",
            'UPDATE issue SET "index" = 2 WHERE rowid = 3': "has the number 2",
            "DELETE FROM issue WHERE rowid = 3": "max_index",
            "UPDATE repository SET num_issues = 2": "num_issues"})

    def test_page_tree(self):
        self.check(judge.page_tree, PAGES, {
            "UPDATE wagtailcore_page SET path = '00010001' WHERE rowid = 3": "same path",
            "DELETE FROM wagtailcore_page WHERE rowid = 1": "parent 0001 is missing",
            "DELETE FROM wagtailcore_page WHERE rowid = 3": "records 2",
            "UPDATE wagtailcore_page SET depth = 3 WHERE rowid = 3": "depth 3"})

    def test_shipments(self):
        self.check(lambda db: judge.shipments(db, 1), ORDERS, {
            "INSERT INTO shipments VALUES('a')": "ran 2 times",
            "DELETE FROM shipments WHERE name = 'b'": "2 orders never ran"})
