"""A worker of an application that uses the system's SQLite, and whose checkpoint can be paused.

Each line of the input is `map`, `pause`, `resume` or a statement. Each gets one line, a statement its first row.
"""
import ctypes
import queue
import sqlite3
import sys
import threading

UNMAP = ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_void_p, ctypes.c_size_t)
SET_SYSTEM_CALL = ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_void_p, ctypes.c_char_p, UNMAP)
# The place of xSetSystemCall among the words of sqlite3_vfs: sqlite.org/c3ref/vfs.html.
SET_SYSTEM_CALL_WORD = 18


class Checkpointer:
    """A checkpoint unmaps the database right after it has read a changed header, and waits in that call."""

    def __init__(self, path: str) -> None:
        self.connection = sqlite3.connect(path, isolation_level=None, check_same_thread=False)
        self.connection.execute("PRAGMA mmap_size=1000000000")
        self.events: queue.Queue[str] = queue.Queue()
        self.resumed = threading.Event()
        self.hook = UNMAP(self._unmap)
        library = ctypes.CDLL("libsqlite3.so.0")
        library.sqlite3_vfs_find.restype = ctypes.POINTER(ctypes.c_void_p)
        vfs = library.sqlite3_vfs_find(None)
        if SET_SYSTEM_CALL(vfs[SET_SYSTEM_CALL_WORD])(vfs, b"munmap", self.hook) != 0:
            raise RuntimeError("this SQLite cannot replace munmap")

    def _unmap(self, address: int, size: int) -> int:
        if threading.current_thread() is not threading.main_thread() and not self.resumed.is_set():
            self.events.put("paused")
            self.resumed.wait()
        return int(UNMAP(("munmap", ctypes.CDLL(None)))(address, size))

    def _checkpoint(self) -> None:
        self.connection.execute("PRAGMA wal_checkpoint(PASSIVE)").fetchall()
        self.events.put("ended")

    def map(self) -> str:
        self.connection.execute("SELECT sum(length(hex(body))) FROM notes").fetchall()
        return "mapped"

    def pause(self) -> str:
        self.resumed.clear()
        threading.Thread(target=self._checkpoint).start()
        return self.events.get()

    def resume(self) -> str:
        self.resumed.set()
        return self.events.get()


def main() -> None:
    """Answers until the input ends."""
    checkpointer = Checkpointer(sys.argv[1])
    commands = {"map": checkpointer.map, "pause": checkpointer.pause, "resume": checkpointer.resume}
    connection = sqlite3.connect(sys.argv[1], isolation_level=None, timeout=60)
    for line in map(str.strip, sys.stdin):
        try:
            print(*([commands[line]()] if line in commands else (connection.execute(line).fetchall() or [[]])[0]))
        except sqlite3.DatabaseError as error:
            print(error)
        sys.stdout.flush()
    checkpointer.connection.close()  # later, SQLite would call the hook while Python shuts down


main()
