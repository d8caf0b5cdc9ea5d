"""Descriptors of Linux processes. A Python that was built for old kernels, as conda-forge's is, lacks os.pidfd_open."""
import ctypes
import os
import signal

# The numbers of these system calls, on x86-64 and Arm alike.
_PIDFD_SEND_SIGNAL, _PIDFD_OPEN = 424, 434
_LIBC = ctypes.CDLL(None, use_errno=True)


def _call(*arguments: int) -> int:
    result: int = _LIBC.syscall(*map(ctypes.c_long, arguments))
    if result < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return result


def of(pid: int) -> int:
    """A descriptor that becomes readable when the process ends. The caller closes it."""
    return _call(_PIDFD_OPEN, pid, 0)


def kill(descriptor: int) -> None:
    """Sends SIGKILL; ProcessLookupError if the process is gone."""
    _call(_PIDFD_SEND_SIGNAL, descriptor, signal.SIGKILL, 0, 0)
