# Alert rules for Prometheus. They expect one job for each ensemble.
# Other programs have series of the same names, so some rules ask for paddock_ready beside them.
groups:
  - name: paddock
    rules:
      - alert: PaddockDown
        expr: up{job=~".*(paddock|zookeeper).*"} == 0 or up == 0 and on (job, instance) last_over_time(paddock_ready[1h])
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} does not answer."}
      - alert: PaddockNotReady
        expr: paddock_ready == 0
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} serves no clients. Its /readyz says why."}
      - alert: PaddockUnavailable
        # A server that is down has no paddock_ready, and a pod that is gone has not even up.
        expr: >-
          max by (job) (up{job=~".*(paddock|zookeeper).*"}) == 0
          or (group by (job) (last_over_time(paddock_ready[1h])) unless on (job) paddock_ready == 1)
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "No server of {{ $labels.job }} is ready."}
      - alert: PaddockVoterMissing
        # Leaders before 0.3.0 lack the first metric, and count only voters in the second.
        expr: >-
          paddock_synced_voting_followers < quorum_size - 1
          or synced_followers < quorum_size - 1 and on (job, instance) paddock_ready
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "A voter does not follow the leader {{ $labels.instance }}."}
      - alert: PaddockServerWithoutVote
        expr: synced_non_voting_followers > 0 and on (job, instance) paddock_ready
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "A server that is no member follows {{ $labels.instance }}. A growth or a shrink has not ended."}
      - alert: PaddockLeadersDoNotLast
        expr: max by (job) (changes(paddock_epoch[15m])) > 3
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.job }} has had {{ $value }} leaders in 15 minutes."}
      - alert: PaddockOtherData
        expr: paddock_tree_differs == 1 or paddock_stays_out == 1 or digest_mismatches_count > 0 and on (job, instance) paddock_ready
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} has other data than its ensemble. Run paddock doctor."}
      - alert: PaddockSecondEnsemble
        expr: paddock_second_ensemble == 1
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} serves beside a second leader of its ensemble. Run paddock doctor, and stop one side."}
      - alert: PaddockSlowDisk
        expr: rate(fsynctime_sum[5m]) / rate(fsynctime_count[5m]) > 100 and on (job, instance) paddock_ready
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The disk of {{ $labels.instance }} delays every write by {{ $value | humanize }} ms."}
      - alert: PaddockDiskFillsUp
        expr: predict_linear(paddock_log_dir_free_bytes[6h], 86400) < 0
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "The log's disk at {{ $labels.instance }} will be full within a day."}
      - alert: PaddockHistoryCut
        expr: paddock_history_cut == 1
        for: 1h
        labels: {severity: info}
        annotations: {summary: "{{ $labels.instance }} lacks room for all of autopurge.history, so undo reaches less far."}
      - alert: PaddockBackupIsOld
        expr: min by (job) (paddock_backup_last_success_age_seconds) > 26 * 3600
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.job }} has had no backup for more than a day."}
      - alert: PaddockBackupTargetIsShared
        expr: max by (job) (paddock_backup_other_histories) > 0
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "The backups of {{ $labels.job }} lie beside those of another ensemble, or of data that it has lost."}
      - alert: PaddockDataNearsLimit
        # The second line is for earlier versions, which lack paddock_data_warning_bytes.
        expr: >-
          sum without (kind) (paddock_data_bytes) > paddock_data_warning_bytes and on (job, instance) paddock_data_warning_bytes > 0
          or sum without (kind) (paddock_data_bytes) > 0.8 * paddock_data_limit_bytes and on (job, instance) paddock_data_limit_bytes > 0
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "The data of {{ $labels.instance }} takes {{ $value | humanize1024 }}B, and nears memory.dataLimit, or else -Xmx, memory.high or the pod's request. paddock top names what has grown."}
      - alert: PaddockRefusesGrowth
        expr: increase(paddock_refused_total[5m]) > 0
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} refuses requests for lack of memory: {{ $labels.why }}."}
      - alert: PaddockMemoryRunsOut
        expr: jvm_memory_bytes_used / jvm_memory_bytes_max > 0.8 and on (job, instance) paddock_ready
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its memory."}
      # These two use the former names of their counters, which earlier versions export too.
      - alert: PaddockRuleHoldsClients
        expr: sum by (job, rule) (rate(paddock_rule_wait_seconds[5m])) > 0.5
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "limit.{{ $labels.rule }} of {{ $labels.job }} holds {{ $value | humanize }} connections: its application asks for more than the rule allows."}
      - alert: PaddockRuleRefusesConnections
        expr: sum by (job, rule) (rate(paddock_rule_connections_refused[5m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "limit.{{ $labels.rule }} of {{ $labels.job }} keeps refusing connections."}
      - alert: PaddockCertificateExpires
        expr: min by (job, instance) ({__name__=~"paddock_(client|quorum)_(certificate|authority)_seconds_left"}) < 30 * 86400
        labels: {severity: warning}
        annotations: {summary: "A certificate or an authority of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}."}
