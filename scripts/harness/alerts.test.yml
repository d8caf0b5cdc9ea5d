# Unit tests of the alert rules, for `promtool test rules`. scripts/check alerts runs them.
rule_files:
  - ../../docs/operations/marmot-alerts.yml
evaluation_interval: 1m
tests:
  - name: conflicts go on while the conflict log is full
    interval: 1m
    input_series:
      - series: marmot_conflicts{instance="n1", reason="OVERWRITTEN"}
        values: 10000+0x70
      - series: marmot_conflicts_logged_total{instance="n1", reason="OVERWRITTEN"}
        values: 10000+5x70
    alert_rule_test:
      - eval_time: 65m
        alertname: MarmotConflicts
        exp_alerts:
          - exp_labels: {instance: n1, severity: warning}
            exp_annotations:
              summary: 300 writes lost against others within an hour
              description: "`marmot conflicts` shows them. Two applications write the same rows."
  - name: old entries leave the log, the node restarts, and no write is lost
    interval: 1m
    input_series:
      - series: marmot_conflicts{instance="n1", reason="OVERWRITTEN"}
        values: 10000+0x30 9000+0x40
      - series: marmot_conflicts_logged_total{instance="n1", reason="OVERWRITTEN"}
        values: 10000+0x40 0+0x30
      - series: marmot_conflicts_logged_total{instance="n1", reason="EQUAL"}
        values: 0+50x70
    alert_rule_test:
      - eval_time: 65m
        alertname: MarmotConflicts
  - name: a dead node alerts under any job name and for as long as it is dead, and other targets do not
    interval: 1m
    input_series:
      - {series: 'up{job="shop-3", instance="n3"}', values: 1x9 0x1600}
      - {series: 'marmot_ready{job="shop-3", instance="n3"}', values: 1x9 stale}
      - {series: 'up{job="marmot-wiki", instance="never-scraped"}', values: 0x1610}
      - {series: 'up{job="postgres", instance="n3"}', values: 0x1610}
    promql_expr_test:
      - expr: group by (job) (ALERTS{alertname="MarmotNodeDown", alertstate="firing"})
        eval_time: 26h
        exp_samples: [{labels: '{job="shop-3"}', value: 1}, {labels: '{job="marmot-wiki"}', value: 1}]
  - name: the others report a node whose metrics have vanished
    interval: 1m
    input_series:
      - {series: 'marmot_member_reachable{instance="n1", node="2"}', values: 1x10}
      - {series: 'marmot_member_reachable{instance="n1", node="3"}', values: 0x10}
    alert_rule_test:
      - eval_time: 10m
        alertname: MarmotMemberUnreachable
        exp_alerts:
          - exp_labels: {instance: n1, node: "3", severity: critical}
            exp_annotations:
              summary: n1 cannot reach node 3
              description: "`marmot status` says why. Start that node, or replace or remove it."
  - name: a cluster vanishes; another loses one node, and a third is recovered under a new id
    interval: 1m
    input_series:
      - {series: 'marmot_info{instance="a1", cluster="a"}', values: 1x5 stale}
      - {series: 'marmot_info{instance="b1", cluster="b"}', values: 1x5 stale}
      - {series: 'marmot_info{instance="b2", cluster="b"}', values: 1x20}
      - {series: 'marmot_info{instance="c1", cluster="c"}', values: 1x5 stale}
      - {series: 'marmot_info{instance="c1", cluster="recovered"}', values: _x6 1x14}
    promql_expr_test:
      - expr: group by (alertname, cluster) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{alertname="MarmotClusterSilent", cluster="a"}', value: 1}]
  - name: backups are judged by cluster, whether clusters share a job or each node has its own
    interval: 5m
    input_series:
      - {series: 'marmot_info{job="all", instance="a1", cluster="prod", exported_cluster="a"}', values: 1x320}
      - {series: 'marmot_sink_lag{job="all", instance="a1", cluster="prod", sink="_snapshots"}', values: 0x320}
      - {series: 'marmot_store_checked_timestamp_seconds{job="all", instance="a1", cluster="prod"}', values: 0x320}
      - {series: 'marmot_info{job="all", instance="b1", cluster="prod", exported_cluster="b"}', values: 1x320}
      - {series: 'marmot_sink_lag{job="all", instance="b1", cluster="prod", sink="_snapshots"}', values: 0x320}
      - {series: 'marmot_store_checked_timestamp_seconds{job="all", instance="b1", cluster="prod"}', values: 0+300x320}
      - {series: 'marmot_info{job="own", instance="b2", cluster="prod", exported_cluster="b"}', values: 1x320}
      - {series: 'marmot_sink_lag{job="own", instance="b2", cluster="prod", sink="_snapshots"}', values: 0x320}
      - {series: 'marmot_store_checked_timestamp_seconds{job="own", instance="b2", cluster="prod"}', values: 0x320}
      - {series: 'marmot_info{job="all", instance="c1", cluster="no store"}', values: 1x320}
      - {series: 'marmot_store_checked_timestamp_seconds{job="all", instance="c1"}', values: 0x320}
    alert_rule_test:
      - eval_time: 26h
        alertname: MarmotBackupUnchecked
        exp_alerts:
          - exp_labels: {cluster: prod, exported_cluster: a, severity: warning}
            exp_annotations:
              summary: No backup of a has passed its check for a day
              description: marmot status says why, on the node that marmot feed status names for _snapshots.
  - name: a difference outlasts a restart and another cluster's good result, until another node finds none
    interval: 1m
    input_series:
      - {series: 'marmot_verify_timestamp_seconds{instance="a1", cluster="a", result="different"}', values: 0 60x3 0x20}
      - {series: 'marmot_verify_timestamp_seconds{instance="a2", cluster="a", result="equal"}', values: 0x14 900x9}
      - {series: 'marmot_verify_timestamp_seconds{instance="b1", cluster="b", result="different"}', values: 0x24}
      - {series: 'marmot_verify_timestamp_seconds{instance="b1", cluster="b", result="equal"}', values: 0+60x24}
    promql_expr_test:
      - expr: group by (alertname, cluster) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{alertname="MarmotNodesDiffer", cluster="a"}', value: 1}]
      - {expr: ALERTS, eval_time: 20m, exp_samples: []}
  - name: a healthy cluster does not hide another whose instances have the same names
    interval: 1m
    input_series:
      - {series: 'marmot_proxy_requests_total{job="a", instance="n1", outcome="unknown"}', values: 0+10x20}
      - {series: 'marmot_proxy_requests_total{job="b", instance="n1", outcome="ok"}', values: 0+9000x20}
      - {series: 'marmot_delay_seconds_bucket{job="a", instance="n1", origin="2", le="10"}', values: 0+10x20}
      - {series: 'marmot_delay_seconds_bucket{job="a", instance="n1", origin="2", le="1"}', values: 0x20}
      - {series: 'marmot_delay_seconds_bucket{job="a", instance="n1", origin="2", le="+Inf"}', values: 0+10x20}
      - {series: 'marmot_delay_seconds_bucket{job="b", instance="n1", origin="2", le="1"}', values: 0+9000x20}
      - {series: 'marmot_delay_seconds_bucket{job="b", instance="n1", origin="2", le="10"}', values: 0+9000x20}
      - {series: 'marmot_delay_seconds_bucket{job="b", instance="n1", origin="2", le="+Inf"}', values: 0+9000x20}
      - {series: 'marmot_log_term{job="a", instance="n1", log="order"}', values: 0+1x20}
      - {series: 'marmot_log_term{job="b", instance="n1", log="order"}', values: 1x20}
    promql_expr_test:
      - expr: group by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="MarmotProxyFails", job="a"}', value: 1}
          - {labels: '{alertname="MarmotLate", job="a"}', value: 1}
          - {labels: '{alertname="MarmotElections", job="a"}', value: 1}
  - name: a node that restarts all the time, so that every other scrape fails
    interval: 1m
    input_series:
      - {series: marmot_ready, values: 0 stale 0 stale 0 stale 0 stale 0 stale 0 stale}
      - {series: marmot_sink_failing, values: 1 stale 1 stale 1 stale 1 stale 1 stale 1 stale}
      - {series: marmot_held_rows, values: 1 stale 1 stale 1 stale 1 stale 1 stale 1 stale}
      - {series: marmot_rolled_back_rows_total, values: 7 stale 0 stale 0 stale 0 stale 0 stale 0 stale}
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - {labels: '{alertname="MarmotNodeNotReady"}', value: 1}
          - {labels: '{alertname="MarmotSinkFailing"}', value: 1}
          - {labels: '{alertname="MarmotHeldRows"}', value: 1}
          - {labels: '{alertname="MarmotRolledBack"}', value: 1}
