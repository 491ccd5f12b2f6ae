# Alert rules for Prometheus, which should scrape every 15 seconds. They expect the servers of one ensemble in the job
# "zookeeper", at the admin port or at metricsProvider.httpPort. The page network/server/monitoring.md describes the metrics.
# The annotation runbook is a path in the repository, and in the archive quorumlab-server.
#
# No rule has "for", because one good or missed scrape resets it, so that it overlooks a fault that comes and goes.
# Instead, count_over_time((C)[10m:15s]) > 2 * 4 says that C has held for more than 2 of the last 10 minutes.
groups:
  # These rules are for every protocol, and for programs that use the package replica.
  - name: servers
    rules:
      # In a job with another name, a server is known only for a day after it was last scraped.
      - record: quorumlab:up
        expr: up{job=~"zookeeper|quorumlab.*"} or up and on (job, instance) last_over_time(quorumlab_leading[1d])
      - alert: ServerDown
        expr: count_over_time((quorumlab:up == 0)[10m:15s]) > 2 * 4
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} could not be scraped for more than 2 of the last 10 minutes."
          description: Read the server's log. If it has exited, the last lines say why.
          runbook: network/server/runbooks/server-down.md
      # Turning TLS on takes three restarts. Which of these metrics exist depends on the program and the system.
      - alert: ServerKeepsRestarting
        expr: quorumlab:up and on (job, instance) (changes(process_start_time_seconds[1h]) > 3 or resets(uptime[1h]) > 3 or resets(quorumlab_steps_total[1h]) > 3)
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has restarted more than three times in an hour."
          description: The last lines before each start in its log say why. If they do not, the kernel may have killed it for lack of memory.
          runbook: network/server/runbooks/server-down.md
      # A server knows only of the backups that were reported while it ran, so the best informed of the last hour counts.
      - alert: BackupTooOld
        expr: count_over_time((min by (job) (min_over_time(quorumlab_backup_age_seconds[1h])) > 25 * 3600)[1h:15s]) > 30 * 4
        labels: {severity: warning}
        annotations:
          summary: "The servers of {{ $labels.job }} know of no good backup from the last 26 hours."
          description: Run quorumlab cluster backup as the scheduled job does, and read why it fails.
          runbook: network/server/runbooks/back-up.md
  - name: zookeeper
    rules:
      # Within the alert, absent would also hold for times at which Prometheus did not run.
      - record: quorumlab:leaderless
        expr: absent(quorumlab_leading{job="zookeeper"} == 1)
      - alert: ZooKeeperNoLeader
        expr: count_over_time(quorumlab:leaderless[5m:15s]) > 1 * 4
        labels: {severity: critical}
        annotations:
          summary: The ensemble had no leader for more than 1 of the last 5 minutes. Without one, no client can write.
          description: Start a majority of the servers, and check that they reach each other. GET /readyz says why a server does not serve.
          runbook: network/server/runbooks/no-leader.md
      - alert: ZooKeeperFollowerMissing
        expr: count_over_time(count by (job) (synced_followers{job="zookeeper"} < quorum_size - 1)[15m:15s]) > 5 * 4
        labels: {severity: warning}
        annotations:
          summary: A voting server is not synchronized with the leader.
          description: The ensemble survives fewer failures than it should. Restart no other server until this one is back.
          runbook: network/server/runbooks/server-down.md
      - alert: ZooKeeperFrequentElections
        expr: increase(quorumlab_elections_won_total{job="zookeeper"}[15m]) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} was elected several times in 15 minutes."
          description: Each election disconnects all clients. The log gives the reason; look for slow disks and lost packets.
          runbook: network/server/runbooks/no-leader.md
      - alert: ZooKeeperDigestMismatch
        expr: digest_mismatches_count{job="zookeeper"} > 0
        labels: {severity: critical}
        annotations:
          summary: "The data of {{ $labels.instance }} differs from the leader's."
          description: Keep a copy of every server's data folder, and run quorumlab cluster compare.
          runbook: network/server/runbooks/replicas-differ.md
      - alert: ZooKeeperDiskStalled
        expr: quorumlab_fsync_stalled{job="zookeeper"} == 1
        labels: {severity: critical}
        annotations:
          summary: "An fsync of {{ $labels.instance }} does not return."
          description: The server neither leads nor votes until it does. Check the device with dmesg and iostat -x.
          runbook: network/server/runbooks/no-leader.md
      - alert: ZooKeeperSlowFsync
        expr: count_over_time((rate(fsynctime_sum{job="zookeeper"}[5m]) / rate(fsynctime_count[5m]) > 100)[30m:15s]) > 10 * 4
        labels: {severity: warning}
        annotations:
          summary: "The fsyncs of {{ $labels.instance }} take more than 100 ms on average."
          description: Every write waits for the fsyncs of a majority. Give the log a disk of its own with dataLogDir.
          runbook: network/server/runbooks/no-leader.md
      - alert: ZooKeeperDiskAlmostFull
        expr: count_over_time((quorumlab_disk_available_bytes{job="zookeeper"} / quorumlab_disk_size_bytes < 0.1)[15m:15s]) > 5 * 4
        labels: {severity: warning}
        annotations:
          summary: "Less than 10% of the {{ $labels.folder }} disk of {{ $labels.instance }} is free."
          description: The server stops when a write fails. Enlarge the disk. In the data folder, delete only files that end in .old or .spare.
          runbook: network/server/runbooks/full-disk.md
      - alert: ZooKeeperSlowWrites
        expr: count_over_time((updatelatency{job="zookeeper", quantile="0.99"} > 1000)[45m:15s]) > 15 * 4
        labels: {severity: warning}
        annotations:
          summary: "1% of the writes at {{ $labels.instance }} take more than a second."
          description: Look at fsynctime, at outstanding_requests, and at the load of the processors.
          runbook: network/server/runbooks/no-leader.md
      - alert: ZooKeeperFewFileDescriptors
        expr: count_over_time((open_file_descriptor_count{job="zookeeper"} / max_file_descriptor_count > 0.7)[30m:15s]) > 10 * 4
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses more than 70% of its file descriptors."
          description: It will soon refuse clients. Raise the limit with LimitNOFILE or ulimit -n.
          runbook: network/server/runbooks/size.md
      - alert: ZooKeeperManyWatches
        expr: count_over_time((watch_bytes{job="zookeeper"} / watch_bytes_limit > 0.8)[15m:15s]) > 5 * 4
        labels: {severity: warning}
        annotations:
          summary: "The watches at {{ $labels.instance }} take more than 80% of the memory for them."
          description: It will soon disconnect the clients with the most. Give it more memory, or raise quorumlab.parameters.watchMemory.
          runbook: network/server/runbooks/size.md
      - alert: ZooKeeperManySessions
        expr: count_over_time((global_sessions{job="zookeeper"} / global_sessions_limit > 0.8)[15m:15s]) > 5 * 4
        labels: {severity: warning}
        annotations:
          summary: More than 80% of the sessions that the ensemble allows are open.
          description: It will soon refuse new ones. Look for a client that leaks sessions, or raise quorumlab.zookeeper.sessions on all servers.
          runbook: network/server/runbooks/size.md
      - alert: ZooKeeperMemoryAlmostFull
        expr: count_over_time((process_resident_memory_bytes{job="zookeeper"} / on (job, instance) quorumlab_memory_limit_bytes > 0.9)[15m:15s]) > 5 * 4
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses more than 90% of its memory."
          description: The kernel will kill it at the limit. Give it more memory. quorumlab data list --largest 10 shows which subtrees are large.
          runbook: network/server/runbooks/size.md
      - alert: ZooKeeperConnectionsRejected
        expr: count_over_time((increase(connection_rejected{job="zookeeper"}[5m]) > 0)[30m:15s]) > 10 * 4
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps refusing connections."
          description: The log names the client and the limit. Look for a client that leaks connections, or raise maxClientCnxns.
          runbook: network/server/runbooks/size.md
      - alert: ZooKeeperCertificateExpires
        expr: quorumlab_certificate_expiry_timestamp_seconds{job="zookeeper"} - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "A certificate in the chain of {{ $labels.instance }} for its {{ $labels.port }} port expires within 14 days."
          description: It may be the server's own, or that of an authority above it. Replace its file. The server notices that without a restart.
          runbook: network/server/runbooks/secure.md
      - alert: ZooKeeperTreeNearQuota
        expr: tree_bytes{job="zookeeper"} / tree_bytes_limit > 0.7
        labels: {severity: warning}
        annotations:
          summary: The tree takes more than 70% of its quota.
          description: At the quota, writes that enlarge the tree are refused.
          runbook: network/server/runbooks/tree-quota.md
      - alert: ZooKeeperQuotaRefusesWrites
        expr: increase(tree_quota_refusals_total{job="zookeeper"}[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has refused writes because the tree is at its quota."
          description: Delete what is not needed, or give the servers more memory.
          runbook: network/server/runbooks/tree-quota.md
      - alert: ZooKeeperProcedureUnfinished
        expr: count_over_time((quorumlab_procedure_in_progress{job="zookeeper"} == 1)[10m:15s]) > 5 * 4
        labels: {severity: critical}
        annotations:
          summary: "The {{ $labels.procedure }} at {{ $labels.instance }} has been in progress for five minutes."
          description: An ensemble that is being restored, or has been exported, serves no clients.
          runbook: network/server/runbooks/procedures.md
      - alert: ZooKeeperAwaitsRestore
        expr: count_over_time((quorumlab_awaits_restore{job="zookeeper"} == 1)[10m:15s]) > 5 * 4
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} accepts no clients until it has data."
          description: Restore a backup, or complete the migration from ZooKeeper.
          runbook: network/server/runbooks/lost-majority.md
  # Only the nodes of twopc, threepc and paxoscommit have these metrics, so the job may have any name.
  - name: commit
    rules:
      - alert: TransactionInDoubt
        expr: quorumlab_in_doubt_keys > 0 and quorumlab_in_doubt_oldest_seconds > 60
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} keys at {{ $labels.instance }} are locked by transactions in doubt, the oldest for more than a minute."
          description: No client can use those keys. quorumlab cluster in-doubt lists them, and the nodes that they wait for.
          runbook: network/server/runbooks/commit.md
      - alert: HeuristicDamage
        expr: quorumlab_heuristic_damage_transactions > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has guessed the outcome of {{ $value }} transactions wrongly."
          description: Their writes may have taken effect at only some nodes. quorumlab cluster in-doubt lists the keys to repair.
          runbook: network/server/runbooks/commit.md
