package dev.marmot.node.control.cli;

import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The examples that {@code --help} shows. Stateless. */
final class HelpExamples {
  /** Each example is a comment and one shell command. */
  private static final String ALL =
      """
      # Set up the first server of a cluster that shares a database.
      marmot init /var/lib/shop/shop.db --service
      # Make an application highly available, with all its files.
      marmot init /var/lib/ntfy --exec 'ntfy serve' \\
        --proxy 0.0.0.0:8080 --proxy-to 127.0.0.1:2586 --service
      # Add this server, with the token that init has printed.
      marmot join --to alpha:8610 --token-file token --db-path /var/lib/shop/shop.db
      # Take the place of node 1, whose server is lost.
      marmot join --to beta:8610 --token-file token --db-path shop.db --replace 1
      # Print the command for a new server.
      marmot token create --ttl 1h
      # See which tokens are valid.
      marmot token list
      # Revoke one.
      marmot token revoke 5f0c22e1
      # Stop the application for an offline repair.
      marmot app stop
      # Start it again.
      marmot app start
      # Restart it after an upgrade.
      marmot app restart
      # Follow its output, wherever it runs.
      marmot app logs -f
      # Take back a mistake, from the snapshot store.
      marmot restore --at '10m ago'
      # Get one folder back from a backup file.
      marmot restore backup.db --path uploads/2030
      # Return to the state before the last restore.
      marmot restore --undo
      # See what this node keeps.
      marmot aside
      # See what one item has that the cluster lacks.
      marmot aside compare 20300131T050000.000Z
      # Free the space.
      marmot aside clear --all
      # Continue on the last server of a cluster from marmot init.
      marmot recover
      # Check that every server can run the application.
      marmot primary trial
      # Lock out a server that was lost or removed.
      marmot certs rotate
      # Stop running the cluster "wiki" on this server.
      marmot service remove --cluster wiki
      # Start a single-node cluster.
      marmot run --node-id 1 app.db
      # Write on every node: start node 1 of three.
      marmot run --node-id 1 app.db --cluster-secret-file secret \\
        --bootstrap 1@alpha:8610,2@beta:8610,3@gamma:8610
      # Make an application highly available: start node 1 of three.
      marmot run --node-id 1 --data-dir /var/lib/ntfy --exec 'ntfy serve' \\
        --proxy 0.0.0.0:8080 --proxy-to 127.0.0.1:2586 --cluster-secret-file secret \\
        --bootstrap 1@alpha:8610,2@beta:8610,3@gamma:8610
      # Write on one node, and read on all.
      marmot run --node-id 1 app.db --writers primary --cluster-secret-file secret \\
        --bootstrap 1@alpha:8610,2@beta:8610,3@gamma:8610
      # Add node 4 to a running cluster.
      marmot run --node-id 4 app.db --cluster-secret-file secret \\
        --bind delta:8610 --join alpha:8610
      # Read the options from a file.
      marmot run --config /etc/marmot/marmot.yaml
      # Run the demo until Ctrl-C.
      marmot demo
      # Kill a primary and check that no acknowledged write is lost.
      marmot demo --failover --once
      # Check a database before you replicate it.
      marmot doctor app.db
      # Name the files of a directory that a failover could lose.
      marmot doctor --data-dir /var/lib/ntfy
      # Preview the effect of a migration.
      marmot doctor app.db --plan migration.sql
      # Validate a file before a restart.
      marmot config check /etc/marmot/marmot.yaml
      # See which values come from the file and which from the environment.
      marmot config show /etc/marmot/marmot.yaml
      # Turn a replica back into a plain SQLite file.
      marmot cleanup app.db
      # Show who writes, and who could take over.
      marmot primary
      # Hand over before you restart the primary's server.
      marmot primary move 2
      # Continue after the only other server was lost for good.
      marmot primary keep-unsent
      # Let only one node write.
      marmot writers primary
      # Show the local node.
      marmot status
      # Show another node, as JSON.
      marmot status --pane beta:6010 --json
      # Watch the cluster until Ctrl-C.
      marmot top
      # Follow the local node's log.
      marmot events --follow
      # Turn on debug logging.
      marmot log-level debug
      # Show progress.
      marmot work
      # Cancel a verification.
      marmot work --cancel Verify
      # Collect diagnostics for a bug report.
      marmot support-bundle support.zip
      # Migrate on this node while all nodes take writes.
      marmot migrate -- python manage.py migrate
      # Wait up to two minutes.
      marmot barrier --timeout 2m
      # After a write, get a position that includes it.
      marmot position
      # Read your write on another node, after marmot position printed 1042.
      marmot wait --position 1042 --pane beta:6010
      # Run an expiry job only on a node that has caught up.
      marmot wait
      # Compare all nodes.
      marmot verify
      # Repair the nodes that differ from the majority.
      marmot verify --repair
      # Show the last 20 conflicts in one table.
      marmot conflicts --table orders --limit 20
      # Export the whole conflict log.
      marmot conflicts --json --limit 0 > conflicts.jsonl
      # Write the lost version with id 7 back.
      marmot conflicts restore 7
      # End the warning about the rows that were removed from one table.
      marmot conflicts dismiss --table sessions
      # Show the rules.
      marmot policy
      # Let all tables merge.
      marmot policy add merge '*'
      # Add up concurrent increments.
      marmot policy add counter posts.views 'stock.*'
      # Treat a counter as an ordinary column again.
      marmot policy remove counter posts.views
      # See why rows of one table were rejected.
      marmot held --table orders
      # Retry after you have fixed the cause.
      marmot retry
      # Show the last five schema changes.
      marmot schema --limit 5
      # Apply waiting schema changes on the local node.
      marmot schema apply
      # List the shards.
      marmot shards
      # Change the shard count to 8.
      marmot shards set 8
      # Make node 2 the leader of shards 1 to 3.
      marmot move --shard 1-3 --to 2
      # Make node 3 the leader of the order log.
      marmot move --shard order --to 3
      # Prepare node 2 for maintenance.
      marmot drain --node 2
      # Return to automatic leader placement.
      marmot rebalance
      # Tell a node that was started with --follow which cluster to join.
      marmot join --to alpha:8610
      # Remove node 4.
      marmot remove --node 4
      # Make node 4 a read replica.
      marmot voting off --node 4
      # Back up the local node to a file.
      marmot snapshot save backup.db
      # List the contents of a snapshot store.
      marmot snapshot list /var/backups/shop
      # Check a backup file.
      marmot snapshot inspect backup.db
      # Restore a backup file.
      marmot snapshot restore backup.db app.db
      # Restore a point in time from a store.
      marmot snapshot restore /var/backups/shop app.db --at 2026-11-28T05:00
      # Preview a shorter retention.
      marmot snapshot prune /var/backups/shop --keep 3d/2w/6m --dry-run
      # Count the rows in which the file differs from the cluster.
      marmot reset --to-cluster --dry-run
      # Discard the file's rows and take the cluster's.
      marmot reset --to-cluster
      # See what a recovery would keep.
      marmot recover --force-new-cluster app.db
      # Recover.
      marmot recover --force-new-cluster app.db --yes
      # List the sinks.
      marmot feed list
      # Check that the sinks keep up.
      marmot feed status
      # Write the changes of one table to files on node 1.
      marmot feed add audit file:/var/log/shop tables=orders node=1
      # Stop delivery to a sink.
      marmot feed remove audit
      # Deliver all retained events again.
      marmot feed replay audit --from oldest
      # Print the changes of one table.
      marmot watch --table orders
      # Create a CA in ./certs.
      marmot certs init
      # Create the certificate of node 1.
      marmot certs node 1 --host alpha.example.com
      # Create a certificate for the user alice.
      marmot certs client alice
      # Renew the certificate of node 1.
      marmot certs renew node-1
      # Add an operator.
      marmot user add alice --role operator --users-file users
      # Revoke a user's access.
      marmot user remove alice --users-file users
      # List the users.
      marmot user list --users-file users
      # Run a query.
      marmot sql app.db 'SELECT count(*) FROM orders'
      # Run all scenarios and save the results.
      marmot bench --json > before.json
      # Measure bulk throughput with 1, 4 and 16 shards.
      marmot bench bulk --sweep shards=1,4,16
      # Enable completion in bash or zsh.
      source <(marmot completion)
      # Enable completion in fish.
      marmot completion fish | source
      # Show the options of marmot run.
      marmot help run
      """;

  private HelpExamples() {}

  /** Returns the examples of a command, such as "marmot feed", and of its subcommands. */
  static String of(String command) {
    Pattern invocation = Pattern.compile("(?m)^(source <\\()?" + Pattern.quote(command) + "[\\s)]");
    return Pattern.compile("(?m)^(?=#)")
        .splitAsStream(ALL)
        .filter(example -> invocation.matcher(example).find())
        .collect(Collectors.joining());
  }
}
