"""scripts/check merging: three applications write the same rows through partitions and kills.

main       options and the table of results
trial      one cluster in its own network, and its faults
counters   one counter, and transfers between accounts
parents    children beside deletes of their parents, and tags that several nodes create
passwords  Django changes passwords while users log in elsewhere (run_django.py)
memory     before-images during a long partition
restarts   own columns of shared rows through restarts, kills, power cuts and snapshots (own_column.py)
"""
