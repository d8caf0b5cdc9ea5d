"""scripts/check failover: applications under `marmot run --exec --proxy`, while faults hit the primary.

main       options and the table of results
campaign   the failovers of one application on one cluster
server     a machine with a node, and the faults that it can suffer
load       clients that write through every proxy, and remember what was acknowledged
workload   what a client sends to an application, and where that is in the file
workloads  the same for Gitea, Wagtail, JupyterHub and Huey
judge      compares what was acknowledged with a file
"""
