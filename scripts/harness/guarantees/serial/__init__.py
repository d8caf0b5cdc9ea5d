"""`scripts/torture --writers primary`: checks that one primary gives the history of a single server.

workload     the transaction, which reads all rows and names the one before it
application  the processes beside each server, and their journals
cluster      servers with a proxy and applications, and perhaps a witness
run          faults, and collecting the evidence
judge        pure functions from the evidence to anomalies
"""
