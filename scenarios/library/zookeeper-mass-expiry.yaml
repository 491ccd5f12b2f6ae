name: zookeeper-mass-expiry
title: Many sessions end together, and the lock is free after one timeout
about: |
  A rack loses power, and with it twelve clients that were queueing for a lock. The
  leader expires their sessions through the log, and one log entry has room for only so
  many operations: 1,000 on a real server, 2 here. The sessions that do not fit must
  follow in the next entries at once. If they waited for the next round of expiries, the
  lock would stay held for one more timeout per entry.
source: Apache ZooKeeper, Programmer's Guide, ZooKeeper Sessions

protocol: zookeeper
applications: {lock: [kim, r1, r2, r3, r4, r5, r6, r7, r8, r9, r10, r11, r12]}
parameters: {ttl: 20, operationsPerEntry: 2}
cluster: {nodes: [s1, s2, s3], tick: 100ms}
links: {delay: {uniform: [1ms, 4ms]}}
timeline:
  - {at: 1s, say: "Kim and twelve clients in one rack take turns with a lock. Their sessions have a timeout of 2 s."}
  - {at: 3s, crash: [r1, r2, r3, r4, r5, r6, r7, r8, r9, r10, r11, r12], power: true}
  - at: 3s
    ask: "The twelve expiries need six log entries. How long does Kim wait for the lock?"
    answer: "Less than 3 s: one timeout and at most a third of another. The six entries follow each other without a pause."
  - {at: 7s, say: "All twelve sessions have ended, and Kim has the lock to herself."}
until: 10s

expect:
  all:
    linearizable: any # the users ask for nothing but the lock
    liveness: holds
    session-expiry: holds
    lock: holds
    lock-available: holds
    happens: [{note: acquired, during: crash, phrase: the lock is taken after the crash}]
