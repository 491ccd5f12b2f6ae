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
    protocol: primarybackup
    parameters: {replication: async, reads: confirmed, takeover: timeout, takeover_after: 5}
    workload: {random: []}
    check: {crashes: 0}
    timeline:
      - {at: 5990ms, partition: {isolate: n1}}
      - {at: 6100ms, crash: n1}
  sentinel:
    title: the network splits, and Redis Sentinel promotes another master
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
      - {at: 3s, partition: [[n1, n2], [n3, n4, n5]], for: 18s}
    until: 26s
  zookeeper:
    title: no write is lost, but an observer answers from its own copy
    parameters: {reads: local}
    cluster: {members: 3}
    check: {from: 5900ms, crashes: 0}
    timeline:
      - {at: 8s, crash: leader}
  zookeeper-sync:
    title: the observer asks the leader before it answers
    parameters: {reads: sync}
    cluster: {members: 3}
    check: {from: 5900ms, crashes: 0}
    timeline:
      - {at: 8s, crash: leader}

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
