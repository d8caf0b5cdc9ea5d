"""The comparison with a plain file tolerates only what it says it does."""
import os
import tempfile
import unittest

from ..marker import MARKER
from . import cases, contents
from .oracle import Oracle

FAMILY = """CREATE TABLE parent(id INTEGER PRIMARY KEY AUTOINCREMENT, name);
CREATE TABLE child(parent REFERENCES parent, name);
INSERT INTO parent VALUES({}, 'a'), ({}, 'b'); INSERT INTO child VALUES({}, 'of b');"""
TOKENS = "CREATE TABLE t(name, token); INSERT INTO t VALUES('fixed', 'same'), ('random', {});"
SEARCH = """CREATE TABLE t(body); INSERT INTO t VALUES('red cat');
CREATE VIRTUAL TABLE f USING fts5(body, content=t);"""


def _file(sql):
    with tempfile.TemporaryDirectory() as folder:
        contents.create(os.path.join(folder, "test.db"), sql)
        return contents.read(os.path.join(folder, "test.db"))


def _differences(found, *plain):
    return Oracle(*map(_file, plain)).differences(_file(found), "node 1")


class Comparison(unittest.TestCase):
    """Files that are equal, and files that only look equal."""

    def test_generated_keys_may_have_gaps(self):
        self.assertEqual([], _differences(FAMILY.format(9, 30, 30), FAMILY.format(1, 2, 2)))

    def test_a_gap_hides_no_wrong_or_dangling_reference(self):
        for wrong in (9, 2):
            self.assertTrue(_differences(FAMILY.format(9, 30, wrong), FAMILY.format(1, 2, 2)))

    def test_links_may_be_inserted_in_any_order_but_must_be_the_same(self):
        links = FAMILY.format(1, 2, 2) + """
            CREATE TABLE link(id INTEGER PRIMARY KEY AUTOINCREMENT, a REFERENCES parent, b REFERENCES parent);
            INSERT INTO link(a, b) VALUES"""
        self.assertEqual([], _differences(links + "(2, 1), (1, 2)", links + "(1, 2), (2, 1)"))
        self.assertTrue(_differences(links + "(2, 2), (1, 2)", links + "(1, 2), (2, 1)"))

    def test_a_table_that_a_node_marked_has_gaps_and_the_same_schema(self):
        marked, plain = FAMILY.replace(" AUTOINCREMENT", MARKER), FAMILY.replace(" AUTOINCREMENT", "")
        self.assertEqual([], _differences(marked.format(9, 30, 30), plain.format(1, 2, 2)))
        self.assertTrue(_differences(marked.format(9, 30, 9), plain.format(1, 2, 2)))

    def test_the_applications_own_autoincrement_is_part_of_the_schema(self):
        for other in (MARKER, ""):
            files = FAMILY.format(1, 2, 2), FAMILY.replace(" AUTOINCREMENT", other).format(1, 2, 2)
            self.assertTrue(_differences(*files))
            self.assertTrue(_differences(*reversed(files)))

    def test_other_keys_have_no_gaps(self):
        family = FAMILY.replace(" AUTOINCREMENT", "")
        self.assertTrue(_differences(family.format(9, 30, 30), family.format(1, 2, 2)))

    def test_only_values_that_differ_between_plain_runs_are_masked(self):
        plain = TOKENS.format("'x'"), TOKENS.format("'y'")
        self.assertEqual([], _differences(TOKENS.format("'z'"), *plain))
        self.assertTrue(_differences(TOKENS.format("NULL"), *plain))
        self.assertTrue(_differences(TOKENS.format("5"), *plain))
        self.assertTrue(_differences(TOKENS.format("'z'").replace("same", "other"), *plain))

    def test_plain_runs_with_different_rows_are_no_oracle(self):
        with self.assertRaises(RuntimeError):
            Oracle(_file(TOKENS.format(1)), _file(TOKENS.format("1), ('more', 2")))

    def test_storage_class_duplicates_and_schema_count(self):
        for more in ("UPDATE t SET token = 1.0 WHERE token = 1", "INSERT INTO t VALUES('random', 1)",
                     "CREATE INDEX i ON t(name)", "PRAGMA user_version = 1"):
            self.assertTrue(_differences(TOKENS.format(1) + more, TOKENS.format(1)), more)

    def test_an_empty_search_index_differs_from_a_filled_one(self):
        self.assertTrue(_differences(SEARCH, SEARCH + "INSERT INTO f(f) VALUES('rebuild')"))


class CaseFiles(unittest.TestCase):
    """A mistake in a file of cases is not a case that passes."""

    def test_malformed_files_are_refused(self):
        for text in ("", "-- step\nSELECT 1;", "-- case: a\n-- seed\nSELECT 1;", "-- case: a\nSELECT 1;\n-- step\n",
                     "-- case: a\n-- step\n-- seed\n", "-- case: a\n-- step\n-- case: a\n-- step\n",
                     "-- case: a\n-- step\n-- step when stopped\nSELECT 1;"):
            with self.assertRaises(ValueError, msg=text):
                cases.parse(text)

    def test_semicolons_in_strings_and_triggers_end_no_statement(self):
        script = ["SELECT ';';", "CREATE TRIGGER g AFTER INSERT ON t BEGIN SELECT 1; END;"]
        self.assertEqual(script, list(cases.statements("\n".join(script)))[:2])
