# Marmot configuration. The keys are the options of `marmot run`, without the leading dashes.
# `marmot config check FILE` validates it; `marmot config show FILE` prints the configured values.
# Start the service with: systemctl enable --now marmot

# Permanent node id, starting at 1. Must be unique in the cluster.
#node-id: 1

# SQLite database file. The service user needs write access to the file and its directory.
#db-path: /var/lib/shop/shop.db

# Members of a new cluster, identical on all nodes. To add a node later, set join instead.
#bootstrap:
#  - 1@alpha:8610
#  - 2@beta:8610
#  - 3@gamma:8610
#join: alpha:8610

# Authentication between nodes: mutual TLS (see `marmot certs`) or a shared secret.
#tls-cert: /etc/marmot/node-1.crt
#tls-key: /etc/marmot/node-1.key
#tls-ca: /etc/marmot/ca.crt
#cluster-secret-file: /etc/marmot/cluster-secret

# Control API, web UI and metrics. Beyond loopback, set AUTH_KEY in /etc/marmot/environment.
#bind-pane: localhost:6010

log-level: info
