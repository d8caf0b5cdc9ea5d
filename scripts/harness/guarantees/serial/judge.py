"""Judges a run with one primary. Pure functions.

Each commit names the state that it read, so the commits form a tree. The final ledger must be one path of that tree,
and hold every acknowledged commit. All other commits were rolled back.
"""
from collections import Counter
from contextlib import closing
from dataclasses import dataclass, field
from typing import Iterator, NamedTuple

from ..history import Anomaly
from . import workload
from .workload import Contents, State


class Commit(NamedTuple):
    """A transaction that SQLite committed on a node; digest: of the state that it left."""

    uid: str
    node: int
    before: State
    digest: int
    begin: float


class Logged(NamedTuple):
    """An entry of a conflict log; uid: of the transaction that wrote the losing row, empty for a deletion."""

    table: str
    uid: str
    reason: str


class Handover(NamedTuple):
    """A move of the primary role that was reported as done, with its times."""

    begin: float
    end: float


@dataclass
class Evidence:
    """What was recorded. acks: when each was acknowledged; reads: by node, in order; files: by node, at the end."""

    commits: list[Commit] = field(default_factory=list)
    acks: dict[str, float] = field(default_factory=dict)
    reads: dict[int, list[State]] = field(default_factory=dict)
    files: dict[int, Contents] = field(default_factory=dict)
    logged: list[Logged] = field(default_factory=list)
    handovers: list[Handover] = field(default_factory=list)

    def order(self) -> dict[str, int]:
        """The transactions that the first file has at the end, with their keys, in order."""
        return {uid: key for key, uid in self.files[min(self.files)]["ledger"]}

    def rolled_back(self) -> list[Commit]:
        """The commits that it does not have."""
        order = self.order()
        return [commit for commit in self.commits if commit.uid not in order]


def all_of(evidence: Evidence) -> list[Anomaly]:
    """Everything that is wrong."""
    return [anomaly for check in (_lost, _serial, _real_time, _replay, _reads, _rollbacks)
            for anomaly in check(evidence)]


def _first_state() -> State:
    with closing(workload.plain_database()) as db:
        return workload.read_state(db)


def _lost(evidence: Evidence) -> Iterator[Anomaly]:
    """Acknowledged commits stay, each request runs once, and a handover loses no commit at all."""
    order = evidence.order()
    for uid in evidence.acks.keys() - order.keys():
        yield Anomaly("lost", f"{uid} was acknowledged at {evidence.acks[uid]:.3f} s and is not in the ledger")
    for uid, count in Counter(commit.uid for commit in evidence.commits).items():
        if count > 1:
            yield Anomaly("replayed", f"{uid} was committed {count} times")
    for commit in evidence.rolled_back():
        if any(move.begin < commit.begin < move.end for move in evidence.handovers):
            yield Anomaly("lost in a handover", str(commit))


def _serial(evidence: Evidence) -> Iterator[Anomaly]:
    """Each transaction of the ledger has read exactly what the one before it left."""
    commits = {commit.uid: commit for commit in evidence.commits}
    state, last = _first_state(), 0
    for uid, key in evidence.order().items():
        if key != last + 1:
            yield Anomaly("gap", f"{uid} has the key {key}, after {last}")
        last = key
        if uid not in commits:
            yield Anomaly("invented", f"no application committed {uid}")
            continue
        if commits[uid].before != state:
            yield Anomaly("not serializable", f"{commits[uid]} follows {state}")
        state = State(uid, commits[uid].digest)


def _real_time(evidence: Evidence) -> Iterator[Anomaly]:
    """A transaction that began after another was acknowledged is ordered after it."""
    begins = {commit.uid: commit.begin for commit in evidence.commits}
    latest = (0.0, "")
    for uid in evidence.order():
        if uid in evidence.acks and evidence.acks[uid] < latest[0]:
            yield Anomaly("reordered", f"{latest[1]} began after {uid} was acknowledged, and is ordered before it")
        latest = max(latest, (begins.get(uid, 0.0), uid))


def _replay(evidence: Evidence) -> Iterator[Anomaly]:
    """Every file equals a plain database that ran the ledger's transactions, so each is whole or absent."""
    with closing(workload.plain_database()) as db:
        for uid, key in evidence.order().items():
            workload.write(db, uid, key)
        replayed = workload.contents(db)
    for table, expected in replayed.items():
        for node, file in evidence.files.items():
            if file[table] != expected:
                odd = [row[:3] for row in set(file[table]) ^ set(expected)]
                yield Anomaly("unequal", f"{table} on node {node} differs from the replay in {str(odd[:4])[:300]}")


def _reads(evidence: Evidence) -> Iterator[Anomaly]:
    """A file shows only states that one commit left, never another node's doomed ones, and does not go back."""
    order = evidence.order()
    makers = {State(commit.uid, commit.digest): commit.node for commit in evidence.commits} | {_first_state(): 0}
    seen = [(commit.node, commit.before) for commit in evidence.commits]
    seen += [(node, state) for node, states in evidence.reads.items() for state in states]
    for node, state in seen:
        if state not in makers:
            yield Anomaly("torn", f"node {node} showed {state}, which no commit left")
        elif state.head and state.head not in order and makers[state] != node:
            yield Anomaly("dirty read", f"node {node} showed {state} of node {makers[state]}, which was rolled back")
    for node, states in evidence.reads.items():
        keys = [order[state.head] for state in states if state.head in order]
        yield from (Anomaly("went back", f"node {node} showed the ledger up to {earlier}, then up to {later}")
                    for earlier, later in zip(keys, keys[1:]) if later < earlier)


def _rollbacks(evidence: Evidence) -> Iterator[Anomaly]:
    """The conflict logs have the rolled-back rows, and nothing else."""
    order, dead = evidence.order(), evidence.rolled_back()
    kept = Counter((entry.table, entry.uid) for entry in evidence.logged if entry.reason == "ROLLED_BACK")
    overwritten = {commit.before.head for commit in dead}
    for commit in dead:
        # Only the last commit before a rollback is sure to have all of its rows in the file.
        rows = {"ledger": 1} if commit.uid in overwritten else {"ledger": 1, "account": 2, "ticket": 1}
        if lacking := [table for table, count in rows.items() if kept[table, commit.uid] < count]:
            yield Anomaly("not kept", f"no conflict log has the rows in {lacking} of {commit}")
    for entry in set(evidence.logged):
        if entry.reason != "ROLLED_BACK" or (entry.table == "ledger" and entry.uid in order):
            yield Anomaly("false conflict", str(entry))
