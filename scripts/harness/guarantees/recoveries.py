"""How long a cluster needs after each fault until all nodes replicate again."""
import time
from typing import Callable, Optional

from . import report
from .history import Anomaly


class Recoveries:
    """Confined to the main thread."""

    def __init__(self, limit: float) -> None:
        self.limit = limit
        self.times: list[tuple[str, float]] = []  # kind of the fault, and seconds
        self.slow: list[Anomaly] = []

    def measure(self, kind: str, recover: Callable[[], Optional[str]], since: Optional[float] = None) -> float:
        """Returns the seconds from then, or now, until `recover` returns; it may say when each step was over."""
        begin = since or time.monotonic()
        steps = recover()
        took = time.monotonic() - begin
        self.times.append((kind, took))
        if took > self.limit:
            text = f"all replicated only {took:.1f} s after a fault: {kind}"
            self.slow.append(Anomaly("slow", f"{text}; {steps}" if steps else text))
            print(self.slow[-1], flush=True)  # the verdict may be many minutes away
        return took

    def table(self) -> dict[str, dict[str, str]]:
        """For the report."""
        return {"Until all replicate again": report.histogram(self.times)}
