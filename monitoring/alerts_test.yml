# Each alert fires in its case, and is silent before. Run: promtool test rules monitoring/alerts_test.yml
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'up{instance="kv1:9101",job="raftkv"}', values: '1x4 0x10'}
      - {series: 'up{instance="kv2:9101",job="raftkv"}', values: '1x9 0x5'}
    alert_rule_test:
      - {eval_time: 1m, alertname: RaftkvMemberDown, exp_alerts: []}
      - eval_time: 8m
        alertname: RaftkvMemberDown
        exp_alerts:
          - exp_labels: {instance: "kv1:9101", job: "raftkv", severity: "warning"}
            exp_annotations: {summary: "kv1:9101 cannot be scraped"}
      - {eval_time: 8m, alertname: RaftkvNoQuorum, exp_alerts: []}
      - eval_time: 12m
        alertname: RaftkvNoQuorum
        exp_alerts:
          - exp_labels: {job: "raftkv", severity: "critical"}
            exp_annotations: {summary: "No node can be scraped"}
  - interval: 1m
    input_series:
      - {series: 'raftkv_has_leader{instance="kv1:9101",job="raftkv"}', values: '1x4 0x10'}
    alert_rule_test:
      - {eval_time: 1m, alertname: RaftkvNoLeader, exp_alerts: []}
      - eval_time: 8m
        alertname: RaftkvNoLeader
        exp_alerts:
          - exp_labels: {instance: "kv1:9101", job: "raftkv", severity: "critical"}
            exp_annotations: {summary: "kv1:9101 has no leader"}
  - interval: 1m
    input_series:
      - {series: 'raftkv_serving{instance="kv1:9101",job="raftkv"}', values: '1x4 0x10'}
      - {series: 'raftkv_serving{instance="kv4:9101",job="raftkv"}', values: '0x15'}
      - {series: 'raftkv_role{role="joining",instance="kv4:9101",job="raftkv"}', values: '1x15'}
    alert_rule_test:
      - {eval_time: 4m, alertname: RaftkvNodeNotReady, exp_alerts: []}
      - eval_time: 8m
        alertname: RaftkvNodeNotReady
        exp_alerts:
          - exp_labels: {instance: "kv1:9101", job: "raftkv", severity: "warning"}
            exp_annotations: {summary: "kv1:9101 is not ready for clients"}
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
            exp_annotations: {summary: "kv1:9101 saw 15 leader changes in 15 minutes"}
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
            exp_annotations: {summary: "The fsync p99 of kv1:9101 is 254.1ms"}
  - interval: 1m
    input_series:
      - {series: 'raftkv_request_queue_seconds_bucket{le="0.256",instance="kv1:9101",job="raftkv"}', values: '0+100x10 1000x30'}
      - {series: 'raftkv_request_queue_seconds_bucket{le="0.512",instance="kv1:9101",job="raftkv"}', values: '0+100x10 1000x30'}
      - {series: 'raftkv_request_queue_seconds_bucket{le="1.024",instance="kv1:9101",job="raftkv"}', values: '0+100x40'}
      - {series: 'raftkv_request_queue_seconds_bucket{le="+Inf",instance="kv1:9101",job="raftkv"}', values: '0+100x40'}
    alert_rule_test:
      - {eval_time: 10m, alertname: RaftkvRequestsQueue, exp_alerts: []}
      - eval_time: 30m
        alertname: RaftkvRequestsQueue
        exp_alerts:
          - exp_labels: {instance: "kv1:9101", severity: "warning"}
            exp_annotations: {summary: "A tenth of the requests to kv1:9101 wait 972.8ms for their turn"}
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
            exp_annotations: {summary: "kv1:9101 holds 1GiB of data, over 80% of its memory limit"}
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
  # The clock of these tests begins at 0, and the certificate expires after 7 days and 10 minutes.
  - interval: 1m
    input_series:
      - {series: 'raftkv_certificate_end_seconds{instance="kv1:9101",job="raftkv"}', values: '605400x20'}
    alert_rule_test:
      - {eval_time: 9m, alertname: RaftkvCertificateEndsThisWeek, exp_alerts: []}
      - eval_time: 11m
        alertname: RaftkvCertificateEndsThisWeek
        exp_alerts:
          - exp_labels: {instance: "kv1:9101", job: "raftkv", severity: "critical"}
            exp_annotations: {summary: "The certificate of kv1:9101 expires in 6d 23h 59m 0s"}
  - interval: 1m
    input_series:
      - {series: 'raftkv_client_certificates_expiring{instance="kv1:9101",job="raftkv"}', values: '0x4 1x5'}
    alert_rule_test:
      - {eval_time: 4m, alertname: RaftkvClientCertificateEnds, exp_alerts: []}
      - eval_time: 6m
        alertname: RaftkvClientCertificateEnds
        exp_alerts:
          - exp_labels: {instance: "kv1:9101", job: "raftkv", severity: "warning"}
            exp_annotations: {summary: "A client of kv1:9101 has a certificate that expires soon: the node's log names it"}
  - interval: 1m
    input_series:
      - {series: 'grpc_server_handled_total{grpc_code="OK",instance="kv1:9101",job="raftkv"}', values: '0+90x40'}
      - {series: 'grpc_server_handled_total{grpc_code="Unavailable",instance="kv1:9101",job="raftkv"}', values: '0x5 0+10x35'}
      - {series: 'raftkv_redirects_total{instance="kv1:9101",job="raftkv"}', values: '0x40'}
      - {series: 'raftkv_serving{instance="kv1:9101",job="raftkv"}', values: '1x40'}
      - {series: 'grpc_server_handled_total{grpc_code="Unavailable",instance="shop:80",job="shop"}', values: '0+10x40'}
      # A follower that only redirects its clients.
      - {series: 'grpc_server_handled_total{grpc_code="Unavailable",instance="kv2:9101",job="raftkv"}', values: '0+10x40'}
      - {series: 'raftkv_redirects_total{instance="kv2:9101",job="raftkv"}', values: '0+10x40'}
      - {series: 'raftkv_serving{instance="kv2:9101",job="raftkv"}', values: '1x40'}
    alert_rule_test:
      - {eval_time: 1m, alertname: RaftkvCallsFail, exp_alerts: []}
      - eval_time: 30m
        alertname: RaftkvCallsFail
        exp_alerts:
          - exp_labels: {instance: "kv1:9101", job: "raftkv", severity: "warning"}
            exp_annotations: {summary: "Over 5% of the calls to kv1:9101 fail"}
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
            exp_annotations: {summary: "kv1:9101 has 900 connections, over 80% of its limit"}
  - interval: 1m
    input_series:
      - {series: 'raftkv_values_damaged{instance="kv1:9101",job="raftkv"}', values: '0x4 3x10 0x10'}
      - {series: 'raftkv_values_repaired_total{instance="kv1:9101",job="raftkv"}', values: '0x15 3x80'}
      - {series: 'raftkv_snapshots_damaged_total{instance="kv1:9101",job="raftkv"}', values: '0x15 1x80'}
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
      - eval_time: 20m
        alertname: RaftkvSnapshotDamaged
        exp_alerts:
          - exp_labels: {instance: "kv1:9101", job: "raftkv", severity: "warning"}
            exp_annotations: {summary: "kv1:9101 has found a damaged snapshot: check its disk"}
      - {eval_time: 90m, alertname: RaftkvSnapshotDamaged, exp_alerts: []}
  # Node 4 is stuck across an election, 5 is promoted in time, 6 is a replica, and 3 is wiped. Only the
  # outdated view of a follower has node 7.
  - interval: 1m
    input_series:
      - {series: 'raftkv_is_leader{instance="kv1:9101",job="raftkv"}', values: '1x9 0x20'}
      - {series: 'raftkv_is_leader{instance="kv2:9101",job="raftkv"}', values: '0x9 1x20'}
      - {series: 'raftkv_is_leader{instance="kv8:9101",job="raftkv"}', values: '0x30'}
      - {series: 'raftkv_member_role{member="4",role="learner",instance="kv1:9101",job="raftkv"}', values: '1x30'}
      - {series: 'raftkv_member_role{member="4",role="learner",instance="kv2:9101",job="raftkv"}', values: '1x20 stale'}
      - {series: 'raftkv_member_role{member="5",role="learner",instance="kv1:9101",job="raftkv"}', values: '1x5 stale'}
      - {series: 'raftkv_member_role{member="6",role="replica",instance="kv2:9101",job="raftkv"}', values: '1x30'}
      - {series: 'raftkv_member_role{member="3",role="wiped",instance="kv2:9101",job="raftkv"}', values: '_x10 1x20'}
      - {series: 'raftkv_member_role{member="7",role="learner",instance="kv8:9101",job="raftkv"}', values: '1x30'}
    alert_rule_test:
      - {eval_time: 14m, alertname: RaftkvLearnerStuck, exp_alerts: []}
      - eval_time: 16m
        alertname: RaftkvLearnerStuck
        exp_alerts:
          - exp_labels: {job: "raftkv", member: "4", role: "learner", severity: "warning"}
            exp_annotations: {summary: "Node 4 has waited 15 minutes to become a voter: see kv-cli member list"}
      - eval_time: 28m
        alertname: RaftkvLearnerStuck
        exp_alerts:
          - exp_labels: {job: "raftkv", member: "3", role: "wiped", severity: "warning"}
            exp_annotations: {summary: "Node 3 has waited 15 minutes to become a voter: see kv-cli member list"}
  # The cluster passes through four voters on its way to five, and later stays at four. Node 2 is cut off.
  - interval: 1m
    input_series:
      - {series: 'raftkv_is_leader{instance="kv1:9101",job="raftkv"}', values: '1x200'}
      - {series: 'raftkv_is_leader{instance="kv2:9101",job="raftkv"}', values: '0x200'}
      - {series: 'raftkv_voters{instance="kv1:9101",job="raftkv"}', values: '3x9 4x29 5x59 4x100'}
      - {series: 'raftkv_voters{instance="kv2:9101",job="raftkv"}', values: '3x9 4x190'}
    alert_rule_test:
      - {eval_time: 39m, alertname: RaftkvEvenVoterCount, exp_alerts: []}
      - {eval_time: 159m, alertname: RaftkvEvenVoterCount, exp_alerts: []}
      - eval_time: 161m
        alertname: RaftkvEvenVoterCount
        exp_alerts:
          - exp_labels: {job: "raftkv", severity: "warning"}
            exp_annotations: {summary: "4 voters tolerate no more failures than one fewer: add or remove a member"}
  # None of these nodes knows a leader or serves. Only the voter means an outage.
  - interval: 1m
    input_series:
      - {series: 'raftkv_role{role="voter",instance="kv1:9101",job="raftkv"}', values: '1x20'}
      - {series: 'raftkv_has_leader{instance="kv1:9101",job="raftkv"}', values: '0x20'}
      - {series: 'raftkv_healthy{condition="no leader",instance="kv1:9101",job="raftkv"}', values: '0x20'}
      - {series: 'raftkv_role{role="replica",instance="kv2:9101",job="raftkv"}', values: '1x20'}
      - {series: 'raftkv_has_leader{instance="kv2:9101",job="raftkv"}', values: '0x20'}
      - {series: 'raftkv_healthy{condition="no leader",instance="kv2:9101",job="raftkv"}', values: '0x20'}
      - {series: 'raftkv_role{role="learner",instance="kv3:9101",job="raftkv"}', values: '1x20'}
      - {series: 'raftkv_has_leader{instance="kv3:9101",job="raftkv"}', values: '0x20'}
      - {series: 'raftkv_healthy{condition="joining",instance="kv3:9101",job="raftkv"}', values: '0x20'}
      - {series: 'raftkv_role{role="joining",instance="kv4:9101",job="raftkv"}', values: '1x20'}
      - {series: 'raftkv_has_leader{instance="kv4:9101",job="raftkv"}', values: '0x20'}
      - {series: 'raftkv_healthy{condition="joining",instance="kv4:9101",job="raftkv"}', values: '0x20'}
      - {series: 'raftkv_role{role="removed",instance="kv5:9101",job="raftkv"}', values: '1x20'}
      - {series: 'raftkv_has_leader{instance="kv5:9101",job="raftkv"}', values: '0x20'}
      - {series: 'raftkv_healthy{condition="removed",instance="kv5:9101",job="raftkv"}', values: '0x20'}
      - {series: 'raftkv_role{role="suspended",instance="kv6:9101",job="raftkv"}', values: '1x20'}
      - {series: 'raftkv_has_leader{instance="kv6:9101",job="raftkv"}', values: '0x20'}
      - {series: 'raftkv_healthy{condition="suspended",instance="kv6:9101",job="raftkv"}', values: '0x20'}
    alert_rule_test:
      - eval_time: 10m
        alertname: RaftkvNoLeader
        exp_alerts:
          - exp_labels: {instance: "kv1:9101", job: "raftkv", severity: "critical"}
            exp_annotations: {summary: "kv1:9101 has no leader"}
      - eval_time: 10m
        alertname: RaftkvNodeUnhealthy
        exp_alerts:
          - exp_labels: {instance: "kv1:9101", job: "raftkv", condition: "no leader", severity: "critical"}
            exp_annotations: {summary: "kv1:9101: no leader"}
          - exp_labels: {instance: "kv2:9101", job: "raftkv", condition: "no leader", severity: "critical"}
            exp_annotations: {summary: "kv2:9101: no leader"}
      - {eval_time: 14m, alertname: RaftkvNodeNotMember, exp_alerts: []}
      - eval_time: 16m
        alertname: RaftkvNodeNotMember
        exp_alerts:
          - exp_labels: {instance: "kv4:9101", job: "raftkv", role: "joining", severity: "warning"}
            exp_annotations: {summary: "kv4:9101 is running but is not a member (joining): see its log"}
          - exp_labels: {instance: "kv5:9101", job: "raftkv", role: "removed", severity: "warning"}
            exp_annotations: {summary: "kv5:9101 is running but is not a member (removed): see its log"}
          - exp_labels: {instance: "kv6:9101", job: "raftkv", role: "suspended", severity: "warning"}
            exp_annotations: {summary: "kv6:9101 is running but is not a member (suspended): see its log"}
  # Node 3 is isolated, and from minute 10 on nodes 1 and 2 lose each other too.
  - interval: 1m
    input_series:
      - {series: 'raftkv_cluster_health{state="degraded",instance="kv1:9101",job="raftkv"}', values: '1x9 0x10'}
      - {series: 'raftkv_cluster_health{state="unavailable",instance="kv1:9101",job="raftkv"}', values: '0x9 1x10'}
      - {series: 'raftkv_cluster_problem{problem="member_down",member="3",instance="kv1:9101",job="raftkv"}', values: '1x20'}
      - {series: 'raftkv_cluster_health{state="unavailable",instance="kv3:9101",job="raftkv"}', values: '1x20'}
      - {series: 'raftkv_cluster_problem{problem="member_down",member="1",instance="kv3:9101",job="raftkv"}', values: '1x20'}
    alert_rule_test:
      - eval_time: 8m
        alertname: RaftkvMemberDown
        exp_alerts:
          - exp_labels: {job: "raftkv", member: "3", severity: "warning"}
            exp_annotations: {summary: "Node 3 is down"}
      - {eval_time: 8m, alertname: RaftkvNoQuorum, exp_alerts: []}
      - eval_time: 12m
        alertname: RaftkvNoQuorum
        exp_alerts:
          - exp_labels: {job: "raftkv", severity: "critical"}
            exp_annotations: {summary: "The cluster has no quorum: writes fail"}
  # Two nodes report the same problem, and one alert fires.
  - interval: 1m
    input_series:
      - {series: 'raftkv_cluster_problem{problem="member_lagging",member="3",instance="kv1:9101",job="raftkv"}', values: '1x10'}
      - {series: 'raftkv_cluster_problem{problem="member_lagging",member="3",instance="kv2:9101",job="raftkv"}', values: '1x10'}
      - {series: 'raftkv_cluster_problem{problem="loop_stalled",member="4",instance="kv1:9101",job="raftkv"}', values: '_x4 1x6'}
      - {series: 'raftkv_cluster_problem{problem="disk_full",member="5",instance="kv1:9101",job="raftkv"}', values: '_x4 1x6'}
      - {series: 'raftkv_cluster_problem{problem="store_full",instance="kv1:9101",job="raftkv"}', values: '_x4 1x6'}
      - {series: 'raftkv_cluster_problem{problem="certificate_expiring",member="2",instance="kv1:9101",job="raftkv"}', values: '_x4 1x6'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 3m, exp_samples: []}
    alert_rule_test:
      - eval_time: 8m
        alertname: RaftkvMemberLags
        exp_alerts:
          - exp_labels: {job: "raftkv", member: "3", severity: "warning"}
            exp_annotations: {summary: "Node 3 is more than a second behind the leader"}
      - eval_time: 8m
        alertname: RaftkvLoopStalled
        exp_alerts:
          - exp_labels: {job: "raftkv", member: "4", severity: "critical"}
            exp_annotations: {summary: "The event loop of node 4 is stalled"}
      - eval_time: 8m
        alertname: RaftkvDiskFull
        exp_alerts:
          - exp_labels: {job: "raftkv", member: "5", severity: "critical"}
            exp_annotations: {summary: "Node 5 is out of disk space"}
      - eval_time: 8m
        alertname: RaftkvStoreFull
        exp_alerts:
          - exp_labels: {job: "raftkv", severity: "critical"}
            exp_annotations: {summary: "The store is full: delete keys, or raise KV_HEAP or the quota"}
      - eval_time: 8m
        alertname: RaftkvCertificateEnds
        exp_alerts:
          - exp_labels: {job: "raftkv", member: "2", severity: "warning"}
            exp_annotations: {summary: "The certificate of node 2 expires within 30 days"}
  # The backup job is dead. The archiver is down for three minutes, and later for good.
  - interval: 1m
    input_series:
      - {series: 'raftkv_cluster_problem{problem="backup_overdue",instance="kv1:9101",job="raftkv"}', values: '1x20'}
      - {series: 'raftkv_cluster_problem{problem="backup_overdue",instance="kv2:9101",job="raftkv"}', values: '1x20'}
      - {series: 'raftkv_cluster_problem{problem="archive_behind",instance="kv1:9101",job="raftkv"}', values: '1x2 stale _x6 1x10'}
      - {series: 'raftkv_cluster_problem{problem="archive_incomplete",instance="kv1:9101",job="raftkv"}', values: '1x20'}
      - {series: 'raftkv_cluster_problem{problem="copy_behind",instance="kv1:9101",job="raftkv"}', values: '1x20'}
    alert_rule_test:
      - {eval_time: 4m, alertname: RaftkvCopyBehind, exp_alerts: []}
      - eval_time: 8m
        alertname: RaftkvCopyBehind
        exp_alerts:
          - exp_labels: {job: "raftkv", severity: "warning"}
            exp_annotations: {summary: "The off-site copy is more than a minute behind"}
      - eval_time: 8m
        alertname: RaftkvArchiveIncomplete
        exp_alerts:
          - exp_labels: {job: "raftkv", severity: "warning"}
            exp_annotations: {summary: "The archive has a gap or a damaged file, or records no times"}
      - eval_time: 8m
        alertname: RaftkvBackupOverdue
        exp_alerts:
          - exp_labels: {job: "raftkv", severity: "warning"}
            exp_annotations: {summary: "The last backup is too old: check the backup job"}
      - {eval_time: 8m, alertname: RaftkvArchiveBehind, exp_alerts: []}
      - eval_time: 16m
        alertname: RaftkvArchiveBehind
        exp_alerts:
          - exp_labels: {job: "raftkv", severity: "warning"}
            exp_annotations: {summary: "The archiver is down, or more than a minute behind"}
  - interval: 1m
    input_series:
      - {series: 'raftkv_client_ids_used_ratio{instance="kv1:9101",job="raftkv"}', values: '0.49x4 0.6x4 0x4'}
      - {series: 'raftkv_client_ids_used_ratio{instance="kv2:9101",job="raftkv"}', values: '0x14'}
    alert_rule_test:
      - {eval_time: 3m, alertname: RaftkvClientIdsRunningOut, exp_alerts: []}
      - eval_time: 7m
        alertname: RaftkvClientIdsRunningOut
        exp_alerts:
          - exp_labels: {job: "raftkv", severity: "warning"}
            exp_annotations:
              summary: "Client ids without session_start are 60% used up: use one id per process, send session_start, or see 'kv-cli help forget-client-ids'"
      - {eval_time: 12m, alertname: RaftkvClientIdsRunningOut, exp_alerts: []}
