# The built-in course, in the form of a lecturer's (see Outline). A lesson is the name of a built-in scenario,
# optionally followed by overrides, such as a cluster size that fits the screen. TestChapters checks that every
# scenario with a topic is a lesson.
chapters:
  - title: Replication and consistency
    track: Protocols and CAP
    lessons: [one-application, mysql-ab, primarybackup-failover, quorum-overlap, last-writer-wins, consistency-models]
  - title: Network partitions and CAP
    lessons: [cap-partition, ca-without-p, alipay-cable, always-available, quorum-fallback, acid-and-base]
  - title: Two-phase and three-phase commit
    lessons: [2pc-commit, 2pc-abort, 2pc-blocking, 3pc-extra-phase, 3pc-split]
  - title: Paxos
    lessons: [paxos-one-value, paxos-second-proposer, paxos-duel, paxos-log, paxoscommit-takeover, paxos-lease]
  - title: Zab
    lessons: [zab-broadcast, zab-election, zab-diff, zab-trunc, zab-snap, zab-primary-order, zab-isolated-leader, zab-reads, zab-corrupt-record]
  - title: Raft
    lessons: [raft-election, raft-log-repair, raft-old-term, raft-one-way-link, raft-joint-consensus, raft-snapshot]
  - title: Keeping a service available
    track: Patterns for applications
    lessons: [tier-failure, load-shedding, service-discovery, session-storage]
  - title: Configuration
    lessons: [config-watch, config-polling, "two-thousand-machines applications.subscriber=100 runs.told.timeline.1.crash=subscriber1 expect.all.happens=[]", doozer]
  - title: Locks and leader election
    lessons: [lock-lease, lock-failover, lock-queue, leader-election, lock-fencing]
  - title: Transactions across services
    lessons: [transfer, tcc, outbox, audit]
  - title: Scheduled jobs
    lessons: [job-scheduler, job-takeover]
questions:
  - paxos-minority
  - raft-figure-7
  - raft-logs
  - raft-longest-log
  - twopc-all-in-doubt
  - twopc-peer-knows
  - quorum-stale-read
  - zab-minority-read
# The challenges are ordered by par.
challenges:
  - async-failover
  - quorum-too-small
  - zab-stale-read
  - paxos-oldest-value
  - paxos-stubborn-proposer
  - quorum-no-write-back
  - raft-careless-voter
  - 2pc-impatient-participant
  - 2pc-unlogged-commit
  - 3pc-split-decision
  - paxos-forgotten-promise
  - raft-commit-by-counting
  - raft-forgotten-vote
  - zab-early-ack
