# The rules work with any job names and any number of clusters. Each node needs its own pair of `job` and `instance`.
# Marmot's labels `cluster` and `node` get the prefix `exported_` if your targets have labels of those names.
# last_over_time keeps a failed scrape from restarting the `for` of an alert.
groups:
  - name: marmot
    rules:
      - alert: MarmotNodeNotReady
        expr: last_over_time(marmot_ready[5m]) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not replicate"
          description: "`marmot status` and /readyz say why."
      - alert: MarmotNodeDown
        # A target is a node if it was one lately, if this alert knows it, or if its job says so.
        expr: |
          up == 0 and on (job, instance)
          (last_over_time(marmot_ready[1d]) or ALERTS{alertname="MarmotNodeDown"} or up{job=~"marmot.*"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: "Start the node again. Its application goes on writing, and is behind until then."
      - alert: MarmotMemberUnreachable
        expr: last_over_time(marmot_member_reachable[2m]) == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot reach node {{ or $labels.exported_node $labels.node }}"
          description: "`marmot status` says why. Start that node, or replace or remove it."
      - alert: MarmotClusterSilent
        # Pushed metrics, and targets that service discovery drops, have no `up`. A retired cluster alerts for a day.
        expr: |
          group by (cluster, exported_cluster) (last_over_time(marmot_info[1d]) unless on (job, instance) marmot_info)
          unless on (cluster, exported_cluster) marmot_info
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "No node of {{ or $labels.exported_cluster $labels.cluster }} reports metrics"
          description: "All its nodes are down, or their metrics do not arrive. Its other alerts cannot fire."
      - alert: MarmotNodesDiffer
        # The newest result counts, whichever node has it. A node forgets its results when it restarts.
        expr: |
          max by (cluster, exported_cluster) (max_over_time(marmot_verify_timestamp_seconds{result="different"}[7d]))
          > max by (cluster, exported_cluster) (max_over_time(marmot_verify_timestamp_seconds{result="equal"}[7d]))
        labels: {severity: critical}
        annotations:
          summary: "The nodes of {{ or $labels.exported_cluster $labels.cluster }} have different data"
          description: "`marmot verify` names the tables or files. The alert ends when a verify finds all nodes equal."
      - alert: MarmotLate
        expr: histogram_quantile(0.99, sum without (origin) (rate(marmot_delay_seconds_bucket[5m]))) > 5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Changes reach {{ $labels.instance }} after {{ $value | humanizeDuration }}"
          description: "See marmot_step_seconds for the step that takes long, and processor and disk of the nodes."
      - alert: MarmotStuck
        expr: last_over_time(marmot_pending_changes[5m]) > 0 and delta(marmot_position[10m]) == 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has changes that are not replicating"
          description: "`marmot status` names the raft log without a leader, or the last error."
      - alert: MarmotHeldRows
        expr: last_over_time(marmot_held_rows[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot store {{ $value }} rows"
          description: "`marmot held` says why. They are tried again when the schema changes."
      - alert: MarmotConflicts
        expr: sum without (reason) (increase(marmot_conflicts_logged_total{reason!~"EQUAL|RENUMBERED"}[1h])) > 100
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} writes lost against others within an hour"
          description: "`marmot conflicts` shows them. Two applications write the same rows."
      - alert: MarmotRenumbered
        expr: increase(marmot_conflicts_logged_total{reason="RENUMBERED"}[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Rows got other keys than the application was told"
          description: "`marmot conflicts --reason RENUMBERED` shows them. A statement has overrun its key block."
      - alert: MarmotApplicationUnhealthy
        expr: last_over_time(marmot_application_running[5m]) - last_over_time(marmot_application_healthy[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The application on {{ $labels.instance }} does not pass its health check"
          description: "It is still starting, or it hangs. See its output and `marmot status`."
      - alert: MarmotApplicationFails
        expr: increase(marmot_application_failures_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The application on {{ $labels.instance }} has exited or hung"
          description: "Marmot has restarted it. See its output and `marmot status`."
      - alert: MarmotProxyFails
        expr: sum without (outcome) (rate(marmot_proxy_requests_total{outcome=~"not_sent|unknown"}[5m])) > 0.05 * sum without (outcome) (rate(marmot_proxy_requests_total[5m]))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The proxy on {{ $labels.instance }} fails more than 5 % of its requests"
          description: "Its log has the reason under `proxy request failed`."
      - alert: MarmotRolledBack
        expr: max_over_time(marmot_rolled_back_rows_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has rolled back {{ $value }} unsent rows"
          description: "`marmot conflicts --reason ROLLED_BACK` shows them."
      - alert: MarmotConflictArchiveFull
        expr: marmot_conflict_archive_size_bytes > 0.75 * marmot_conflict_archive_limit_bytes
        labels: {severity: warning}
        annotations:
          summary: "The conflict archive of {{ $labels.instance }} is nearly full"
          description: "Move its files away or raise max-conflict-archive-mb. Above the limit, lost rows are deleted."
      - alert: MarmotElections
        expr: sum without (log) (changes(marmot_log_term[15m])) > 10
        labels: {severity: warning}
        annotations:
          summary: "Leaders change all the time"
          description: "The network between the nodes, or a node that is overloaded."
      - alert: MarmotClocks
        expr: abs(last_over_time(marmot_member_clock_ahead_seconds[5m])) > 5
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The clocks of the nodes differ by {{ $value }} s"
          description: "Replication does not depend on clocks; logs, and applications that write times, do."
      - alert: MarmotCertificateExpires
        expr: marmot_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The certificate in {{ $labels.option }} expires within 30 days"
          description: "Renew it; that needs no restart. A node whose certificate has expired does not replicate."
      - alert: MarmotRefusedEntries
        expr: increase(marmot_refused_entries_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "The raft logs have entries that no node of Marmot wrote"
          description: "Another process has the credentials of a node, or the raft port is open. Change them."
      - alert: MarmotMissedWrite
        expr: increase(marmot_directory_missed_writes_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "A write to the directory replicated late, and a failover could have lost it"
          description: "Marmot has repaired it. marmot status names the file, and says what to do."
      - alert: MarmotBackupUnchecked
        # One node of a cluster checks the backup. marmot_info says which cluster a node belongs to.
        expr: |
          group by (cluster, exported_cluster) (
            last_over_time(marmot_info[1h]) and on (job, instance) last_over_time(marmot_sink_lag{sink="_snapshots"}[1h])
          ) unless on (cluster, exported_cluster) (
            last_over_time(marmot_info[1h]) and on (job, instance)
            time() - max_over_time(marmot_store_checked_timestamp_seconds[1d]) <= 86400
          )
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "No backup of {{ or $labels.exported_cluster $labels.cluster }} has passed its check for a day"
          description: "marmot status says why, on the node that marmot feed status names for _snapshots."
      - alert: MarmotSinkFailing
        expr: last_over_time(marmot_sink_failing[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The sink {{ $labels.sink }} is not receiving changes"
          description: "marmot feed status says why. If it is _snapshots, no backups are made."
