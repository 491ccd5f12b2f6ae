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
    check: {from: 8500ms, fires: "sessions,work", hints: all, idle: 3, cuts: 1}
    timeline:
      - {at: 0s, crash: bob}
      - {at: 3s, restart: bob}
      - {at: 3500ms, fire: leader, timer: sessions} # for `check`, which lets no timer run out before it begins
      - {at: 5s, pause: ann, for: 10s}
  curator-fenced:
    title: the same, and the account checks the tokens
    parameters: {fence: on}
    check: {from: 8500ms, fires: "sessions,work", hints: all, idle: 3, cuts: 1}
    timeline:
      - {at: 0s, crash: bob}
      - {at: 3s, restart: bob}
      - {at: 3500ms, fire: leader, timer: sessions}
      - {at: 5s, pause: ann, for: 10s}
  hbase:
    title: an HBase region server sleeps for 79 s
    applications: {lock: [server1, server2], resource: region}
    parameters: {ttl: 40}
    cluster: {tick: 1s}
    check: {from: 70s, fires: "sessions,work", hints: all, idle: 3, cuts: 1}
    timeline:
      - {at: 0s, crash: server2}
      - {at: 10s, restart: server2}
      - {at: 12s, fire: leader, timer: sessions}
      - {at: 20s, pause: server1, for: 79s}
    until: 2m
  hbase-fenced:
    title: the same, and the file system fences off the sleeping server
    applications: {lock: [server1, server2], resource: region}
    parameters: {ttl: 40, fence: on}
    cluster: {tick: 1s}
    check: {from: 70s, fires: "sessions,work", hints: all, idle: 3, cuts: 1}
    timeline:
      - {at: 0s, crash: server2}
      - {at: 10s, restart: server2}
      - {at: 12s, fire: leader, timer: sessions}
      - {at: 20s, pause: server1, for: 79s}
    until: 2m
  redis:
    title: a Redis key that expires after 3 s, and a pause of 10 s
    protocol: primarybackup
    check: {from: 4900ms, idle: 6}
    timeline:
      - {at: 0s, crash: bob}
      - {at: 3s, restart: bob}
      - {at: 5s, pause: ann, for: 10s}
  redis-fenced:
    title: the same, with a counter next to the key
    protocol: primarybackup
    check: {from: 4900ms, idle: 6}
    parameters: {fence: on}
    timeline:
      - {at: 0s, crash: bob}
      - {at: 3s, restart: bob}
      - {at: 5s, pause: ann, for: 10s}
  redis-deleted:
    title: an owner deletes a key that is no longer its own
    protocol: primarybackup
    check: {from: 4900ms, idle: 6}
    applications: {lock: [ann, bob, kim]}
    parameters: {lock: blind, hold: 35}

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
