"""Applications beside the nodes, each in a process of its own."""
import multiprocessing
import queue
import signal


def leave_ending_to_parent():
    """For a child process: the parent says when to stop, also when somebody ends both."""
    for ending in (signal.SIGINT, signal.SIGTERM):
        signal.signal(ending, signal.SIG_IGN)


def _run(work, path, number, stop, results, more):
    leave_ending_to_parent()
    results.put((number, work(path, number, stop, *more)))


class Applications:
    """One for each node; a context, after which `results` has what each returned, by the node's number."""

    def __init__(self, nodes, work, *more):
        """work: is called with the node's file and number, an event that tells it to stop, and `more`."""
        self.stop = multiprocessing.Event()
        self.queue = multiprocessing.Queue()
        self.processes = [
            multiprocessing.Process(target=_run, args=(work, node.db, node.number, self.stop, self.queue, more))
            for node in nodes]
        self.results = {}

    def __enter__(self):
        for process in self.processes:
            process.start()
        return self

    def __exit__(self, *_):
        self.stop.set()
        self.results = dict(self._next_result() for _ in self.processes)
        for process in self.processes:
            process.join()

    def _next_result(self):
        while True:
            try:
                return self.queue.get(timeout=1)
            except queue.Empty:
                if codes := [process.exitcode for process in self.processes if process.exitcode]:
                    for process in self.processes:
                        process.kill()
                    raise RuntimeError(f"an application has ended with code {codes[0]}; see its output") from None
