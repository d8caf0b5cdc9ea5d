"""The long runs of those Java tests that draw their own cases: scripts/simulate and scripts/check properties.

A case that failed is run again by its seed. Maven builds and runs the tests, so that they fit the sources.
"""
import argparse
import os
import shutil
import sys
import time

from .node import SCRIPTS


def _parser(name, description):
    made = argparse.ArgumentParser(prog=name, description=description,
                                   formatter_class=argparse.RawDescriptionHelpFormatter)
    made.add_argument("--minutes", type=int, help="how long it runs (10)")
    made.add_argument("--from", type=int, metavar="SEED", help="the first seed; else the clock gives it")
    made.add_argument("--seed", type=int, help="run only this seed, again")
    return made


def _run(task, module, tests, chosen):
    """Becomes Maven, which runs the first of the tests, or the second where a seed is chosen.

    The options are system properties of the tests.
    """
    if shutil.which("mvn") is None:
        print(f"cannot {task}: mvn is not there; install Maven 3.10 and JDK 25", file=sys.stderr)
        sys.exit(2)
    os.chdir(os.path.dirname(SCRIPTS))
    os.execvp("mvn", [
        "mvn", "-B", "-q", "-pl", module, "-am", "package", f"-Dtest={tests[chosen.seed is not None]}",
        "-Dsurefire.failIfNoSpecifiedTests=false", "-Dtest.quiet=false", "-Dtest.jvm=-XX:+UseParallelGC",
        *(f"-D{name}={value}" for name, value in vars(chosen).items() if value is not None)])


def simulate():
    """scripts/simulate."""
    made = _parser("simulate", """\
Runs real SQLite stores with default options on a simulated Raft. Each seed draws its own mix of
workloads and faults, and a plain SQLite file is the oracle. Prints how often each event happened,
the expected failures, and each seed that failed otherwise.

With --seed it replays one schedule and prints its course. Exit code 0: no unexpected failure.
The options from --protocol on run a narrower simulation instead.""")
    made.add_argument("--count", type=int, metavar="SCHEDULES", help="how many schedules")
    made.add_argument("--without", metavar="RULE", help="the nodes leave out this rule, so the run should fail")
    made.add_argument("--protocol", action="store_const", const="true",
                      help="ordering and membership on stores in memory; shrinks a schedule that fails")
    made.add_argument("--length", type=int, metavar="STEPS", help="with --protocol: of each schedule (600)")
    made.add_argument("--steps", metavar="1,2,3", help="with --protocol --seed: only these steps of the schedule")
    made.add_argument("--trace", metavar="true", help="with --protocol or --merging: prints each step")
    made.add_argument("--migrations", action="store_const", const="true",
                      help="applications that change their schema, on SQLite files")
    made.add_argument("--single-writer", action="store_const", const="true",
                      help="one application migrates, 20 times a schedule; a plain SQLite file is the oracle")
    made.add_argument("--primary", action="store_const", const="true",
                      help="terms, fencing and rollback on SQLite files; each must hold one server's history")
    made.add_argument("--keys", action="store_const", const="true",
                      help="three nodes insert into random parent, child and join tables; no row may change its parent")
    made.add_argument("--merging", action="store_const", const="true",
                      help="three applications write the same rows; one server is the oracle")
    made.add_argument("--pairs", action="store_const", const="true",
                      help="pairs of concurrent statements, 50 on each random schema; prints the share of each outcome")
    made.add_argument("--cuts", action="store_const", const="true",
                      help="a directory under constant writes; each cut must be a state that a crash could leave")
    made.add_argument("--pages", action="store_const", const="true",
                      help="overlapping requests on a database in a directory; a full comparison is the oracle")
    chosen = made.parse_args()
    directory = chosen.cuts or chosen.pages
    tests = ("LongSimulator", "LongSimulator")
    if chosen.protocol or chosen.length or chosen.steps:
        tests = ("LongSimulation", "SimulationTest")
    if chosen.migrations:
        tests = ("LongMigrations", "MigrationsTest")
    if chosen.single_writer:
        tests = ("LongMigrations", "SingleWriterTest")
    if chosen.primary:
        tests = ("LongMigrations", "PrimaryTermsTest")
    if chosen.merging:
        tests = ("LongMigrations", "MergeTrialTest")
    if chosen.pairs:
        tests = ("LongMigrations", "PairTrialTest")
    if chosen.keys:
        tests = ("LongMigrations", "ConcurrentInsertsTest")
    if directory:
        tests = ("ConstantWritesTest#everyCut*" if chosen.cuts else "ChangedPagesTest#partialReads*",) * 2
        vars(chosen)["from"] = vars(chosen)["from"] or int(time.time())
        chosen.minutes = chosen.minutes or (0 if chosen.seed or chosen.count else 10)
    if chosen.without and "LongSimulator" not in tests:
        made.error("cannot use --without in a narrower simulation: its own tests leave out its rules")
    _run("simulate", "node/directory" if directory else "node/engine", tests, chosen)


def properties():
    """scripts/check properties."""
    made = _parser("properties", """\
Runs random statements on random schemas: with hooks against a plain SQLite, and on two replicas. Prints
for each failure its seed and a shrunk schema with its statements.

With --seed it runs one seed again. Exit code 0: nothing failed.""")
    _run("run the properties", "sqlite-cdc", ("LongProperties", "PropertyTest"), made.parse_args())
