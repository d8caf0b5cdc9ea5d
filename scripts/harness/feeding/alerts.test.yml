# Unit tests of the alert rules, for `promtool test rules`. scripts/check feed runs them.
rule_files:
  - ../../../docs/operations/marmot-alerts.yml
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
