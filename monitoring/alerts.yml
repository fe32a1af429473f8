# Alerts for Prometheus. docs/monitoring.md says what to do about each.
groups:
  - name: raftkv
    rules:
      # Every node reports the whole cluster's problems, so these rules drop the instance label.
      - alert: RaftkvMemberDown
        # To an isolated node, all others seem down.
        expr: >-
          max without (instance, problem) (
            raftkv_cluster_problem{problem="member_down"}
            unless ignoring (problem, member, state) raftkv_cluster_health{state="unavailable"} == 1
          )
          or up{job=~".*raftkv.*"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.member }}Node {{ . }} is down{{ else }}{{ $labels.instance }} cannot be scraped{{ end }}"
      - alert: RaftkvNoQuorum
        expr: >-
          max without (instance, state) (raftkv_cluster_health{state="unavailable"}) == 1
          unless max without (instance, state) (raftkv_cluster_health{state=~"healthy|degraded"}) == 1
          or max without (instance) (up{job=~".*raftkv.*"}) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ if $value }}The cluster has no quorum: writes fail{{ else }}No node can be scraped{{ end }}"
      - alert: RaftkvLoopStalled
        expr: max without (instance, problem) (raftkv_cluster_problem{problem="loop_stalled"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The event loop of node {{ $labels.member }} is stalled"
      - alert: RaftkvMemberLags
        expr: max without (instance, problem) (raftkv_cluster_problem{problem="member_lagging"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.member }} is more than a second behind the leader"
      - alert: RaftkvDiskFull
        expr: max without (instance, problem) (raftkv_cluster_problem{problem="disk_full"})
        labels: {severity: critical}
        annotations:
          summary: "Node {{ $labels.member }} is out of disk space"
      - alert: RaftkvStoreFull
        expr: max without (instance, problem) (raftkv_cluster_problem{problem="store_full"})
        labels: {severity: critical}
        annotations:
          summary: "The store is full: delete keys, or raise KV_HEAP or the quota"
      - alert: RaftkvCertificateEnds
        expr: max without (instance, problem) (raftkv_cluster_problem{problem="certificate_expiring"})
        labels: {severity: warning}
        annotations:
          summary: "The certificate of node {{ $labels.member }} expires within 30 days"
      - alert: RaftkvBackupOverdue
        expr: max without (instance, problem) (raftkv_cluster_problem{problem="backup_overdue"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The last backup is too old: check the backup job"
      - alert: RaftkvArchiveBehind
        expr: max without (instance, problem) (raftkv_cluster_problem{problem="archive_behind"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The archiver is down, or more than a minute behind"
      - alert: RaftkvArchiveIncomplete
        expr: max without (instance, problem) (raftkv_cluster_problem{problem="archive_incomplete"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The archive has a gap or a damaged file, or records no times"
      - alert: RaftkvCopyBehind
        expr: max without (instance, problem) (raftkv_cluster_problem{problem="copy_behind"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The off-site copy is more than a minute behind"

      # The remaining rules use each node's own metrics.
      - alert: RaftkvNoLeader
        # A node that does not vote can lose the leader while the cluster is fine.
        expr: raftkv_has_leader == 0 unless ignoring (role) raftkv_role{role!~"voter|wiped"}
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no leader"
      - alert: RaftkvNodeNotReady
        expr: raftkv_serving == 0 unless ignoring (role) raftkv_role{role=~"learner|joining|removed|suspended"}
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is not ready for clients"
      - alert: RaftkvNodeUnhealthy
        # RaftkvLearnerStuck and RaftkvNodeNotMember cover these roles.
        expr: >-
          raftkv_healthy == 0
          unless ignoring (condition, role) raftkv_role{role=~"learner|joining|removed|suspended"}
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: {{ $labels.condition }}"
      - alert: RaftkvLeaderChangesOften
        expr: increase(raftkv_leader_changes_total[15m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} saw {{ $value | humanize }} leader changes in 15 minutes"
      # The next two use the leader's view, without its instance label so that an election does not reset them.
      - alert: RaftkvLearnerStuck
        expr: >-
          max without (instance) (
            raftkv_member_role{role=~"learner|wiped"} and ignoring (member, role) raftkv_is_leader == 1
          )
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.member }} has waited 15 minutes to become a voter: see kv-cli member list"
      - alert: RaftkvEvenVoterCount
        expr: max without (instance) (raftkv_voters and raftkv_voters % 2 == 0 and raftkv_is_leader == 1)
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} voters tolerate no more failures than one fewer: add or remove a member"
      - alert: RaftkvNodeNotMember
        expr: raftkv_role{role=~"joining|removed|suspended"}
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is running but is not a member ({{ $labels.role }}): see its log"
      - alert: RaftkvDiskSlow
        expr: >-
          histogram_quantile(0.99, sum by (instance, le) (rate(raftkv_disk_force_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The fsync p99 of {{ $labels.instance }} is {{ $value | humanizeDuration }}"
      - alert: RaftkvDiskFillsUp
        expr: raftkv_disk_free_bytes < 2 * raftkv_log_bytes + 1e9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B left on its disk"
      - alert: RaftkvDataNearLimit
        expr: raftkv_data_bytes > 0.8 * raftkv_max_data_bytes
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} holds {{ $value | humanize1024 }}B of data, over 80% of its memory limit"
      - alert: RaftkvDataNearQuota
        expr: raftkv_live_bytes > 0.8 * (raftkv_quota_bytes > 0)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses over 80% of its data quota: see kv-cli limits"
      - alert: RaftkvHistoryShort
        expr: raftkv_history_age_seconds < 120 and raftkv_history_retention_seconds >= 300
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has under two minutes of history: see kv-cli limits and the free disk space"
      - alert: RaftkvValuesDamaged
        expr: raftkv_values_damaged > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot repair {{ $value }} damaged values: see its log"
      - alert: RaftkvValuesRepaired
        expr: increase(raftkv_values_repaired_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has repaired damaged values: check its disk"
      - alert: RaftkvSnapshotDamaged
        expr: increase(raftkv_snapshots_damaged_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has found a damaged snapshot: check its disk"
      - alert: RaftkvCertificateEndsThisWeek
        expr: raftkv_certificate_end_seconds - time() < 7 * 86400
        labels: {severity: critical}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
      - alert: RaftkvClientCertificateEnds
        expr: raftkv_client_certificates_expiring > 0
        labels: {severity: warning}
        annotations:
          summary: "A client of {{ $labels.instance }} has a certificate that expires soon: the node's log names it"
      - alert: RaftkvCallsFail
        # Other gRPC servers export the same metric; raftkv_serving selects raft-kv under any job name.
        # Redirects to the leader are not failures.
        expr: >-
          sum by (job, instance) (rate(grpc_server_handled_total{grpc_code=~"Unavailable|Internal|Unknown|DataLoss|ResourceExhausted|DeadlineExceeded"}[5m]))
          - sum by (job, instance) (rate(raftkv_redirects_total[5m]))
          > 0.05 * sum by (job, instance) (rate(grpc_server_handled_total[5m]))
          and on (job, instance) raftkv_serving
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Over 5% of the calls to {{ $labels.instance }} fail"
      - alert: RaftkvRequestsQueue
        expr: >-
          histogram_quantile(0.9, sum by (instance, le) (rate(raftkv_request_queue_seconds_bucket[5m]))) > 0.25
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A tenth of the requests to {{ $labels.instance }} wait {{ $value | humanizeDuration }} for their turn"
      - alert: RaftkvConnectionsNearLimit
        expr: raftkv_client_connections > 0.8 * raftkv_max_client_connections
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize }} connections, over 80% of its limit"
      - alert: RaftkvClientIdsRunningOut
        expr: max without (instance) (raftkv_client_ids_used_ratio) >= 0.5
        labels: {severity: warning}
        annotations:
          summary: "Client ids without session_start are {{ $value | humanizePercentage }} used up: use one id per process, send session_start, or see 'kv-cli help forget-client-ids'"
