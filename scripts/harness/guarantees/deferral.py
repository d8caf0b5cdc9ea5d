"""Which rows of other nodes a file may keep out, judged by what its own application has written. Pure."""
from itertools import takewhile

from .history import History, Op, View


def share_value(one: Op, other: Op) -> bool:
    """Whether the two images cannot be in one table."""
    return any(a == b for a, b in zip(one.unique, other.unique))


def may_keep_out(history: History, view: View, key: int) -> bool:
    """Whether a pending write has a unique value that keeps the ordered row of a key of `name` out of the file."""
    return _is_kept_out(history, view, key, _pending(history, view))


def may_hide(history: History, op: Op, key: int) -> bool:
    """The same for the file in which a write was made. A pending write of that key hides its ordered row, too."""
    view = history.op_tx[op.uid].view
    earlier = list(takewhile(lambda other: other != op, _pending(history, view)))
    return any(other.key == key for other in earlier) or _is_kept_out(history, view, key, earlier)


def _is_kept_out(history: History, view: View, key: int, pending: list[Op]) -> bool:
    """A row that has to wait keeps its former values, and so is in the way of others."""
    obstacles = [op for op in pending if op.image]
    waiting = [history.ops[uid] for uid in view.shown if uid in history.ops]

    def is_blocked(blocked: int) -> bool:
        return any(share_value(version, obstacle) for version in history.versions.get(("name", blocked), ())
                   if view.sees(history.op_tx[version.uid]) and version.uid not in view.shown
                   for obstacle in obstacles if obstacle.key != blocked)

    while kept := [op for op in waiting if is_blocked(op.key)]:
        obstacles += kept
        waiting = [op for op in waiting if op not in kept]
    return is_blocked(key)


def _pending(history: History, view: View) -> list[Op]:
    """The node's writes that no visible transaction of another node had seen, so that they may not be ordered yet."""
    others = [history.get(origin, n) for origin, n in view.newest.items() if origin != view.node]
    ordered = max((tx.seen.get(view.node, 0) for tx in others if tx), default=0)
    own = history.by_origin.get(view.node, [])[ordered:view.newest.get(view.node, 0)]
    return [op for tx in own for op in tx.ops if op.table == "name"]
