"""Compares what an application answered on a cluster with what it answered on a plain file.

One difference is tolerated: keys that SQLite chooses have gaps on a cluster (docs/concepts/keys.md). The n-th smallest
key of a table stands for the n-th smallest on the plain file, in all answers of the run.
"""
from dataclasses import dataclass
from typing import Callable, Iterator

Answers = dict[str, object]  # by question: lists, tuples and dictionaries of strings, numbers and keys


@dataclass(frozen=True, order=True)
class Key:
    """A key that SQLite chose."""
    table: str
    value: int

    def __repr__(self) -> str:
        return f"{self.table}#{self.value}"


def keys(answer: object) -> set[Key]:
    """All keys in an answer."""
    return set(_keys(answer))


def differences(found: Answers, plain: Answers) -> list[str]:
    """One line for each question that has another answer than on the plain file."""
    ours, theirs = keys(found), keys(plain)
    same: dict[Key, Key] = {}
    for table in {key.table for key in ours}:
        mine, expected = (sorted(key for key in side if key.table == table) for side in (ours, theirs))
        if len(mine) == len(expected) and all(a >= b for a, b in zip(mine, expected)):  # a gap never lowers a key
            same.update(zip(mine, expected))
    return [f"{question}: {found.get(question)!r} on the cluster, but {plain.get(question)!r} on the plain file"
            for question in plain | found
            if repr(_translated(found.get(question), lambda key: same.get(key, key))) != repr(plain.get(question))]


def _keys(answer: object) -> Iterator[Key]:
    if isinstance(answer, Key):
        yield answer
    elif isinstance(answer, (list, tuple, dict)):
        for part in answer.values() if isinstance(answer, dict) else answer:
            yield from _keys(part)


def _translated(answer: object, translate: Callable[[Key], Key]) -> object:
    if isinstance(answer, Key):
        return translate(answer)
    if isinstance(answer, dict):
        return {name: _translated(part, translate) for name, part in answer.items()}
    if isinstance(answer, (list, tuple)):
        return type(answer)(_translated(part, translate) for part in answer)
    return answer
