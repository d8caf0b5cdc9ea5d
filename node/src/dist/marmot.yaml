# What this server's Marmot does. Every option of `marmot run` may stand here under its own name;
# `marmot config check` says what is wrong, `marmot config show` what counts.
# Then: systemctl enable --now marmot

# This server's number, from 1, for ever; another one on each server.
#node-id: 1

# The SQLite file. The service's user must be able to write to it and to its directory.
#db-path: /var/lib/shop/shop.db

# The servers of a new cluster, the same list on all of them. A further server has join instead.
#bootstrap:
#  - 1@alpha:8610
#  - 2@beta:8610
#  - 3@gamma:8610
#join: alpha:8610

# How the servers recognise each other: certificates (`marmot certs`), or a secret that all know.
#tls-cert: /etc/marmot/node-1.crt
#tls-key: /etc/marmot/node-1.key
#tls-ca: /etc/marmot/ca.crt
#cluster-secret-file: /etc/marmot/cluster-secret

# The web page, metrics and commands. Beyond this machine it needs AUTH_KEY in /etc/marmot/environment.
#bind-pane: localhost:6010

log-level: info
