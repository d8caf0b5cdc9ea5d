"""The comparisons of scripts/check applications tolerate gaps in keys and other values in rows, and nothing else."""
import unittest

from ..migrating.contents import Contents, Table
from .answers import Key, differences
from .scenario import ShapeOracle


def pages(*ids, read=None):
    """The answers of a run that created these pages, and then read them or others."""
    return {"created": [Key("page", n) for n in ids], "read": [(Key("page", n), "title") for n in read or ids]}


def file(*rows, sql="CREATE TABLE t(a)"):
    """A file with one table."""
    return Contents({"table t": sql}, {"t": Table(["a"], [(row,) for row in rows])})


class AnswersTest(unittest.TestCase):
    """What the application says."""

    def test_keys_may_have_gaps(self):
        self.assertEqual(differences(pages(1, 9, 40), pages(1, 2, 3)), [])

    def test_keys_keep_their_order_and_their_rows(self):
        for found in (pages(9, 1, 40), pages(1, 9, 40, read=(1, 40, 9)), pages(1, 9, 40, read=(1, 9, 41)),
                      pages(1, 9, 40, read=(1, 9)), pages(0, 1, 2)):
            with self.subTest(found):
                self.assertTrue(differences(found, pages(1, 2, 3)))

    def test_other_values_are_compared_exactly(self):
        for found in ({"count": 4}, {"count": 3.0}, {"count": "3"}, {}, {"count": 3, "more": 1}):
            with self.subTest(found):
                self.assertEqual(len(differences(found, {"count": 3})), 1)


class ShapeTest(unittest.TestCase):
    """What the files hold."""

    def test_values_may_differ(self):
        self.assertEqual(ShapeOracle(file("a", "b")).differences(file("c", "d"), "node 1"), [])

    def test_row_counts_and_schema_may_not(self):
        for found in (file("a"), file("a", "b", "c"), file("a", "b", sql="CREATE TABLE t(a TEXT)")):
            with self.subTest(found):
                self.assertEqual(len(ShapeOracle(file("a", "b")).differences(found, "node 1")), 1)
