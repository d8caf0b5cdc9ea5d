"""All figures of docs/reference/performance.md."""
import argparse
import os
import subprocess

from ..node import SCRIPTS

COMMANDS = (
    "measure modes --postgres --rounds 5 --rows 50000",
    "measure transaction --rounds 5 --large-rows 300000",
    "marmot bench hooks failover",
    "measure pause",
    "measure durable --data-dir --postgres --rounds 5",
    "measure directory",
    "measure join",
)


def run(home: str, options: argparse.Namespace) -> None:
    """Each command has a process and a directory of its own, since one of them leaves the host's network."""
    for number, line in enumerate(COMMANDS):
        print(f"=== scripts/{line}", flush=True)
        program, *words = line.split()
        kept = [f"--dir={home}/{number}"] if options.dir else []
        subprocess.run([os.path.join(SCRIPTS, program), *words, *kept], check=True)
