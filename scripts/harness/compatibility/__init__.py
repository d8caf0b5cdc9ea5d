"""Unmodified applications on a cluster and on a plain SQLite file, for scripts/check applications.

driver    what each application's module implements: install, start, stop, write, read
client    HTTP on loopback
answers   compares what an application answered in two runs
scenario  the actions, and the comparison of the files
main      the command

The other modules are the drivers. The folder projects holds the code that a user of Huey or Hibernate would write.
"""
