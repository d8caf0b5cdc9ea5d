"""Judges the end: equal files, and what became of every write. Pure."""
from dataclasses import dataclass

from .deferral import may_hide, share_value
from .history import Anomaly, History, Op

NO_IMAGE = "?"


@dataclass(frozen=True)
class Conflict:
    """An entry of a node's conflict log; uid names the losing image, and is NO_IMAGE for a delete."""
    table: str
    uid: str
    winner: int
    reason: str
    loser: int = 0
    position: int = 0
    key: int = 0


def unequal(contents):
    """contents: node -> {table: rows}, each row a tuple of (storage class, value)."""
    anomalies = []
    first = min(contents)
    for node in sorted(contents):
        for table in sorted(contents[first].keys() | contents[node].keys()):
            here, there = set(contents[node].get(table, ())), set(contents[first].get(table, ()))
            if here != there:
                anomalies.append(Anomaly(
                    "unequal", f"{table}: only on node {node}: {sorted(here - there, key=str)[:3]}; only on"
                               f" node {first}: {sorted(there - here, key=str)[:3]}"))
    return anomalies


def unequal_logs(conflicts):
    """Every node keeps the same conflict log, in whatever order it learnt it."""
    anomalies = []
    everything = set().union(*conflicts.values())
    for node, entries in sorted(conflicts.items()):
        if len(entries) != len(set(entries)):
            anomalies.append(Anomaly("unequal log", f"node {node} tells a conflict twice"))
        if lacking := everything - set(entries):
            anomalies.append(Anomaly("unequal log", f"node {node} lacks {len(lacking)} conflicts:"
                                                    f" {sorted(lacking, key=str)[:3]}"))
    return anomalies


def lost(history, alive, conflicts):
    """Every written image is there at the end, or was replaced by a write that had seen it, or is in
    the conflict log of every node.

    alive: node -> uids of the rows at the end; conflicts: node -> list of Conflict.
    """
    anomalies = []
    logged = {node: {c.uid for c in entries} for node, entries in conflicts.items()}
    for uid, op in history.ops.items():
        if not op.image or uid in history.replaced_by:
            continue
        absent = [node for node in alive if uid not in alive[node]]
        unlogged = [node for node in logged if uid not in logged[node]]
        if absent and unlogged:
            anomalies.append(Anomaly(
                "lost", f"{op} of {history.op_tx[uid].name} is not in the file of nodes {absent}, nor in"
                        f" the conflict log of nodes {unlogged}, and nobody replaced it knowingly"))
    return anomalies


def undone(history, conflicts):
    """The updates that the logs call undone, with their origin's versions before them.

    A version that another node has replaced was valid there, so it counts only if it has lost the same value.
    """
    found = set()
    todo = [(entry.uid, entry) for entries in conflicts.values() for entry in entries
            if entry.reason == "UNDONE" and entry.uid in history.ops]
    while todo:
        uid, entry = todo.pop()
        if (uid, entry) not in found:
            found.add((uid, entry))
            origin = history.op_tx[uid].origin
            todo += [(old, entry) for old in history.ops[uid].saw
                     if old in history.ops and history.ops[old].key == history.ops[uid].key
                     and history.op_tx[old].origin == origin
                     and ({history.op_tx[one].origin for one in history.replaced_by[old]} == {origin}
                          or _lost_same_value(history, history.ops[old], entry))]
    return {uid for uid, _ in found}


def _lost_same_value(history: History, op: Op, entry: Conflict) -> bool:
    """Whether the entry's winner has concurrently claimed a value that both this version and the logged one have.

    The winner can show such a version, once its application has given the value up again.
    """
    logged = history.ops[entry.uid]
    return any(other.table == op.table and other.key != op.key
               and any(a == b == c for a, b, c in zip(op.unique, logged.unique, other.unique))
               and _unseen(history, history.op_tx[op.uid], other) and _unseen(history, tx, op)
               for tx in history.by_origin.get(entry.winner, ()) for other in tx.ops)


def false_conflicts(history, conflicts):
    """No conflict is reported about rows of one writer, nor where one write had seen the other."""
    anomalies = []
    writes = {}
    for uid, op in history.ops.items():
        writes.setdefault((op.table, history.op_tx[uid].origin), []).append(op)
    for node, entries in conflicts.items():
        for entry in set(entries):
            losers = [history.ops[entry.uid]] if entry.uid in history.ops else [
                op for op in history.versions.get((entry.table, entry.key), ())
                if entry.uid == NO_IMAGE and not op.image and history.op_tx[op.uid].origin == entry.loser]
            if not losers:
                anomalies.append(Anomaly("false conflict", f"node {node}: {entry}: only one node writes"
                                                           " this row, or nobody wrote it"))
            elif not any(_compete(history, op, other) and _unseen(history, history.op_tx[op.uid], other)
                         for op in losers for other in writes.get((entry.table, entry.winner), ())
                         ) and not any(_misses_decision(history, op, entry, cause)
                                       for op in losers for cause in entries):
                anomalies.append(Anomaly("false conflict", f"node {node}: {entry}: no write of node"
                                                           f" {entry.winner} competes with {losers[0]} of"
                                                           f" {history.op_tx[losers[0].uid].name} without having"
                                                           " seen it"))
    return anomalies


def _misses_decision(history: History, op: Op, entry: Conflict, cause: Conflict) -> bool:
    """Whether a write has lost to what another conflict did to a row of `name`, which its file did not show yet.

    The row is then gone, or has an earlier version again, and so has taken its former unique values.
    """
    if (entry.table, cause.table) != ("name", "name") or cause == entry:
        return False
    if entry.reason in ("UNDONE", "DISPLACED"):
        competes = cause.reason == "UNDONE" and cause.key != op.key and cause.position <= entry.position and any(
            share_value(op, version) for version in history.versions.get(("name", cause.key), ()))
    else:
        competes = cause.key == op.key  # a pending write is logged before the position that beats it
    return competes and (history.op_tx[op.uid].view.position < cause.position or may_hide(history, op, cause.key))


def _compete(history, op, other):
    """Whether a write can take the place of an image: same key, same unique value, or it displaced an
    older image of that key."""
    return (op.key == other.key or share_value(op, other)
            or any(history.ops[uid].key == op.key for uid in other.saw if uid in history.ops))


def _unseen(history, loser, other):
    tx = history.op_tx[other.uid]
    return tx.origin != loser.origin and (tx.seen.get(loser.origin, 0) < loser.n or any(
        op.table == "name" and may_hide(history, other, op.key) for op in loser.ops))
