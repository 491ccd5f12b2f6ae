name: called-cp
title: Redis and ZooKeeper are both called CP, but each gives up a different part of C
about: |
  Redis, HBase and ZooKeeper are often counted among the systems that give up
  availability to be consistent. Redis acknowledges a write before its replicas have it:
  if the master then fails, an acknowledged write is lost. That is not C.

  ZooKeeper loses no write. But a server answers reads from its own copy, and the copy
  of a distant observer is old. Each client sees all writes in order (the session
  guarantees hold), and yet what it reads may be stale (it is not linearizable). A
  client that needs the latest value asks for a sync first.

  All of them are still in use. Where reads must be linearizable without a sync, today's
  choice is etcd. HBase is covered in paused-owners: what it promises depends on who is
  fenced off.
source: Hunt, Konar, Junqueira and Reed, ZooKeeper (USENIX ATC 2010); Kingsbury, Jepsen on Redis (2013)

protocol: zab
cluster: {nodes: 4}
links:
  # n4 is in another country.
  delay: 5ms
  between:
    - {from: n1, to: n4, delay: 150ms}
    - {from: n2, to: n4, delay: 150ms}
    - {from: n3, to: n4, delay: 150ms}
    - {from: n4, to: n1, delay: 150ms}
    - {from: n4, to: n2, delay: 150ms}
    - {from: n4, to: n3, delay: 150ms}
clients:
  - {name: admin, at: n1, timeout: 3s}
  - {name: shop, at: n4, timeout: 3s}
  - {name: other, at: n4, timeout: 3s}
initial: {switch: "off"}
workload:
  script:
    - {at: 6s, client: admin, write: switch, value: "on"}
    - {at: 6100ms, client: shop, read: switch}
    - {at: 12s, client: shop, read: switch}
  random:
    - {from: 2s, until: 5s, rate: 2/s, keys: 2, clients: [admin, other]}
    - {from: 7s, until: 14s, rate: 2/s, keys: 2, clients: [admin, other]}
until: 15s
deadline: 1s

runs:
  redis:
    title: the master acknowledges first and replicates afterwards
    topics:
      Redis, HBase and ZooKeeper are CP: "Redis acknowledges before its replicas know, and loses the write with the master: that is not C."
    protocol: primarybackup
    parameters: {replication: async, reads: confirmed, takeover: timeout, takeover_after: 5}
    workload: {random: []}
    check: {crashes: 0}
    timeline:
      - {at: 0s, say: "n1 is the master. The others are its replicas, a few milliseconds behind."}
      - {at: 5900ms, say: "n1 loses its network. A moment later the administrator, who is next to n1, turns the switch on."}
      - {at: 5990ms, partition: {isolate: n1}}
      - {at: 6100ms, crash: n1}
      - at: 6100ms
        ask: "n1 acknowledged the write: the switch is on. Now n1 crashes, and n2 will be the new master. What will the shop read?"
        answer: "The old value, off. The write was acknowledged, and now it is gone. A system that may do this is not CP."
      - {at: 14s, say: "Why: n1 answered before any replica had the write, so the only copy died with n1."}
  sentinel:
    title: the network splits, and Redis Sentinel promotes another master
    topics:
      Redis, HBase and ZooKeeper are CP: "In Kingsbury's test of Redis Sentinel a partition cost 56% of the acknowledged writes. The same partition costs as many here."
    protocol: primarybackup
    parameters: {replication: async, reads: confirmed, takeover: timeout, takeover_after: 25}
    cluster: {nodes: 5, tick: 100ms}
    links: {between: []}
    clients:
      - {name: buyer, at: n1}
      - {name: shop, at: n3}
      - {name: stays, count: 2, at: n1}
      - {name: moves, count: 3, at: n1}
      - {name: moved, count: 3, at: n3}
    initial: {order: none}
    workload:
      script:
        - {at: 12s, client: buyer, write: order, value: paid}
        - {at: 24s, client: shop, read: order}
      random:
        - {from: 1s, until: 21s, rate: 2/s, keys: 10000, mix: {write: 1}, clients: [stays1, stays2]}
        - {from: 1s, until: 9700ms, rate: 2/s, keys: 10000, mix: {write: 1}, clients: [moves1, moves2, moves3]}
        - {from: 9700ms, until: 21s, rate: 2/s, keys: 10000, mix: {write: 1}, clients: [moved1, moved2, moved3]}
    check: {crashes: 0}
    timeline:
      - {at: 1s, say: "n1 is the master of five servers. Five clients write to it, two hundred writes in all."}
      - {at: 3s, say: "The network splits. n1 and n2 are on one side; on the other, Sentinel takes about six seconds to promote n3 to master."}
      - {at: 3s, partition: [[n1, n2], [n3, n4, n5]], for: 18s}
      - at: 12s
        ask: "Three clients have found the new master, but two still write to n1, which acknowledges their writes. What becomes of those?"
        answer: "They are lost. When the partition is healed, n1 becomes a replica of n3 and takes over its data."
      - {at: 24s, say: "56% of all acknowledged writes are gone: those of two clients since the partition began, and those of the other three until n3 took over."}
    until: 26s
  zookeeper:
    title: no write is lost, but an observer answers from its own copy
    topics:
      zookeeper: "An observer answers from its own copy: each client sees everything in order, but what it reads may be old."
      Redis, HBase and ZooKeeper are CP: "ZooKeeper's writes are consistent. Its local reads may be stale; etcd's are not."
    parameters: {reads: local}
    cluster: {members: 3}
    check: {from: 5900ms, crashes: 0}
    timeline:
      - {at: 0s, say: "n1, n2 and n3 vote. n4 is an observer in another country: it learns of each write 150 ms later."}
      - at: 1s
        ask: "The administrator will turn the switch on at n1. As soon as that is acknowledged and safe, the shop reads the switch at n4. What does it read?"
        answer: "The old value, off: n4 answers from its own copy. So ZooKeeper's reads are not linearizable, though no write is ever lost."
      - {at: 5900ms, say: "The administrator turns the switch on at n1. The write is acknowledged once two of the three voters have it on disk."}
      - {at: 8s, say: "The leader crashes. Another one takes over, and it has every write."}
      - {at: 8s, crash: leader}
      - {at: 14s, say: "Why: n4 lags behind, but applies all writes in order. So a client that stays with one server sees its own writes and never goes back in time."}
  zookeeper-sync:
    title: the observer asks the leader before it answers
    topics:
      zookeeper: "In our Zab, a read after a sync is up to date, because the leader asks a quorum. ZooKeeper's leader does not ask, so a deposed leader may still give a stale answer (ZOOKEEPER-1675)."
      Redis, HBase and ZooKeeper are CP: "With a sync before each read, our Zab is linearizable. ZooKeeper is not quite: its sync asks no quorum (ZOOKEEPER-1675)."
    parameters: {reads: sync}
    cluster: {members: 3}
    check: {from: 5900ms, crashes: 0}
    timeline:
      - {at: 0s, say: "The same servers, but now a client calls sync before it reads."}
      - at: 6050ms
        ask: "The switch has just been turned on. What does the shop read this time, and when?"
        answer: "The new value, on, but after a wait: n4 asks the leader for its position, and answers once it has caught up. That takes a round trip to the other country."
      - {at: 8s, say: "The leader crashes, as before."}
      - {at: 8s, crash: leader}
      - {at: 14s, say: "Why: after a sync, n4 has every write that was complete when the read began. Consistency costs a round trip."}

expect:
  redis:
    linearizable: violated
    happens:
      - {operation: write, value: "on", outcome: ok, phrase: the write is acknowledged}
      - {lost: 1, phrase: and then lost}
      - {note: leading, count: 2, phrase: a replica becomes the master}
      - {operation: read, value: "off", outcome: ok, count: 2, phrase: the shop reads the old value from then on}
  sentinel:
    linearizable: violated
    happens:
      # Of 1,000 seeds two lose only 100 or 101.
      - {lost: "112 ± 14", phrase: "56% of 200 acknowledged writes are lost, as in reality"}
      - {note: leading, node: n3, phrase: n3 becomes the master}
  zookeeper:
    linearizable: violated
    sequential: holds
    read-your-writes: holds
    monotonic-reads: holds
    monotonic-writes: holds
    writes-follow-reads: holds
    happens:
      - {lost: 0, phrase: no acknowledged write is lost}
      - {note: leading, count: ">= 2", phrase: another leader takes over}
      - {operation: read, value: "off", client: shop, outcome: ok, count: 1, phrase: the shop first reads the old value}
      - {operation: read, value: "on", client: shop, outcome: ok, count: 1, phrase: and later the new one}
  zookeeper-sync:
    linearizable: holds
    waits:
      - {side: n4, operation: read, longest: ">= 300ms"}
    happens:
      - {lost: 0, phrase: no acknowledged write is lost}
      - {note: leading, count: ">= 2", phrase: another leader takes over}
      - {operation: read, value: "off", client: shop, count: 0, phrase: the shop never reads the old value}
