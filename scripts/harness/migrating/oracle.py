"""Compares a node's file with what the same application made of a plain SQLite file.

Three differences are not Marmot's fault, and nothing else is tolerated:

* Values that differ between two runs on plain files, such as timestamps and random UUIDs. Only their storage class
  is compared. A value that both runs have in the same column is compared in full.
* Gaps in the keys of tables that have key blocks on the node. One writer's keys ascend, so the n-th key of the node
  stands for the n-th key of the plain file, in the table itself and in every column that refers to it by a declared
  foreign key. A link table's own AUTOINCREMENT key is not compared: Django inserts its rows in the order of a set of
  the linked keys, which the gaps change.
* The order of a table's constraints, which SQLAlchemy takes from a set.
"""
import re
from dataclasses import dataclass, replace

from .contents import Column, Contents, Table, differences

PLAIN = "the plain file"
CONSTRAINT_LINE = re.compile(r"\t(CONSTRAINT|PRIMARY KEY|FOREIGN KEY|UNIQUE|CHECK)\b")


@dataclass(frozen=True)
class Placeholder:
    """Replaces a value that cannot be compared; it equals no value that SQLite stores."""
    text: str

    def __repr__(self) -> str:
        return f"<{self.text}>"


class Oracle:
    """The expected result, from one or two runs on plain files."""

    def __init__(self, plain: Contents, again: Contents | None = None) -> None:
        """again: the result of a second run, at least a second later; without it no value is masked."""
        self.plain = plain
        self.link_keys = _link_keys(plain)
        self.stable = _stable_values(plain, again) if again else {}
        if again and (lines := self.differences(again, "a second plain file")):
            raise RuntimeError(f"two runs without Marmot differ in more than values, so neither is an oracle: {lines}")

    def differences(self, found: Contents, name: str) -> list[str]:
        """How the file called `name` differs from the plain file."""
        return differences(self._masked(_without_gaps(found, self.plain)), self._masked(self.plain), name, PLAIN)

    def _masked(self, contents: Contents) -> Contents:
        tables = {}
        for name, table in contents.tables.items():
            stable = [set() if (name, column) in self.link_keys else self.stable.get((name, column))
                      for column in table.columns]
            tables[name] = replace(table, rows=[
                tuple(value if known is None or value is None or repr(value) in known
                      else Placeholder(f"any {type(value).__name__}") for value, known in zip(row, stable))
                for row in table.rows])
        return Contents({name: _constraints_sorted(sql) for name, sql in contents.schema.items()}, tables)


def _values(table: Table, column: str) -> list[object]:
    place = table.columns.index(column)
    return [row[place] for row in table.rows]


def _stable_values(first: Contents, second: Contents) -> dict[Column, set[str]]:
    """For each column that differs between two runs, the values that both have."""
    stable = {}
    for name in first.tables.keys() & second.tables.keys():
        for column in set(first.tables[name].columns) & set(second.tables[name].columns):
            one, other = (set(map(repr, _values(run.tables[name], column))) for run in (first, second))
            if one != other:
                stable[name, column] = one & other
    return stable


def _link_keys(plain: Contents) -> set[Column]:
    """The generated keys that nothing refers to, of tables whose other columns all refer to generated keys."""
    generated = {(name, table.generated_key) for name, table in plain.tables.items() if table.generated_key}
    referenced = {parent for table in plain.tables.values() for parent in table.references.values()}
    return {(name, key) for name, key in generated - referenced if len(plain.tables[name].columns) > 2
            and all(_origin(plain, (name, column)) in generated for column in plain.tables[name].columns)}


def _without_gaps(found: Contents, plain: Contents) -> Contents:
    """Gives rows the keys that they have on the plain file. A table with another number of rows keeps its keys."""
    keys: dict[Column, dict[object, object]] = {}
    for name, table in found.tables.items():
        key, other = table.generated_key, plain.tables.get(name)
        if key and other and key in other.columns and len(table.rows) == len(other.rows):
            ours, theirs = (sorted(int(str(value)) for value in _values(side, key)) for side in (table, other))
            if all(mine >= expected for mine, expected in zip(ours, theirs)):  # a gap never makes a key smaller
                keys[name, key] = dict(zip(ours, theirs))
    tables = {}
    for name, table in found.tables.items():
        mappings = [keys.get(_origin(found, (name, column))) for column in table.columns]
        tables[name] = replace(table, rows=[tuple(map(_translated, row, mappings)) for row in table.rows])
    return Contents(found.schema, tables)


def _translated(value: object, mapping: dict[object, object] | None) -> object:
    if mapping is None or not isinstance(value, int):
        return value
    if value not in mapping and value in mapping.values():
        return Placeholder(f"{value}, which refers to no row")
    return mapping.get(value, value)


def _origin(contents: Contents, column: Column) -> Column:
    """Follows foreign keys to the column in which a value is generated."""
    seen = set()
    while column not in seen and column[0] in contents.tables:
        seen.add(column)
        column = contents.tables[column[0]].references.get(column[1], column)
    return column


def _constraints_sorted(sql: object) -> object:
    if not isinstance(sql, str):
        return sql
    lines = sql.split("\n")
    constraints = sorted(line.rstrip(", ") for line in lines if CONSTRAINT_LINE.match(line))
    return "\n".join([line for line in lines if not CONSTRAINT_LINE.match(line)] + constraints)
