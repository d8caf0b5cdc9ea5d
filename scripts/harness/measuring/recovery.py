"""How long replication takes to resume after each of torture's faults, on a machine that is not saturated."""
import argparse
import statistics
from collections import defaultdict
from pathlib import Path

from ..guarantees import check

IDLE_TARGET = 0.5


def _cpu_ticks() -> tuple[int, int]:
    """Idle and all, of the whole machine; see proc_stat(5)."""
    ticks = [int(field) for field in Path("/proc/stat").read_text("utf-8").split()[1:9]]
    return ticks[3] + ticks[4], sum(ticks)


def run(home: str, options: argparse.Namespace) -> None:
    """Each fault of processes happens at least once. An anomaly makes the figures void."""
    chosen = check.options().parse_args(["--faults=processes", "--minutes=0", "--seed=1", f"--rate={options.rate}"])
    idle, total = _cpu_ticks()
    done = check.torture(chosen, home)
    idle, total = (after - before for after, before in zip(_cpu_ticks(), (idle, total)))
    # So little load need not exercise every kind of conflict.
    if wrong := [str(anomaly) for anomaly in done.anomalies if anomaly.kind != "not exercised"]:
        raise RuntimeError("; ".join(wrong[:5]))
    by_fault: dict[str, list[float]] = defaultdict(list)
    for fault, seconds in done.faults.recoveries.times:
        by_fault[fault].append(seconds)
    print(f"{'seconds until all nodes replicate after':<42}{'faults':>7}{'median':>8}{'longest':>8}")
    for fault, times in [*sorted(by_fault.items()), ("any of them", [took for _, took in done.faults.recoveries.times])]:
        print(f"{fault:<42}{len(times):>7}{statistics.median(times):>8.1f}{max(times):>8.1f}")
    print(f"{idle / total:.0%} of the CPU was idle, including the starts"
          + ("" if idle / total >= IDLE_TARGET else "; these times measure the machine, so lower --rate"))
