"""Marmot as real processes on this machine, for the commands in scripts/. Standard library only.

checks       the table of all checks, behind scripts/check; each row names its module
measuring    scripts/measure, and the check trigger-cost
random_runs  scripts/simulate, and the check properties

The other checks are in the module of their name, or in:
compatibility  applications, extensions
deploying      kubernetes
directories    large-directories
failover       directory, directory-failover, outages, first-start
feeding        feed, stores, damage
guarantees     torture, starts
hosting        site, services, streams
linting        code
packaging      packages, embedding
recovering     recovery, restores, images

node         the one class that starts a node, asks it, pauses and kills it
cluster      several of them
applications processes that write the nodes' files
program      any process with a log: who ended it, and how
pidfd        descriptors of processes
marker       what a node adds to the text of a table
power        disks that keep only what was synced
command      what every command does before and after its work
pins         the versions of the packages that checks install
compiling    the C programs of this package
"""
import multiprocessing
import sys

# As in .python-version. sqlcipher3 and Chroma's onnxruntime have no build for 3.15.
if sys.version_info < (3, 14):
    sys.exit(f"these scripts need Python 3.14 or newer, and {sys.executable} is {sys.version.split()[0]}:"
             " put a newer python3 first on the PATH")

# Children inherit open sockets, closures and the current network namespace, which a fork server would not give them.
multiprocessing.set_start_method("fork", force=True)
