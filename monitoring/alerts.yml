# Alerts for Prometheus. docs/monitoring.md says what to do about each.
groups:
  - name: raftkv
    rules:
      - alert: RaftkvMemberDown
        expr: up{job=~".*raftkv.*"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
      - alert: RaftkvNoLeader
        # A node that does not vote can lose the leader while the cluster is fine.
        expr: raftkv_has_leader == 0 unless ignoring (role) raftkv_role{role!~"voter|wiped"}
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} knows no leader"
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
          summary: "{{ $labels.instance }} saw {{ $value | humanize }} new leaders in 15 minutes"
      - alert: RaftkvMemberLags
        expr: raftkv_member_lag_entries > 10000 unless ignoring (role) raftkv_member_role{role="learner"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.member }} is {{ $value | humanize }} entries behind"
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
          summary: "The disk of {{ $labels.instance }} takes {{ $value | humanizeDuration }} to make a write durable"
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
          summary: "{{ $labels.instance }} holds {{ $value | humanize1024 }}B of data, and will only take deletes soon"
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
      - alert: RaftkvStoreFull
        expr: raftkv_store_full == 1
        labels: {severity: critical}
        annotations:
          summary: "The store of {{ $labels.instance }} is full: delete keys, or raise KV_HEAP or the quota"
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
      - alert: RaftkvCertificateEnds
        expr: raftkv_certificate_end_seconds - time() < 30 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}"
      - alert: RaftkvCertificateEndsThisWeek
        expr: raftkv_certificate_end_seconds - time() < 7 * 86400
        labels: {severity: critical}
        annotations:
          summary: "The certificate of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}"
      - alert: RaftkvCallsFail
        expr: >-
          sum by (instance) (rate(grpc_server_handled_total{grpc_code=~"Unavailable|Internal|Unknown|DataLoss|ResourceExhausted|DeadlineExceeded"}[5m]))
          > 0.05 * sum by (instance) (rate(grpc_server_handled_total[5m]))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "More than 5 % of the calls to {{ $labels.instance }} fail"
      - alert: RaftkvConnectionsNearLimit
        expr: raftkv_client_connections > 0.8 * raftkv_max_client_connections
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize }} clients, and will refuse more soon"
