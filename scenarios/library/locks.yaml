name: locks
title: Four locks without a consensus protocol
about: |
  Ann and Bob want the same lock, work while they hold it, and write to an account. The
  first lock is a variable in their own memory. The others are kept in a database that
  answers before its replicas know, as MySQL and Redis do: a row that stays until it is
  deleted, a key that expires after two seconds, and the same key when the database
  fails over.
source: Kleppmann, How to do distributed locking (2016); Kingsbury, Call me maybe, Redis (2013)

protocol: primarybackup
parameters: {replication: async, fence: off, hold: 8}
applications: {lock: [ann, bob], resource: account}
cluster: {nodes: [db1, db2, db3], tick: 200ms}
links: {delay: {uniform: [1ms, 5ms]}}
until: 20s

runs:
  mutex:
    title: a lock in the memory of each process
    parameters: {lock: mutex, rest: 8}
    cluster: {nodes: [db1], clocks: {bob: {drift: 10%}}}
    until: 32s # in which Bob gains one turn
  row:
    title: a row in a database, whose owner crashes
    parameters: {ttl: 0, rest: 3}
    timeline:
      - {at: 3s, crash: [ann, bob]}
      - {at: 6s, restart: [ann, bob]}
  lease:
    title: a key that expires after two seconds
    parameters: {rest: 3} # after a shorter rest the owner takes the lock again before the other one polls
    timeline:
      - {at: 3s, crash: [ann, bob]}
      - {at: 6s, restart: [ann, bob]}
    swarm: {faults: [crash, partition, slow], from: 1s, until: 14s, down: 1}
  late-release:
    title: a release that arrives after the key has expired
    parameters: {lock: once}
    until: 8s
    timeline:
      - {at: 0s, crash: bob}
      - {at: 500ms, restart: bob}
      - {at: 1s, partition: {cut: [ann <-> db1, ann <-> db2, ann <-> db3]}, for: 2500ms}
  fail-over:
    title: the database fails over
    parameters: {takeover: timeout}
    check: {crashes: 1, cuts: 0, idle: 3, hints: all}
    timeline:
      - {at: 2s, partition: [[db1, ann], [db2, db3, bob, account]], for: 12s}

expect:
  all: {linearizable: any}
  mutex:
    lock: violated
    fencing: any
    happens: [{note: acquired, count: ">= 2", phrase: both get the lock}]
  row:
    lock: holds
    lock-available: violated
    happens: [{note: acquired, count: "<= 4", phrase: the lock is never free again}]
  lease:
    lock-available: holds
    lock: holds
    fencing: any # a write that random faults hold back may outlive the lease
    happens: [{note: acquired, count: ">= 6", phrase: the lock keeps changing hands}]
  late-release:
    lock: holds
    fencing: holds
    happens: [{note: acquired, node: bob, during: partition, phrase: Bob takes over the expired key}]
  fail-over:
    lock: violated
    fencing: violated
    happens: [{note: acquired, count: ">= 4", phrase: the lock changes hands}]
