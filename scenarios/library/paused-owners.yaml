name: paused-owners
title: An owner pauses for too long, and comes back
about: |
  Garbage collection or the migration of a virtual machine can pause a process for many
  seconds. Meanwhile its lock expires, and somebody else gets it. Curator warns of this
  in a tech note, and in HBase a server once slept for 79 seconds and then went on
  writing to data that by then belonged to another server. Here are ZooKeeper's lock, an
  HBase region and a Redis key, with realistic times, each with and without a resource
  that checks fencing tokens.
source: Apache Curator, Tech Note 10; Apache HBase, Reference Guide, on pauses of the garbage collector; Kleppmann, How to do distributed locking (2016)

protocol: zookeeper
parameters: {ttl: 30, hold: 0, fence: off}
applications: {lock: [ann, bob], resource: account}
cluster: {nodes: [z1, z2, z3], tick: 100ms}
links: {delay: {uniform: [1ms, 5ms]}}
until: 20s

runs:
  curator:
    title: a ZooKeeper lock with a session timeout of 3 s, and a pause of 10 s
    topics:
      lock by ZooKeeper: "Curator's lock with a session timeout of 3 s, and a pause of 10 s: there are two owners, and both write."
    check: {from: 8500ms, fires: "sessions,work", hints: all, idle: 3, cuts: 1}
    timeline:
      - {at: 0s, crash: bob}
      - {at: 3s, restart: bob}
      - {at: 3500ms, fire: leader, timer: sessions} # for `check`, which lets no timer run out before it begins
      - {at: 4s, say: "Ann has the lock, and Bob waits for it. She keeps it until she has been silent for three seconds."}
      - {at: 5s, pause: ann, for: 10s}
      - at: 5s
        ask: "Ann's process is paused, and Bob will get the lock. What does she do first when she resumes?"
        answer: "She writes, as she was about to. Only then does she learn that her session has expired."
      - {at: 18s, say: "So two owners have written. The service did nothing wrong: it cannot stop Ann's process."}
  curator-fenced:
    title: the same, and the account checks the tokens
    topics:
      lock by ZooKeeper: "Each grant has a higher number (a zxid). The resource refuses lower ones, and the same pause does no harm."
    parameters: {fence: on}
    check: {from: 8500ms, fires: "sessions,work", hints: all, idle: 3, cuts: 1}
    timeline:
      - {at: 0s, crash: bob}
      - {at: 3s, restart: bob}
      - {at: 3500ms, fire: leader, timer: sessions}
      - {at: 4s, say: "Now Ann and Bob send a number with each write, which they received with the lock."}
      - {at: 5s, pause: ann, for: 10s}
      - at: 5s
        ask: "Ann will write once more when she resumes. Who can prevent it?"
        answer: "The account. It has seen Bob's number, which is higher than hers, and refuses the write."
      - {at: 18s, say: "There still were two owners, but only one at a time could write."}
  hbase:
    title: an HBase region server sleeps for 79 s
    topics:
      Redis, HBase and ZooKeeper are CP: "HBase reassigns the regions of a silent server. If that server was only asleep, it writes to them when it wakes up."
    applications: {lock: [server1, server2], resource: region}
    parameters: {ttl: 40}
    cluster: {tick: 1s}
    check: {from: 70s, fires: "sessions,work", hints: all, idle: 3, cuts: 1}
    timeline:
      - {at: 0s, crash: server2}
      - {at: 10s, restart: server2}
      - {at: 12s, fire: leader, timer: sessions}
      - {at: 15s, say: "server1 serves a region, and server2 is on standby. ZooKeeper grants sessions of at most 40 s."}
      - {at: 20s, pause: server1, for: 79s}
      - at: 20s
        ask: "server1 spends 79 seconds on garbage collection. Whose region is it after that?"
        answer: "server2's, since about 40 seconds after the pause began. server1 still believes that it owns the region."
      - {at: 110s, say: "When server1 woke up, it wrote to a region that it no longer owned. That is not what CP promises."}
    until: 2m
  hbase-fenced:
    title: the same, and the file system fences off the sleeping server
    topics:
      Redis, HBase and ZooKeeper are CP: "HBase is CP because HDFS closes the log of a server that is presumed dead: when it wakes up, it can no longer write."
    applications: {lock: [server1, server2], resource: region}
    parameters: {ttl: 40, fence: on}
    cluster: {tick: 1s}
    check: {from: 70s, fires: "sessions,work", hints: all, idle: 3, cuts: 1}
    timeline:
      - {at: 0s, crash: server2}
      - {at: 10s, restart: server2}
      - {at: 12s, fire: leader, timer: sessions}
      - {at: 15s, say: "Before HBase reassigns a region, it has HDFS close the old server's log. Here the region refuses old tokens, which has the same effect."}
      - {at: 20s, pause: server1, for: 79s}
      - at: 20s
        ask: "server1 will wake up and write. What happens?"
        answer: "It gets an error. An HBase server then shuts itself down."
      - {at: 110s, say: "The region has had only one writer at a time."}
    until: 2m
  redis:
    title: a Redis key that expires after 3 s, and a pause of 10 s
    topics:
      lock by Redis or memcached: "SET NX PX, today in Redisson: the key expires while its owner is paused, and two owners write."
    protocol: primarybackup
    check: {from: 4900ms, idle: 6}
    timeline:
      - {at: 0s, crash: bob}
      - {at: 3s, restart: bob}
      - {at: 4s, say: "Ann has set a key that expires after three seconds, and keeps renewing it."}
      - {at: 5s, pause: ann, for: 10s}
      - at: 5s
        ask: "Is a Redis key any better or worse here than a ZooKeeper lock?"
        answer: "Neither. Both expire when they are not renewed, and nobody can tell a paused process from a dead one."
      - {at: 18s, say: "They differ in the failover (see locks), and Redis has no growing number to send along."}
  redis-fenced:
    title: the same, with a counter next to the key
    topics:
      lock by Redis or memcached: "With a counter next to the key, the resource can refuse the old owner, as long as Redis does not fail over."
    protocol: primarybackup
    check: {from: 4900ms, idle: 6}
    parameters: {fence: on}
    timeline:
      - {at: 0s, crash: bob}
      - {at: 3s, restart: bob}
      - {at: 4s, say: "A client that sets the key also increments a counter, and sends its value with each write."}
      - {at: 5s, pause: ann, for: 10s}
      - at: 5s
        ask: "Does that make the lock safe?"
        answer: "It makes the account safe, as long as the counter is never lost."
      - {at: 18s, say: "Ann's late write is refused."}
  redis-deleted:
    title: an owner deletes a key that is no longer its own
    topics:
      lock by Redis or memcached: "DEL without checking whose key it is releases somebody else's lock. Redisson compares the owner first, in a script."
    protocol: primarybackup
    check: {from: 4900ms, idle: 6}
    applications: {lock: [ann, bob, kim]}
    parameters: {lock: blind, hold: 35}
    timeline:
      - {at: 0s, say: "Three clients want the same key. It expires after 3 s, nobody renews it, and the work takes 3.5 s. Nothing fails."}
      - at: 3s
        ask: "The first client overruns by half a second, and deletes the key when its work is done. Whose key is it?"
        answer: "It belongs to the second client, which has just begun. So the third client finds the lock free."
      - {at: 18s, say: "From then on each client releases the next one's lock, and two of them work at the same time nearly always."}

expect:
  all:
    linearizable: any # the owners are checked, and not what clients see
    lock: violated
    happens: [{note: acquired, count: ">= 2", phrase: a second owner gets the lock}]
  curator: {fencing: violated}
  curator-fenced:
    fencing: holds
    happens: [{note: token-rejected, phrase: the account refuses Ann's token}]
  hbase: {fencing: violated}
  hbase-fenced:
    fencing: holds
    happens: [{note: token-rejected, phrase: the region refuses server1}]
  redis: {fencing: violated}
  redis-fenced:
    fencing: holds
    happens: [{note: token-rejected, phrase: the account refuses Ann's token}]
  redis-deleted:
    fencing: any
    happens: [{note: acquired, count: ">= 6", phrase: the lock keeps changing hands}]
