"""Compares acknowledged rows with stored ones. Runs nothing."""
from collections import Counter
from dataclasses import replace

from ..failover.judge import Write, losses

RENUMBERED = "RENUMBERED"


def moved(acknowledged: list[Write], stored: list[Write]) -> int:
    """How many rows are stored under another key than their writers were told."""
    keys = {write.name: write.key for write in stored}
    return sum(keys.get(write.name, write.key) != write.key for write in acknowledged)


def kept(acknowledged: list[Write], stored: list[Write], reasons: Counter[str]) -> list[str]:
    """Each row is stored once, with its key and its owner. reasons: those of the conflict log."""
    return losses(acknowledged, stored) + [f"the conflict log has {reasons[reason]} entries {reason}"
                                           for reason in (RENUMBERED, "INSERTED_TWICE") if reasons[reason]]


def kept_or_renumbered(acknowledged: list[Write], stored: list[Write], reasons: Counter[str]) -> list[str]:
    """The same, but a row may have another key if the conflict log says so."""
    keys = {write.name: write.key for write in acknowledged}
    problems = losses(acknowledged, [replace(write, key=keys.get(write.name, write.key)) for write in stored])
    if (count := moved(acknowledged, stored)) > reasons[RENUMBERED]:
        problems.append(f"{count} rows have another key, but the conflict log reports {reasons[RENUMBERED]}")
    return problems
