"""What nodes say to each other, written anew: an attacker does not use Marmot's classes."""
import hmac
import os

from . import CLOSED

GREETING = b"marmot 1\r\n\r\n"
FORMAT = 6


def varint(number):
    """As protobuf writes a number."""
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def framed(data):
    """Behind its length."""
    return varint(len(data)) + data


def message(fields):
    """Protobuf of numbers, texts, bytes and messages, by the numbers of their fields."""
    data = b""
    for number, value in fields.items():
        if isinstance(value, int):
            data += varint(number << 3) + varint(value)
        else:
            value = message(value) if isinstance(value, dict) else value
            data += varint(number << 3 | 2) + framed(value.encode() if isinstance(value, str) else value)
    return data


def bomb(size):
    """A frame of zstd (RFC 8878) that stands for so many zeros; a block of four bytes makes 128 KiB."""
    blocks = size >> 17
    return b"\x28\xb5\x2f\xfd\xc0\x38" + size.to_bytes(8, "little") + b"".join(
        (1 << 20 | 2 | (i == blocks - 1)).to_bytes(3, "little") + b"\0" for i in range(blocks))


def _reply(connection):
    size, shift = 0, 0
    while (byte := _read(connection, 1)[0]) & 128:
        size, shift = size | (byte & 127) << shift, shift + 7
    return _read(connection, size | byte << shift)


def _read(connection, size):
    data = b""
    while len(data) < size:
        part = connection.recv(size - len(data))
        if not part:
            raise ConnectionResetError()
        data += part
    return data


def call(connection, hello, secret, method, body):
    """Greets, proves the secret, and makes one call whatever it was told before; all answers as text."""
    hello, told = message({**hello, 4: os.urandom(32), 5: FORMAT}), b""
    with connection:
        try:
            connection.sendall(GREETING + framed(hello))
            _read(connection, len(GREETING))
            told = _reply(connection)
            proof = hmac.digest(secret.encode(), b"marmot CALLER 32 " + told[2:34] + hello, "sha256")
            connection.sendall(framed(message({3: proof})) + framed(message({1: 1, 2: method, 3: body})))
            told += _reply(connection)
            return "answered: " + _reply(connection).decode("latin-1")
        except OSError as e:
            return f"{told.decode('latin-1')}; {CLOSED}: {e}"
