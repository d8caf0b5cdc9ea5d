"""The command line of scripts/check manual."""
import argparse
import shutil
import signal
import sys
import tempfile
import time
from dataclasses import replace
from pathlib import Path

from .page import steps_of, with_ports
from .session import ROOT, output_file, run

PAGES = ("README.md", "docs/getting-started.md", "docs/concepts/*.md", "docs/guides/*.md", "docs/operations/*.md",
         "docs/reference/sqlite.md")


def main() -> None:
    """Exits with 1 if a command fails or prints something other than its page shows."""
    parser = argparse.ArgumentParser(prog="check manual",
                                     description="Runs every `sh` block of the manual, one shell for each page.")
    parser.add_argument("pages", nargs="*", type=Path, help="default: " + ", ".join(PAGES))
    parser.add_argument("--first-port", type=int, help="use thirty ports from this multiple of ten, not the manual's")
    parser.add_argument("--show", action="store_true", help="print the output of each block")
    options = parser.parse_args()
    if options.first_port and options.first_port % 10:
        parser.error("--first-port must be a multiple of ten")
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # Unwinds, so that the nodes are stopped.
    pages = options.pages or [page for pattern in PAGES for page in sorted(ROOT.glob(pattern))]
    failed = [page.name for page in pages if not _passes(page, options.first_port, options.show)]
    sys.exit(f"failed: {', '.join(failed)}" if failed else 0)


def _passes(page: Path, first_port: int | None, show: bool) -> bool:
    steps = steps_of(page)
    for step in steps:
        if step.skipped:
            print(f"{step.place}: skipped: {step.skipped}")
    steps = [replace(step, commands=with_ports(step.commands, first_port)) if first_port else step
             for step in steps if not step.skipped]
    if not steps:
        return True
    work = Path(tempfile.mkdtemp(prefix="marmot-manual-"))
    began = time.monotonic()
    problems = run(steps, work)
    for index, step in enumerate(steps):
        if show and output_file(work, index).exists():
            print(f"--- {step.place}\n{output_file(work, index).read_text(errors='replace')}", end="")
    if problems:
        print("\n".join(problems), f"{page.name}: FAILED; files and logs are in {work}", sep="\n", flush=True)
    else:
        print(f"{page.name}: {len(steps)} blocks passed in {time.monotonic() - began:.0f} s", flush=True)
        shutil.rmtree(work)
    return not problems
