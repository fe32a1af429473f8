# Each alert fires in its case, and is silent before. Run: promtool test rules monitoring/alerts_test.yml
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'up{instance="kv1:9101",job="raftkv"}', values: '1x4 0x10'}
    alert_rule_test:
      - {eval_time: 1m, alertname: RaftkvMemberDown, exp_alerts: []}
      - eval_time: 8m
        alertname: RaftkvMemberDown
        exp_alerts:
          - exp_labels: {instance: "kv1:9101", job: "raftkv", severity: "warning"}
            exp_annotations: {summary: "kv1:9101 does not answer"}
  - interval: 1m
    input_series:
      - {series: 'raftkv_has_leader{instance="kv1:9101",job="raftkv"}', values: '1x4 0x10'}
    alert_rule_test:
      - {eval_time: 1m, alertname: RaftkvNoLeader, exp_alerts: []}
      - eval_time: 8m
        alertname: RaftkvNoLeader
        exp_alerts:
          - exp_labels: {instance: "kv1:9101", job: "raftkv", severity: "critical"}
            exp_annotations: {summary: "kv1:9101 knows no leader"}
  - interval: 1m
    input_series:
      - {series: 'raftkv_healthy{condition="disk full",instance="kv1:9101",job="raftkv"}', values: '0x10'}
    alert_rule_test:
      - {eval_time: 1m, alertname: RaftkvNodeUnhealthy, exp_alerts: []}
      - eval_time: 8m
        alertname: RaftkvNodeUnhealthy
        exp_alerts:
          - exp_labels: {instance: "kv1:9101", job: "raftkv", condition: "disk full", severity: "critical"}
            exp_annotations: {summary: "kv1:9101: disk full"}
  - interval: 1m
    input_series:
      - {series: 'raftkv_leader_changes_total{instance="kv1:9101",job="raftkv"}', values: '1x4 1+1x20'}
    alert_rule_test:
      - {eval_time: 1m, alertname: RaftkvLeaderChangesOften, exp_alerts: []}
      - eval_time: 20m
        alertname: RaftkvLeaderChangesOften
        exp_alerts:
          - exp_labels: {instance: "kv1:9101", job: "raftkv", severity: "warning"}
            exp_annotations: {summary: "kv1:9101 saw 15 new leaders in 15 minutes"}
  - interval: 1m
    input_series:
      - {series: 'raftkv_member_lag_entries{member="3",instance="kv1:9101",job="raftkv"}', values: '0x4 20000x20'}
    alert_rule_test:
      - {eval_time: 1m, alertname: RaftkvMemberLags, exp_alerts: []}
      - eval_time: 20m
        alertname: RaftkvMemberLags
        exp_alerts:
          - exp_labels: {instance: "kv1:9101", job: "raftkv", member: "3", severity: "warning"}
            exp_annotations: {summary: "Node 3 is 20k entries behind"}
  - interval: 1m
    input_series:
      - {series: 'raftkv_disk_force_seconds_bucket{le="0.064",instance="kv1:9101",job="raftkv"}', values: '0x40'}
      - {series: 'raftkv_disk_force_seconds_bucket{le="0.256",instance="kv1:9101",job="raftkv"}', values: '0+100x40'}
      - {series: 'raftkv_disk_force_seconds_bucket{le="+Inf",instance="kv1:9101",job="raftkv"}', values: '0+100x40'}
    alert_rule_test:
      - {eval_time: 1m, alertname: RaftkvDiskSlow, exp_alerts: []}
      - eval_time: 30m
        alertname: RaftkvDiskSlow
        exp_alerts:
          - exp_labels: {instance: "kv1:9101", severity: "warning"}
            exp_annotations: {summary: "The disk of kv1:9101 takes 254.1ms to make a write durable"}
  - interval: 1m
    input_series:
      - {series: 'raftkv_disk_free_bytes{instance="kv1:9101",job="raftkv"}', values: '5e9x4 1073741824x20'}
      - {series: 'raftkv_log_bytes{instance="kv1:9101",job="raftkv"}', values: '1e8x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: RaftkvDiskFillsUp, exp_alerts: []}
      - eval_time: 20m
        alertname: RaftkvDiskFillsUp
        exp_alerts:
          - exp_labels: {instance: "kv1:9101", job: "raftkv", severity: "warning"}
            exp_annotations: {summary: "kv1:9101 has 1GiB left on its disk"}
  - interval: 1m
    input_series:
      - {series: 'raftkv_data_bytes{instance="kv1:9101",job="raftkv"}', values: '10x4 1073741824x20'}
      - {series: 'raftkv_max_data_bytes{instance="kv1:9101",job="raftkv"}', values: '1.1e9x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: RaftkvDataNearLimit, exp_alerts: []}
      - eval_time: 20m
        alertname: RaftkvDataNearLimit
        exp_alerts:
          - exp_labels: {instance: "kv1:9101", job: "raftkv", severity: "warning"}
            exp_annotations: {summary: "kv1:9101 holds 1GiB of data, and will only take deletes soon"}
  - interval: 1m
    input_series:
      - {series: 'raftkv_store_full{instance="kv1:9101",job="raftkv"}', values: '0x4 1x4'}
    alert_rule_test:
      - {eval_time: 1m, alertname: RaftkvStoreFull, exp_alerts: []}
      - eval_time: 6m
        alertname: RaftkvStoreFull
        exp_alerts:
          - exp_labels: {instance: "kv1:9101", job: "raftkv", severity: "critical"}
            exp_annotations: {summary: "The store of kv1:9101 is full: delete keys, or raise KV_HEAP or the quota"}
  - interval: 1m
    input_series:
      - {series: 'raftkv_live_bytes{instance="kv1:9101",job="raftkv"}', values: '90x20'}
      - {series: 'raftkv_quota_bytes{instance="kv1:9101",job="raftkv"}', values: '0x9 100x10'}
    alert_rule_test:
      - {eval_time: 8m, alertname: RaftkvDataNearQuota, exp_alerts: []}
      - eval_time: 18m
        alertname: RaftkvDataNearQuota
        exp_alerts:
          - exp_labels: {instance: "kv1:9101", job: "raftkv", severity: "warning"}
            exp_annotations: {summary: "kv1:9101 uses over 80% of its data quota: see kv-cli limits"}
  - interval: 1m
    input_series:
      - {series: 'raftkv_history_age_seconds{instance="kv1:9101",job="raftkv"}', values: '0+60x19 30x20'}
      - {series: 'raftkv_history_retention_seconds{instance="kv1:9101",job="raftkv"}', values: '600x40'}
    alert_rule_test:
      - {eval_time: 18m, alertname: RaftkvHistoryShort, exp_alerts: []}
      - eval_time: 38m
        alertname: RaftkvHistoryShort
        exp_alerts:
          - exp_labels: {instance: "kv1:9101", job: "raftkv", severity: "warning"}
            exp_annotations: {summary: "kv1:9101 has under two minutes of history: see kv-cli limits and the free disk space"}
  # The clock of these tests begins at 0.
  - interval: 1h
    input_series:
      - {series: 'raftkv_certificate_end_seconds{instance="kv1:9101",job="raftkv"}', values: '3456000x1000'}
    alert_rule_test:
      - {eval_time: 9d, alertname: RaftkvCertificateEnds, exp_alerts: []}
      - {eval_time: 32d, alertname: RaftkvCertificateEndsThisWeek, exp_alerts: []}
      - eval_time: 11d
        alertname: RaftkvCertificateEnds
        exp_alerts:
          - exp_labels: {instance: "kv1:9101", job: "raftkv", severity: "warning"}
            exp_annotations: {summary: "The certificate of kv1:9101 ends in 29d 0h 0m 0s"}
      - eval_time: 34d
        alertname: RaftkvCertificateEndsThisWeek
        exp_alerts:
          - exp_labels: {instance: "kv1:9101", job: "raftkv", severity: "critical"}
            exp_annotations: {summary: "The certificate of kv1:9101 ends in 6d 0h 0m 0s"}
  - interval: 1m
    input_series:
      - {series: 'grpc_server_handled_total{grpc_code="OK",instance="kv1:9101",job="raftkv"}', values: '0+90x40'}
      - {series: 'grpc_server_handled_total{grpc_code="Unavailable",instance="kv1:9101",job="raftkv"}', values: '0x5 0+10x35'}
    alert_rule_test:
      - {eval_time: 1m, alertname: RaftkvCallsFail, exp_alerts: []}
      - eval_time: 30m
        alertname: RaftkvCallsFail
        exp_alerts:
          - exp_labels: {instance: "kv1:9101", severity: "warning"}
            exp_annotations: {summary: "More than 5 % of the calls to kv1:9101 fail"}
  - interval: 1m
    input_series:
      - {series: 'raftkv_client_connections{instance="kv1:9101",job="raftkv"}', values: '5x4 900x20'}
      - {series: 'raftkv_max_client_connections{instance="kv1:9101",job="raftkv"}', values: '1000x24'}
    alert_rule_test:
      - {eval_time: 1m, alertname: RaftkvConnectionsNearLimit, exp_alerts: []}
      - eval_time: 20m
        alertname: RaftkvConnectionsNearLimit
        exp_alerts:
          - exp_labels: {instance: "kv1:9101", job: "raftkv", severity: "warning"}
            exp_annotations: {summary: "kv1:9101 has 900 clients, and will refuse more soon"}
  - interval: 1m
    input_series:
      - {series: 'raftkv_values_damaged{instance="kv1:9101",job="raftkv"}', values: '0x4 3x10 0x10'}
      - {series: 'raftkv_values_repaired_total{instance="kv1:9101",job="raftkv"}', values: '0x15 3x80'}
    alert_rule_test:
      - {eval_time: 7m, alertname: RaftkvValuesDamaged, exp_alerts: []}
      - eval_time: 12m
        alertname: RaftkvValuesDamaged
        exp_alerts:
          - exp_labels: {instance: "kv1:9101", job: "raftkv", severity: "critical"}
            exp_annotations: {summary: "kv1:9101 cannot repair 3 damaged values: see its log"}
      - eval_time: 20m
        alertname: RaftkvValuesRepaired
        exp_alerts:
          - exp_labels: {instance: "kv1:9101", job: "raftkv", severity: "warning"}
            exp_annotations: {summary: "kv1:9101 has repaired damaged values: check its disk"}
      - {eval_time: 90m, alertname: RaftkvValuesRepaired, exp_alerts: []}
