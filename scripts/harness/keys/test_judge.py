"""The judge tolerates only a renumbering that is logged and leaves each row with its owner."""
import unittest
from collections import Counter

from . import judge
from .judge import Write

ORDER, LINE = Write("order", "1", "ann"), Write("line", "1", "order")
MOVED = Write("order", "1000000000", "ann")
LOGGED = Counter(RENUMBERED=1)


class JudgeTest(unittest.TestCase):
    """An order with one line was acknowledged."""

    def test_unchanged_rows_pass(self):
        for rule in (judge.kept, judge.kept_or_renumbered):
            self.assertEqual([], rule([ORDER, LINE], [LINE, ORDER], Counter()))

    def test_renumbering_passes_only_where_allowed_and_logged(self):
        self.assertEqual([], judge.kept_or_renumbered([ORDER, LINE], [MOVED, LINE], LOGGED))
        self.assertTrue(judge.kept_or_renumbered([ORDER, LINE], [MOVED, LINE], Counter()))
        self.assertTrue(judge.kept([ORDER, LINE], [MOVED, LINE], Counter()))
        self.assertTrue(judge.kept([ORDER, LINE], [ORDER, LINE], LOGGED))

    def test_renumbering_excuses_no_lost_copied_or_misplaced_row(self):
        for stored in ([MOVED], [ORDER, MOVED, LINE], [MOVED, Write("line", "1", "another order")]):
            with self.subTest(stored):
                self.assertTrue(judge.kept_or_renumbered([ORDER, LINE], stored, LOGGED))
