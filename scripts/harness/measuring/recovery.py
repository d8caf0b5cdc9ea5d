"""How long replication takes to resume after each of torture's faults, on a machine that is not saturated."""
import argparse
import time
from collections import defaultdict
from pathlib import Path

from ..guarantees import check
from ..guarantees.site import Site

MIN_IDLE = 0.5
WARM_UP_SECONDS = SAMPLE_SECONDS = 10


def _cpu_ticks() -> tuple[int, int]:
    """Idle and all, of the whole machine; see proc_stat(5)."""
    ticks = [int(field) for field in Path("/proc/stat").read_text("utf-8").split()[1:9]]
    return ticks[3] + ticks[4], sum(ticks)


def _idle_share() -> float:
    time.sleep(WARM_UP_SECONDS)
    before = _cpu_ticks()
    time.sleep(SAMPLE_SECONDS)
    after = _cpu_ticks()
    return (after[0] - before[0]) / (after[1] - before[1])


def run(home: str, options: argparse.Namespace) -> None:
    """Each fault of processes happens at least once, and none overlaps another."""
    chosen = check.options().parse_args(["--faults=processes", "--seed=1", f"--rate={options.rate}"])
    by_fault: dict[str, list[float]] = defaultdict(list)
    with Site() as site:
        load = check.Run(chosen, home, site)
        load.start_load()
        idle = _idle_share()
        print(f"the load leaves {idle:.0%} of the CPU idle", flush=True)
        if idle < MIN_IDLE:
            raise RuntimeError("the times would measure the machine; lower --rate")
        for fault in load.faults.play(load.kinds, 0):
            by_fault[fault].append(load.health.recover(fault, load.faults.over))
        load.compare()
        load.complain()
    if load.anomalies:
        raise RuntimeError("; ".join(map(str, load.anomalies)))
    print(f"{'seconds until all nodes replicate after':<42}{'faults':>7}{'longest':>8}")
    for fault, times in sorted(by_fault.items()):
        print(f"{fault:<42}{len(times):>7}{max(times):>8.1f}")
