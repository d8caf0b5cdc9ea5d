"""Attacks on both ports of a cluster with certificates, a cluster secret and users."""
import socket

CLOSED = "the connection was closed"


def connect(port, source="127.0.0.1"):
    """Each address of loopback stands for another machine."""
    return socket.create_connection(("127.0.0.1", port), 30, (source, 0))


def until_closed(connection, data=b""):
    """Sends something, and returns all that comes back; an error unless the other end then closes."""
    answer = b""
    with connection:
        try:
            connection.sendall(data)
            while part := connection.recv(65536):
                answer += part
        except TimeoutError:
            raise
        except OSError as e:
            answer += str(e).encode()
    return f"{answer.decode(errors='replace')} {CLOSED}"
