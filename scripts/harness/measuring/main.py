"""The command scripts/measure: chooses what is measured."""
import argparse
import os
import sys

from .. import command
from . import (answers, busy, directory, disk, distance, durable, feed, join, large, manual, merging, modes, pause,
               pure, recovery, restore, scale, schema, search, speed, sweeps, tables, transaction)

MEASUREMENTS = {"speed": speed, "large": large, "join": join, "disk": disk, "pause": pause, "busy": busy,
                "schema": schema, "answers": answers, "feed": feed, "restore": restore, "distance": distance,
                "pure": pure, "sweeps": sweeps, "tables": tables, "scale": scale,
                "search": search, "merging": merging, "modes": modes, "durable": durable, "directory": directory,
                "recovery": recovery, "transaction": transaction, "manual": manual}


def measurement(name):
    """The module with this name; for argparse."""
    if name not in MEASUREMENTS:
        raise argparse.ArgumentTypeError(f"cannot measure {name}: choose from {', '.join(MEASUREMENTS)}")
    return MEASUREMENTS[name]


def existing_file(path: str) -> str:
    """The path, if it is that of a file; for argparse."""
    if not os.path.isfile(path):
        raise argparse.ArgumentTypeError(f"there is no file {path}")
    return path


def chosen(words):
    """The options of scripts/measure."""
    made = command.parser("measure", """\
Measures clusters on this machine and prints the figures with their targets.

  manual all figures of docs/reference/performance.md, with fixed options (Linux; as root; needs PostgreSQL)
  speed  starts, latency of one-row commits, throughput of a bulk load (the default)
  modes  latency, throughput, CPU time and memory, with default options and with one primary (Linux)
  durable writes and reads of a small web application behind the proxy (Linux)
  directory what each kind of change costs with --data-dir (Linux; needs 10 GiB times --scale)
  transaction one transaction of a million rows into a table with four indexes, against a plain file (Linux)
  large  the same with `--large-transactions split`, under load
  join   a node without a file joins a cluster with a database of 1 GiB, under load
  disk   ten minutes of load with a short Raft log; a node is away for eight of them
  pause  the leader of a log is killed, hangs, loses its network, or its power: how long replication stands still
         (Linux; as root, since it makes a network of its own)
  recovery how long replication takes to resume after kills and pauses, with half of the CPU idle (Linux)
  schema a table of a million rows is changed on one node: how long do applications of the others wait
  merging inserts, updates and latency of a new cluster, as ratios to the build of --against
  busy   an application that reads first and writes later in its transactions: how many fail
  answers how long status, metrics and the stream take while a node replicates at full speed
  feed   a bulk load without the change feed, and with each kind of sink (needs nats-server)
  restore a database of 1 GiB to a server of S3 and back, against a plain copy (needs rclone)
  distance delay and throughput of 3 to 7 nodes that are up to 200 ms apart (Linux; as root)
  scale  the same for up to 25 nodes, by a simulation with time
  tables a database with very many tables
  search writes to a full-text table of a million documents
  sweeps loads by nodes, shards, bytes of a row, tables and size of the database, with a picture
  pure   the steps of a row without SQLite and Raft, by JMH (needs Maven)

Starts nodes as `scripts/marmot run` does, on loopback. Needs the built jar, and for join the sqlite3 tool.
Exit code 0: measured, whether or not the targets are met.""")
    made.add_argument("what", nargs="*", type=measurement, metavar="MEASUREMENT", help="one or more of those above")
    made.add_argument("--rows", type=int, default=100_000,
                      help="speed, modes, merging: rows of a bulk load (%(default)s)")
    made.add_argument("--commits", type=int, default=300, help="speed, modes, merging: one-row commits (%(default)s)")
    made.add_argument("--large-rows", type=int, default=1_000_000,
                      help="transaction, large: rows of the transaction (%(default)s)")
    made.add_argument("--schema-rows", type=int, default=1_000_000, help="schema: rows of the table (%(default)s)")
    made.add_argument("--without", action="append", default=[], choices=schema.CHANGES, metavar="CHANGE",
                      help=f"schema: leave out one of {', '.join(schema.CHANGES)}")
    made.add_argument("--against", type=existing_file, metavar="JAR",
                      help=f"modes; durable; merging; schema ({', '.join(schema.COMPARED)}): run this build too")
    made.add_argument("--postgres", action="store_true",
                      help="modes, durable: run PostgreSQL too (needs Debian's package postgresql)")
    made.add_argument("--litefs", type=existing_file, metavar="PROGRAM", help="modes: run LiteFS too (needs fuse3)")
    made.add_argument("--dqlite", type=existing_file, metavar="PROGRAM",
                      help="modes: run dqlite too; the program is dqlite-demo, from Debian's package go-dqlite")
    made.add_argument("--data-dir", action="store_true", help="durable: run a cluster with --data-dir too")
    made.add_argument("--scale", type=int, default=1, choices=range(1, 16), metavar="TIMES",
                      help="directory: the usual sizes, such as a database of 200 MiB (%(default)s)")
    made.add_argument("--case", action="append", choices=directory.CASES, help="directory: run only this one")
    made.add_argument("--mib", type=int, default=1024, help="join, restore: size of the database (%(default)s)")
    made.add_argument("--minutes", type=float, default=10, help="disk: how long the load lasts (%(default)s)")
    made.add_argument("--rounds", type=int, default=1,
                      help="pause: how often each leader falls silent; modes, durable, transaction, --against: runs of"
                           " each cluster (%(default)s)")
    made.add_argument("--transactions", type=int, default=1000,
                      help="busy: for each rate, ten times as many alone (%(default)s)")
    made.add_argument("--rate", type=float, default=1,
                      help="recovery: transactions per second and node (%(default)s)")
    made.add_argument("--tables", type=int, default=1000, help="tables: how many (%(default)s)")
    made.add_argument("--documents", type=int, default=1_000_000, help="search: how many (%(default)s)")
    made.add_argument("--picture", default="sweeps.png", help="sweeps: what is drawn (%(default)s)")
    options = made.parse_args(words)
    options.what = options.what or [speed]
    if options.against and (not {schema, merging, modes, durable} & set(options.what) or options.rounds < 1):
        made.error("--against needs the measurement modes, durable, schema or merging, and at least one round")
    if modes in options.what and (min(options.rounds, options.rows) < 1 or options.commits < 3):
        made.error("modes needs at least one round, one row and three commits")
    if {durable, transaction} & set(options.what) and options.rounds < 1:
        made.error("durable and transaction need at least one round")
    if merging in options.what and not options.against:
        made.error("merging needs --against")
    if "ADD COLUMN" in options.without and "a rebuild" not in options.without and options.against:
        made.error("the rebuild needs ADD COLUMN: leave out both or neither")
    return options


def main():
    """scripts/measure."""
    options = chosen(sys.argv[1:])
    with command.folder(options.dir, "measure") as home:
        for module in options.what:
            module.run(os.path.join(home, module.__name__.rpartition(".")[2]), options)
