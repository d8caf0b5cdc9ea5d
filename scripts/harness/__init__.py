"""Marmot as real processes on this machine, for the commands in scripts/. Standard library only.

checks       the table of all checks, behind scripts/check
guarantees   checks what Marmot promises, on nodes that are killed, paused and lose their power
measuring    prints figures with their targets
migrating    runs the migration tools of applications on clusters
random_runs  starts the long runs of the Java tests that draw schedules and statements

node         the one class that starts a node, asks it, pauses and kills it
cluster      several of them
applications processes that write the nodes' files
program      any process with a log: who ended it, and how
marker       what a node adds to the text of a table
power        disks that keep only what was synced
command      what every command does before and after its work
pins         the versions of the packages that checks install
compiling    the C programs of this package
"""
