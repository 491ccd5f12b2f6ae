# The chapters of the course: consistency and CAP, then the protocols, then their applications. A lesson
# is the name of a built-in scenario, optionally followed by overrides, such as a cluster size that fits
# the screen. TestChapters checks that every lesson exists, and that every scenario with a topic is a lesson.
- title: {en: Replication and consistency, zh: 复制与一致性}
  lessons: [one-application, mysql-ab, primarybackup-failover, quorum-overlap, last-writer-wins]
- title: {en: Network partitions and CAP, zh: 网络分区与 CAP}
  lessons: [cap-partition, ca-without-p, alipay-cable, always-available, quorum-fallback]
- title: {en: Two-phase and three-phase commit, zh: 两阶段提交与三阶段提交}
  lessons: [2pc-commit, 2pc-abort, 2pc-blocking, 3pc-extra-phase, 3pc-split]
- title: {en: Paxos, zh: Paxos}
  lessons: [paxos-one-value, paxos-second-proposer, paxos-duel, paxos-log, paxoscommit-takeover, paxos-lease]
- title: {en: Zab, zh: Zab}
  lessons: [zab-broadcast, zab-election, zab-diff, zab-trunc, zab-snap, zab-primary-order, zab-isolated-leader, zab-reads, zab-corrupt-record]
- title: {en: Raft, zh: Raft}
  lessons: [raft-election, raft-log-repair, raft-old-term, raft-one-way-link]
- title: {en: Keeping a service available, zh: 保持服务可用}
  lessons: [tier-failure, load-shedding, service-discovery, session-storage]
- title: {en: Configuration, zh: 配置}
  lessons: [config-watch, config-polling, "two-thousand-machines applications.subscriber=100 runs.told.timeline.1.crash=subscriber1 expect.all.happens=[]", doozer]
- title: {en: Locks and leader election, zh: 锁与领导者选举}
  lessons: [lock-lease, lock-failover, lock-queue, leader-election, lock-fencing]
- title: {en: Transactions across services, zh: 跨服务的事务}
  lessons: [transfer, tcc, outbox, audit]
- title: {en: Scheduled jobs, zh: 定时任务}
  lessons: [job-scheduler, job-takeover]
