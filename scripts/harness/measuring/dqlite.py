"""As much of dqlite's wire protocol as the loads need (dqlite.io/docs/protocol)."""
import io
import socket
import struct
import time
from typing import Any, Iterable, Iterator, Sequence

PREFIX = "dqlite:"
WORD = 8
LEADER, OPEN, EXECUTE, QUERY, CLUSTER = 0, 3, 8, 9, 16
FAILURE, BUSY = 0, 5
INTEGER, FLOAT, TEXT = 1, 2, 3
MORE_ROWS, LAST_ROWS = b"\xee" * WORD, b"\xff" * WORD


def _text(text: str) -> bytes:
    ended = text.encode() + b"\0"
    return ended + bytes(-len(ended) % WORD)


def _read_text(reply: io.BytesIO) -> str:
    words = reply.read(WORD)
    while b"\0" not in words[-WORD:]:
        words += reply.read(WORD)
    return words.partition(b"\0")[0].decode()


def _read_number(reply: io.BytesIO) -> int:
    return int.from_bytes(reply.read(WORD), "little", signed=True)


def _read_value(reply: io.BytesIO, kind: int) -> Any:
    if kind == TEXT:
        return _read_text(reply)
    return struct.unpack({INTEGER: "<q", FLOAT: "<d"}[kind], reply.read(WORD))[0]


class Rows(list[tuple[Any, ...]]):
    """A cursor that has read all its rows."""

    def fetchall(self) -> list[tuple[Any, ...]]:
        """As in sqlite3."""
        return self


class DqliteSession:
    """The part of sqlite3.Connection that the loads use, on the leader. Results have at most 16 columns."""

    def __init__(self, address: str) -> None:
        self._connect(int(address.removeprefix(PREFIX)))
        reply = self._ask(LEADER, bytes(WORD))
        _read_number(reply)
        self.close()
        self._connect(int(_read_text(reply).rpartition(":")[2]))
        self._database = self._ask(OPEN, _text("app") + bytes(WORD) + _text("volatile")).read(4) + bytes(4)

    def _connect(self, port: int) -> None:
        self._socket = socket.create_connection(("127.0.0.1", port), 60)
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._socket.sendall(struct.pack("<Q", 1))
        self._input = self._socket.makefile("rb")

    def _ask(self, kind: int, body: bytes) -> io.BytesIO:
        """dqlite has no busy timeout, so its clients try again."""
        deadline = time.monotonic() + 60
        while True:
            self._socket.sendall(struct.pack("<IB3x", len(body) // WORD, kind) + body)
            try:
                return self._reply()
            except BlockingIOError:
                if time.monotonic() > deadline:
                    raise
                time.sleep(0.0005)

    def _reply(self) -> io.BytesIO:
        words, kind = struct.unpack("<IB3x", self._input.read(WORD))
        reply = io.BytesIO(self._input.read(words * WORD))
        if kind == FAILURE:
            code = _read_number(reply)
            failure = BlockingIOError if code == BUSY else RuntimeError
            raise failure(f"dqlite fails with code {code}: {_read_text(reply)}")
        return reply

    def _rows(self, reply: io.BytesIO) -> Iterator[tuple[Any, ...]]:
        while True:
            names = [_read_text(reply) for _ in range(_read_number(reply))]
            while (header := reply.read(WORD)) not in (MORE_ROWS, LAST_ROWS):
                kinds = int.from_bytes(header, "little")
                yield tuple(_read_value(reply, kinds >> 4 * column & 15) for column in range(len(names)))
            if header == LAST_ROWS:
                return
            reply = self._reply()

    def execute(self, sql: str, parameters: Sequence[Any] = ()) -> Rows:
        """The parameters are numbers and plain words, and become literals."""
        body = self._database + _text(sql.replace("?", "{!r}").format(*parameters))
        if sql.startswith("SELECT"):
            return Rows(self._rows(self._ask(QUERY, body)))
        self._ask(EXECUTE, body)
        return Rows()

    def copy(self, target: str, rows: Iterable[Sequence[Any]]) -> None:
        """Inserts rows in one statement, and so in one round trip."""
        self.execute(f"INSERT INTO {target} VALUES {','.join(map(repr, rows))}")

    def voters(self) -> int:
        """How many nodes vote."""
        reply = self._ask(CLUSTER, struct.pack("<Q", 1))
        nodes = [(_read_number(reply), _read_text(reply), _read_number(reply)) for _ in range(_read_number(reply))]
        return sum(role == 0 for _, _, role in nodes)

    def close(self) -> None:
        """Ends the connection."""
        self._input.close()
        self._socket.close()
