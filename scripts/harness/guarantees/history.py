"""What was recorded, as values: transactions of the writers, snapshots of the readers. Pure."""
from dataclasses import dataclass, field


@dataclass(frozen=True)
class Anomaly:
    """Something that a guarantee forbids, with enough to look for its cause."""
    kind: str
    text: str

    def __str__(self):
        return f"{self.kind}: {self.text}"


@dataclass(frozen=True)
class Op:
    """One write of a row that several nodes write.

    uid: names the written image, or the deletion; saw: the images that it replaced or displaced,
    read in the same transaction; unique: the values of the UNIQUE columns of the image.
    """
    table: str
    key: int
    uid: str
    saw: tuple = ()
    image: bool = True
    unique: tuple = ()


@dataclass(frozen=True)
class View:
    """What a file has shown: by origin its newest transaction, and the uids of the rows in `name`."""
    node: int
    position: int
    newest: dict[int, int]
    shown: frozenset[str]

    def sees(self, tx: "Tx") -> bool:
        """Whether the file has a transaction."""
        return self.newest.get(tx.origin, 0) >= tx.n


@dataclass
class Tx:
    """A committed transaction: the n-th of its origin.

    seen: for each other origin the newest transaction that was visible in the same transaction;
    effects: what it does to the rows that only its origin writes; acked: when the writer knew that
    it is committed, None when the writer was killed before; view: its file at its beginning,
    with the transaction itself.
    """
    origin: int
    n: int
    uid: str
    seen: dict = field(default_factory=dict)
    effects: list = field(default_factory=list)
    ops: list = field(default_factory=list)
    kinds: list = field(default_factory=list)
    acked: float = None
    view: View = View(0, 0, {}, frozenset())

    @property
    def name(self):
        return f"({self.origin},{self.n})"

    @staticmethod
    def of(line):
        """From its line in a journal."""
        seen = {int(o): n for o, n in line["seen"].items()}
        view = View(line["o"], line.get("pos", 0), seen | {line["o"]: line["n"]}, frozenset(line.get("shown", ())))
        return Tx(line["o"], line["n"], line["uid"], seen,
                  line["effects"], [Op(t, k, uid, tuple(saw), image, tuple(unique))
                                    for t, k, uid, saw, image, unique in line["ops"]], line["kinds"], view=view)


@dataclass
class Snapshot:
    """What one read transaction on one node saw.

    parts: origin -> the rows that only this origin writes (see rows.read_parts); values: (table,
    key, uid) of each row that all write; begin: taken before the transaction began.
    """
    node: int
    begin: float
    position: int
    parts: dict
    values: list = field(default_factory=list)

    def newest(self, origin):
        return self.parts[origin]["v"]

    @property
    def view(self) -> View:
        """The same for the rule about deferred rows."""
        return View(self.node, self.position, {origin: self.newest(origin) for origin in self.parts},
                    frozenset(uid for table, _, uid in self.values if table == "name"))

    @property
    def name(self):
        vector = ", ".join(f"{o}:{p['v']}" for o, p in sorted(self.parts.items()))
        return f"[node {self.node} at {self.begin:.3f} s, position {self.position}, sees {vector}]"

    @staticmethod
    def of(line):
        return Snapshot(line["node"], line["begin"], line["pos"],
                        {int(o): p for o, p in line["parts"].items()},
                        [tuple(v) for v in line["values"]])


@dataclass(frozen=True)
class Passed:
    """A barrier that was passed on a node."""
    node: int
    called: float
    returned: float


class History:
    """The committed transactions by origin and number, without holes. Confined to the judge."""

    def __init__(self, by_origin):
        self.by_origin = by_origin
        self.ops = {}
        self.op_tx = {}
        self.replaced_by = {}
        self.versions = {}
        for txs in by_origin.values():
            for tx in txs:
                for op in tx.ops:
                    self.ops[op.uid] = op
                    self.op_tx[op.uid] = tx
                    self.versions.setdefault((op.table, op.key), []).append(op)
                    for uid in op.saw:
                        self.replaced_by.setdefault(uid, []).append(op.uid)

    @property
    def origins(self):
        return sorted(self.by_origin)

    @property
    def transactions(self):
        """Those of all origins."""
        return [tx for origin in self.origins for tx in self.by_origin[origin]]

    def get(self, origin, n):
        txs = self.by_origin.get(origin, [])
        return txs[n - 1] if 1 <= n <= len(txs) else None


def committed(origins, lines, spines):
    """The history that the writers' journals and the files' final `tx` rows tell, and what is wrong.

    lines: journal lines in the order in which each writer wrote them; spines: node -> {(origin, n):
    uid}. A transaction counts as committed when it was acknowledged, or is in a file (its writer was
    killed between the commit and the acknowledgement).
    """
    intents = {line["uid"]: line for line in lines if line["t"] == "tx"}
    chosen, anomalies = _acknowledged(origins, intents, lines)
    for node, spine in sorted(spines.items()):
        for (origin, n), uid in sorted(spine.items()):
            tx = chosen[origin].get(n)
            if tx is None and uid in intents:
                chosen[origin][n] = Tx.of(intents[uid])
            elif tx is None:
                anomalies.append(Anomaly("invented", f"node {node} has ({origin},{n}) {uid}, which"
                                                     " nobody wrote"))
            elif tx.uid != uid:
                anomalies.append(Anomaly("lost", f"node {node} has {uid} as ({origin},{n}), but"
                                                 f" {tx.uid} was committed"))
    by_origin = {}
    for origin, txs in chosen.items():
        by_origin[origin], missing = _without_holes(txs)
        if missing:
            anomalies.append(Anomaly("hole", f"node {origin} has no transactions {missing[:10]}"))
        for node, spine in sorted(spines.items()):
            lost = [tx.name for tx in by_origin[origin] if (origin, tx.n) not in spine]
            if lost:
                anomalies.append(Anomaly("lost", f"node {node} lacks {len(lost)} committed"
                                                 f" transactions at the end: {lost[:10]}"))
    return History(by_origin), anomalies


def _acknowledged(origins, intents, lines):
    """Origin -> {n: transaction} of those whose writers knew that they are committed, and what is wrong."""
    anomalies = []
    chosen = {origin: {} for origin in origins}
    for ack in (line for line in lines if line["t"] == "ack"):
        tx = Tx.of(intents[ack["uid"]])
        tx.acked = ack["at"]
        other = chosen[tx.origin].get(tx.n)
        if other is not None:
            anomalies.append(Anomaly("vanished", f"node {tx.origin} acknowledged two transactions with"
                                                 f" number {tx.n}: {other.uid}, {tx.uid}: its own"
                                                 " newest writes had vanished in between"))
        chosen[tx.origin][tx.n] = tx
    return chosen, anomalies


def _without_holes(txs):
    """The transactions up to the first number that is missing, and the missing numbers."""
    missing = [n for n in range(1, max(txs, default=0) + 1) if n not in txs]
    return [txs[n] for n in sorted(txs) if not missing or n < missing[0]], missing
