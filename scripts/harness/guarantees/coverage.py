"""How often everything happened that is to be checked: what never happened was not checked. Pure."""
from collections import Counter

OPERATIONS = ("transfer", "rows in two tables", "large transaction", "mass delete", "insert again", "delete",
              "key update", "replace", "contested insert", "contested update", "contested delete", "unique insert",
              "unique insert, replacing", "unique update", "unique update, replacing", "unique delete",
              "unique refused")
REASONS = ("OVERWRITTEN", "DELETED", "DISPLACED", "UNDONE")


def operations(history):
    """What the writers did."""
    kinds = Counter(kind for tx in history.transactions for kind in tx.kinds)
    return {kind: kinds[kind] for kind in OPERATIONS}


def conflicts(logs):
    """Entries of all conflict logs by reason."""
    reasons = Counter(entry.reason for entries in logs.values() for entry in entries)
    return {reason: reasons[reason] for reason in REASONS}


def chains(history):
    """Transactions that had seen new ones of others."""
    count = 0
    for tx in history.transactions:
        last = history.get(tx.origin, tx.n - 1)
        count += last is not None and any(n > last.seen.get(origin, 0) for origin, n in tx.seen.items())
    return count
