# The chapters of the course, in the order of the topics (spec.TopicNames). A lesson is the name of a
# built-in scenario, optionally followed by overrides, such as a cluster size that fits the screen.
# TestChapters checks that every lesson exists, and that every scenario with a topic is a lesson.
- title: {en: From one machine to many, zh: 从一台机器到多台}
  lessons: [one-application, tiers, scaling-out, service-registry]
- title: {en: Sessions, zh: 会话}
  lessons: [web-sessions]
- title: {en: Configuration, zh: 配置}
  lessons: [configuration, "two-thousand-machines applications.subscriber=100 runs.told.timeline.1.crash=subscriber1 expect.all.happens=[]", doozer]
- title: {en: "CAP, figure by figure", zh: CAP 定理，逐图讲解}
  lessons: [cap-partition, ca-without-p, alipay-cable, spanner-cuts, always-available, called-cp]
- title: {en: What consistency means, zh: 一致性是什么}
  lessons: [mysql-ab, quorum-rw, lww-clock-skew]
- title: {en: BASE, zh: BASE}
  lessons: [overload, primarybackup-failover, quorum-sloppy, out-of-base]
- title: {en: "Committing together: 2PC, 3PC", zh: 一起提交：2PC、3PC}
  lessons: [2pc-commit, 2pc-abort, 2pc-blocking, 3pc-extra-phase, 3pc-split]
- title: {en: Paxos, zh: Paxos}
  lessons: [paxos-one-value, paxos-second-proposer, paxos-duel, paxos-log, paxoscommit-takeover]
- title: {en: Zab, zh: Zab}
  lessons: [zab-broadcast, zab-election, zab-diff, zab-trunc, zab-snap, zab-primary-order, zab-isolated-leader]
- title: {en: Raft, zh: Raft}
  lessons: [raft-election, raft-log-repair, raft-old-term]
- title: {en: "Locks, transactions and jobs on top", zh: 建立在共识之上：锁、事务和任务}
  lessons: [lock-lease, lock-failover, lock-queue, leader-election, lock-fencing, transfer, tcc, outbox, scheduled-jobs, operated-jobs, sharded-jobs]
- title: {en: When things go wrong, zh: 出错的时候}
  lessons: [audit, raft-one-way-link, paxos-lease, zab-corrupt-record]
