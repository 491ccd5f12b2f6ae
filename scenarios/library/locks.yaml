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
    topics:
      local mutex: "Each process has its own mutex, and both are free. Nothing has to fail for that."
    parameters: {lock: mutex, rest: 8}
    cluster: {nodes: [db1], clocks: {bob: {drift: 10%}}}
    until: 32s # in which Bob gains one turn
    timeline:
      - {at: 0s, say: "Ann and Bob each take a mutex, as the threads of one program would. But they are two programs. The database db1 plays no part yet."}
      - at: 0s
        ask: "Nothing fails. Do they exclude each other?"
        answer: "No. Each has its own lock, and both locks are free."
      - {at: 4s, say: "Each works half of the time, at its own pace. So for about a quarter of the time both write to the account, and neither ever notices."}
  row:
    title: a row in a database, whose owner crashes
    topics:
      lock by MySQL: "The row of a crashed owner stays for ever. XXL-JOB and ShedLock let it expire, or hold a transaction open."
    parameters: {ttl: 0, rest: 3}
    timeline:
      - {at: 0s, say: "A client that inserts the row has the lock, and deletes the row when the work is done."}
      - {at: 3s, crash: [ann, bob]}
      - {at: 3s, say: "Both crash. One of them held the lock."}
      - {at: 6s, restart: [ann, bob]}
      - at: 6s
        ask: "Both are back. Who gets the lock next?"
        answer: "Nobody, ever. The row is still there, and its owner no longer knows that it was its own. Somebody has to delete it by hand."
  lease:
    title: a key that expires after two seconds
    topics:
      lock by Redis or memcached: "A key with an expiry time (SET NX PX, today Redisson's lock) is released when its owner crashes."
    parameters: {rest: 3} # after a shorter rest the owner takes the lock again before the other one polls
    timeline:
      - {at: 0s, say: "Now the lock expires when its owner sends no heartbeat for two seconds."}
      - {at: 3s, crash: [ann, bob]}
      - {at: 6s, restart: [ann, bob]}
      - at: 6s
        ask: "Both have crashed again, and are back. Who gets the lock now?"
        answer: "The first to try once the two seconds are over."
      - {at: 12s, say: "They take turns as before. Nobody had to repair anything."}
    swarm: {faults: [crash, partition, slow], from: 1s, until: 14s, down: 1}
  late-release:
    title: a release that arrives after the key has expired
    topics:
      lock by Redis or memcached: "Redisson releases a key only if it still has the owner's name, in one script, so a late release does no harm."
    parameters: {lock: once}
    until: 8s
    timeline:
      - {at: 0s, say: "Bob's machine is down for the first half second, so Ann gets the lock first."}
      - {at: 0s, crash: bob}
      - {at: 500ms, restart: bob}
      - {at: 500ms, say: "Ann has set a key that expires after two seconds. She is done in time, but by then she cannot reach the database."}
      - {at: 1s, partition: {cut: [ann <-> db1, ann <-> db2, ann <-> db3]}, for: 2500ms}
      - at: 3400ms
        ask: "The key has expired, and Bob has the lock. Now Ann's release arrives. What does it do?"
        answer: "Nothing, because the key is no longer hers. A plain DEL would free Bob's lock while he works."
      - {at: 7s, say: "To see that happen, run this with --mutant delete-without-owner-check."}
  fail-over:
    title: the database fails over
    topics:
      lock by MySQL: "A replica that takes over has never heard of the latest lock, and grants it again."
      lock by Redis or memcached: "Redis fails over to a replica that has never heard of the latest lock. Its tokens do not help, because both sides continue from the same number."
    parameters: {takeover: timeout}
    check: {crashes: 1, cuts: 0, idle: 3, hints: all}
    timeline:
      - {at: 0s, say: "When the primary falls silent, a replica takes over. It knows only what it had received by then."}
      - {at: 2s, partition: [[db1, ann], [db2, db3, bob, account]], for: 12s}
      - at: 2s
        ask: "Ann still reaches the old primary, and Bob the new one. Who has the lock?"
        answer: "Both do. The new primary does not know what the old one grants, and hands out the same numbers again."
      - {at: 13s, say: "If every grant had a number of its own, the account could refuse the older one. These numbers do not help: both primaries continue from the same one."}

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
    fencing: holds
    happens: [{note: acquired, count: ">= 6", phrase: the lock keeps changing hands}]
  late-release:
    lock: holds
    fencing: holds
    happens: [{note: acquired, node: bob, during: partition, phrase: Bob takes over the expired key}]
  fail-over:
    lock: violated
    fencing: violated
    happens: [{note: acquired, count: ">= 4", phrase: the lock changes hands}]
