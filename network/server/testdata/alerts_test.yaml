# Tests of ../deploy/alerts.yaml, for `promtool test rules`. Each lists all alerts that fire at some time.
rule_files: [../deploy/alerts.yaml]
evaluation_interval: 15s
tests:
  - name: a healthy server near every threshold, beside a broken program of another kind
    interval: 1m
    input_series:
      - &leader {series: 'quorumlab_leading{job="zookeeper", instance="leader"}', values: 1x120}
      - {series: 'up{job="zookeeper", instance="zk1"}', values: 1x30}
      - {series: 'process_start_time_seconds{job="zookeeper", instance="zk1"}', values: 7x30}
      - {series: 'uptime{job="zookeeper", instance="zk1"}', values: 0+60000x30}
      - {series: 'quorumlab_steps_total{job="zookeeper", instance="zk1"}', values: 0+900x30}
      - {series: 'synced_followers{job="zookeeper", instance="zk1"}', values: 2x30}
      - {series: 'quorum_size{job="zookeeper", instance="zk1"}', values: 3x30}
      - {series: 'quorumlab_elections_won_total{job="zookeeper", instance="zk1"}', values: 1x30}
      - {series: 'digest_mismatches_count{job="zookeeper", instance="zk1"}', values: 0x30}
      - {series: 'quorumlab_fsync_stalled{job="zookeeper", instance="zk1"}', values: 0x30}
      - {series: 'fsynctime_sum{job="zookeeper", instance="zk1"}', values: 0+900x30}
      - {series: 'fsynctime_count{job="zookeeper", instance="zk1"}', values: 0+10x30}
      - {series: 'quorumlab_disk_available_bytes{job="zookeeper", instance="zk1"}', values: 11x30}
      - {series: 'quorumlab_disk_size_bytes{job="zookeeper", instance="zk1"}', values: 100x30}
      - {series: 'open_file_descriptor_count{job="zookeeper", instance="zk1"}', values: 69x30}
      - {series: 'max_file_descriptor_count{job="zookeeper", instance="zk1"}', values: 100x30}
      - {series: 'watch_bytes{job="zookeeper", instance="zk1"}', values: 79x30}
      - {series: 'watch_bytes_limit{job="zookeeper", instance="zk1"}', values: 100x30}
      - {series: 'global_sessions{job="zookeeper", instance="zk1"}', values: 79x30}
      - {series: 'global_sessions_limit{job="zookeeper", instance="zk1"}', values: 100x30}
      - {series: 'process_resident_memory_bytes{job="zookeeper", instance="zk1"}', values: 89x9 95 89x19}
      - {series: 'quorumlab_memory_limit_bytes{job="zookeeper", instance="zk1"}', values: 100x30}
      - {series: 'connection_rejected{job="zookeeper", instance="zk1"}', values: 0x9 1x20}
      - {series: 'quorumlab_certificate_expiry_timestamp_seconds{job="zookeeper", instance="zk1"}', values: 1300000x30}
      - {series: 'tree_bytes{job="zookeeper", instance="zk1"}', values: 69x30}
      - {series: 'tree_bytes_limit{job="zookeeper", instance="zk1"}', values: 100x30}
      - {series: 'tree_quota_refusals_total{job="zookeeper", instance="zk1"}', values: 5x30}
      - {series: 'quorumlab_procedure_in_progress{job="zookeeper", instance="zk1"}', values: 0x9 1x3 0x16}
      - {series: 'quorumlab_awaits_restore{job="zookeeper", instance="zk1"}', values: 1x3 0x26}
      - {series: 'quorumlab_in_doubt_keys{job="zookeeper", instance="zk1"}', values: 9x30}
      - {series: 'quorumlab_in_doubt_oldest_seconds{job="zookeeper", instance="zk1"}', values: 1x30}
      - {series: 'quorumlab_heuristic_damage_transactions{job="zookeeper", instance="zk1"}', values: 0x30}
      - {series: 'updatelatency{job="zookeeper", instance="zk1", quantile="0.99"}', values: 900x30}
      - {series: 'up{job="web", instance="web"}', values: 0x30}
      - {series: 'process_start_time_seconds{job="web", instance="web"}', values: 0+60x30}
    promql_expr_test: [{expr: &fired "group by (alertname, instance) (count_over_time(ALERTS[1h]))", eval_time: 30m, exp_samples: []}]
  - name: three rolling restarts, each time of the leader
    interval: 15s
    input_series:
      - {series: 'up{job="zookeeper", instance="zk1"}', values: 1x3 0x1 1x21 0x1 1x21 0x1 1x66}
      - {series: 'process_start_time_seconds{job="zookeeper", instance="zk1"}', values: 0x5 1x23 2x23 3x66}
      - {series: 'quorumlab_leading{job="zookeeper", instance="zk1"}', values: 1x3 0x16 1x6 0x16 1x6 0x16 1x51}
      - {series: 'up{job="zookeeper", instance="zk2"}', values: 1x11 0x1 1x21 0x1 1x21 0x1 1x58}
      - {series: 'process_start_time_seconds{job="zookeeper", instance="zk2"}', values: 0x13 1x23 2x23 3x58}
      - {series: 'quorumlab_leading{job="zookeeper", instance="zk2"}', values: 0x4 1x6 0x16 1x6 0x16 1x6 0x60}
      - {series: 'up{job="zookeeper", instance="zk3"}', values: 1x19 0x1 1x21 0x1 1x21 0x1 1x50}
      - {series: 'process_start_time_seconds{job="zookeeper", instance="zk3"}', values: 0x21 1x23 2x23 3x50}
      - {series: 'quorumlab_leading{job="zookeeper", instance="zk3"}', values: 0x12 1x6 0x16 1x6 0x16 1x6 0x52}
      - {series: 'synced_followers{job="zookeeper", instance="zk1"}', values: 2x3 1x1 2x5 1x1 2x5 1x1 2x5 1x1 2x5 1x1 2x5 1x1 2x5 1x1 2x5 1x1 2x5 1x1 2x50}
      - {series: 'quorum_size{job="zookeeper", instance="zk1"}', values: 3x120}
    promql_expr_test: [{expr: *fired, eval_time: 30m, exp_samples: []}]
  - name: servers that are down, were never scraped, or miss every third scrape
    interval: 1m
    input_series:
      - *leader
      - {series: 'up{job="zookeeper", instance="zk1"}', values: 1x9 0x20}
      - {series: 'up{job="quorumlab-raft", instance="kv1"}', values: 0x30}
      - {series: 'up{job="zookeeper", instance="zk2"}', values: 1 1 0 1 1 0 1 1 0 1x20}
      - {series: 'up{job="shards", instance="db1"}', values: 1 0x29}
      - {series: 'quorumlab_leading{job="shards", instance="db1"}', values: 0 stale}
    promql_expr_test:
      - expr: *fired
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="ServerDown", instance="zk1"}', value: 1}
          - {labels: '{alertname="ServerDown", instance="kv1"}', value: 1}
          - {labels: '{alertname="ServerDown", instance="zk2"}', value: 1}
          - {labels: '{alertname="ServerDown", instance="db1"}', value: 1}
  - name: crash loops that miss no scrape
    interval: 1m
    input_series:
      - *leader
      - {series: 'up{job="zookeeper", instance="zk1"}', values: 1x30}
      - {series: 'uptime{job="zookeeper", instance="zk1"}', values: 9 1 9 1 9 1 9 1}
      - {series: 'up{job="shards", instance="db1"}', values: 1x30}
      - {series: 'quorumlab_leading{job="shards", instance="db1"}', values: 0x30}
      - {series: 'process_start_time_seconds{job="shards", instance="db1"}', values: 1x5 2x5 3x5 4x5 5x5}
      - {series: 'up{job="bank", instance="app1"}', values: 1x30}
      - {series: 'quorumlab_leading{job="bank", instance="app1"}', values: 0x30}
      - {series: 'quorumlab_steps_total{job="bank", instance="app1"}', values: 9 1 9 1 9 1 9 1}
    promql_expr_test:
      - expr: *fired
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="ServerKeepsRestarting", instance="zk1"}', value: 1}
          - {labels: '{alertname="ServerKeepsRestarting", instance="db1"}', value: 1}
          - {labels: '{alertname="ServerKeepsRestarting", instance="app1"}', value: 1}
  - name: a leader that comes and goes
    interval: 15s
    input_series:
      - {series: 'quorumlab_leading{job="zookeeper", instance="zk1"}', values: 1 0 0 1 0 0 1 0 0 1x110}
    promql_expr_test: [{expr: *fired, eval_time: 30m, exp_samples: [{labels: '{alertname="ZooKeeperNoLeader"}', value: 1}]}]
  - name: a follower that is missing under changing leaders
    interval: 1m
    input_series:
      - *leader
      - {series: 'synced_followers{job="zookeeper", instance="zk1"}', values: 1x3 stale}
      - {series: 'quorum_size{job="zookeeper", instance="zk1"}', values: 3x30}
      - {series: 'synced_followers{job="zookeeper", instance="zk2"}', values: _x5 1x3 stale}
      - {series: 'quorum_size{job="zookeeper", instance="zk2"}', values: 3x30}
    promql_expr_test: [{expr: *fired, eval_time: 30m, exp_samples: [{labels: '{alertname="ZooKeeperFollowerMissing"}', value: 1}]}]
  - name: faults that need to be seen only once
    interval: 1m
    input_series:
      - *leader
      - {series: 'quorumlab_elections_won_total{job="zookeeper", instance="zk1"}', values: 0 1 2 3x27}
      - {series: 'digest_mismatches_count{job="zookeeper", instance="zk1"}', values: 0 1 0x28}
      - {series: 'quorumlab_fsync_stalled{job="zookeeper", instance="zk1"}', values: 0 1 0x28}
      - {series: 'quorumlab_certificate_expiry_timestamp_seconds{job="zookeeper", instance="zk1"}', values: 1200000x30}
      - {series: 'tree_bytes{job="zookeeper", instance="zk1"}', values: 71x30}
      - {series: 'tree_bytes_limit{job="zookeeper", instance="zk1"}', values: 100x30}
      - {series: 'tree_quota_refusals_total{job="zookeeper", instance="zk1"}', values: 0x9 1x20}
    promql_expr_test:
      - expr: *fired
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="ZooKeeperFrequentElections", instance="zk1"}', value: 1}
          - {labels: '{alertname="ZooKeeperDigestMismatch", instance="zk1"}', value: 1}
          - {labels: '{alertname="ZooKeeperDiskStalled", instance="zk1"}', value: 1}
          - {labels: '{alertname="ZooKeeperCertificateExpires", instance="zk1"}', value: 1}
          - {labels: '{alertname="ZooKeeperTreeNearQuota", instance="zk1"}', value: 1}
          - {labels: '{alertname="ZooKeeperQuotaRefusesWrites", instance="zk1"}', value: 1}
  - name: limits that are near, but never for five minutes on end
    interval: 1m
    input_series:
      - *leader
      - {series: 'quorumlab_disk_available_bytes{job="zookeeper", instance="zk1"}', values: 9x3 50 9x3 50x21}
      - {series: 'quorumlab_disk_size_bytes{job="zookeeper", instance="zk1"}', values: 100x30}
      - {series: 'open_file_descriptor_count{job="zookeeper", instance="zk1"}', values: 71x3 9 71x3 9 71x3 9x16}
      - {series: 'max_file_descriptor_count{job="zookeeper", instance="zk1"}', values: 100x30}
      - {series: 'watch_bytes{job="zookeeper", instance="zk1"}', values: 81x3 9 81x3 9x21}
      - {series: 'watch_bytes_limit{job="zookeeper", instance="zk1"}', values: 100x30}
      - {series: 'global_sessions{job="zookeeper", instance="zk1"}', values: 81x3 9 81x3 9x21}
      - {series: 'global_sessions_limit{job="zookeeper", instance="zk1"}', values: 100x30}
      - {series: 'process_resident_memory_bytes{job="zookeeper", instance="zk1"}', values: 91x3 9 91x3 9x21}
      - {series: 'quorumlab_memory_limit_bytes{job="zookeeper", instance="zk1"}', values: 100x30}
      - {series: 'connection_rejected{job="zookeeper", instance="zk1"}', values: 0 1x9 2x9 3x9}
    promql_expr_test:
      - expr: *fired
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="ZooKeeperDiskAlmostFull", instance="zk1"}', value: 1}
          - {labels: '{alertname="ZooKeeperFewFileDescriptors", instance="zk1"}', value: 1}
          - {labels: '{alertname="ZooKeeperManyWatches", instance="zk1"}', value: 1}
          - {labels: '{alertname="ZooKeeperManySessions", instance="zk1"}', value: 1}
          - {labels: '{alertname="ZooKeeperMemoryAlmostFull", instance="zk1"}', value: 1}
          - {labels: '{alertname="ZooKeeperConnectionsRejected", instance="zk1"}', value: 1}
  - name: a slow disk
    interval: 1m
    input_series:
      - *leader
      - {series: 'fsynctime_sum{job="zookeeper", instance="zk1"}', values: 0+1100x30}
      - {series: 'fsynctime_count{job="zookeeper", instance="zk1"}', values: 0+10x30}
      - {series: 'updatelatency{job="zookeeper", instance="zk1", quantile="0.99"}', values: 1100x9 5 1100x9 5x9}
    promql_expr_test:
      - expr: *fired
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="ZooKeeperSlowFsync", instance="zk1"}', value: 1}
          - {labels: '{alertname="ZooKeeperSlowWrites", instance="zk1"}', value: 1}
  - name: a restore that does not end, with a missed scrape
    interval: 1m
    input_series:
      - *leader
      - {series: 'quorumlab_procedure_in_progress{job="zookeeper", instance="zk1"}', values: 1x3 stale 1x3 0x21}
      - {series: 'quorumlab_awaits_restore{job="zookeeper", instance="zk1"}', values: 1x3 stale 1x3 0x21}
    promql_expr_test:
      - expr: *fired
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="ZooKeeperProcedureUnfinished", instance="zk1"}', value: 1}
          - {labels: '{alertname="ZooKeeperAwaitsRestore", instance="zk1"}', value: 1}
  - name: a commit protocol without its coordinator
    interval: 1m
    input_series:
      - *leader
      - {series: 'quorumlab_in_doubt_keys{job="shards", instance="db1"}', values: 2x30}
      - {series: 'quorumlab_in_doubt_oldest_seconds{job="shards", instance="db1"}', values: 0+60x30}
      - {series: 'quorumlab_heuristic_damage_transactions{job="shards", instance="db1"}', values: 0x9 1x20}
    promql_expr_test:
      - expr: *fired
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="TransactionInDoubt", instance="db1"}', value: 1}
          - {labels: '{alertname="HeuristicDamage", instance="db1"}', value: 1}
  - name: backups that have stopped or were never taken, beside one that only a server which is now down knows of
    interval: 1m
    input_series:
      - *leader
      - {series: 'quorumlab_backup_age_seconds{job="stopped", instance="a"}', values: 90060+60x50}
      - {series: 'quorumlab_backup_age_seconds{job="never", instance="b"}', values: Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf}
      - {series: 'quorumlab_backup_age_seconds{job="good", instance="c"}', values: 86400+60x5 stale}
      - {series: 'quorumlab_backup_age_seconds{job="good", instance="d"}', values: 172800+60x50}
    promql_expr_test:
      - expr: group by (alertname, job) (count_over_time(ALERTS[1h]))
        eval_time: 50m
        exp_samples:
          - {labels: '{alertname="BackupTooOld", job="stopped"}', value: 1}
          - {labels: '{alertname="BackupTooOld", job="never"}', value: 1}
