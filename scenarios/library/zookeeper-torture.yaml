name: zookeeper-torture
title: Locks, sessions and keys under every kind of fault
about: |
  Four applications take turns with a lock, which is an ephemeral node, and 24 clients
  read and write keys, while the seed chooses faults for servers and applications:
  crashes, pauses, partitions of all shapes, slow links, nodes and disks, clocks, disks
  that hang, are lost or are replaced by older copies, links that lose large packets,
  changes of members. An application that was paused may believe that it still holds the
  lock when another one does. The protected resource does not: it refuses every older
  token. `quorumlab torture` plays this with ZooKeeper's own clients, each application a
  process.
source: Kingsbury, Jepsen (2013-); Kleppmann, How to do distributed locking (2016)

protocol: zookeeper
applications: {lock: [ann, bob, kim, lee], web: [news, mail, shop], resource: account}
parameters: {ttl: 20}
cluster: {nodes: [s1, s2, s3, s4], members: [s1, s2, s3], tick: 100ms, disk: {latency: {uniform: [1ms, 4ms]}}}
links: {delay: {uniform: [100us, 500us]}}
clients:
  - {name: a, count: 8, at: news, timeout: 2s}
  - {name: b, count: 8, at: mail, timeout: 2s}
  - {name: k, count: 8, at: shop, timeout: 2s}
workload:
  random:
    - {from: 500ms, until: 28s, rate: 8/s, keys: 100, mix: {read: 40, write: 45, cas: 15}}
    - {from: 500ms, until: 28s, rate: 1/s, keys: [large], size: 2000, mix: {write: 1}, clients: [a1, b1, k1]} # above the MTU
timeline:
  - {at: 0s, say: "Ann, Bob, Kim and Lee take turns with a lock. The seed chooses the faults that hit them and the servers."}
  - at: 1s
    ask: "An application pauses while it holds the lock, and another one gets it. Which one may write?"
    answer: "The one with the newer token: the protected resource refuses the older one."
  - {at: 20s, say: "The faults are over."}
until: 30s
liveness: {within: 8s}
swarm:
  faults: [partition, crash, pause, slow, clock, disk, links, membership]
  gray: [hung-disk, mtu]
  from: 1s
  until: 20s
  every: [50ms, 2s]
  last: [50ms, 5s]
  down: 4

expect:
  all:
    linearizable: holds
    fencing: holds
    lock: any # a paused application does not know that it has lost the lock
    happens:
      - {note: acquired, count: ">= 10", phrase: the lock changes hands}
      - {operation: write, outcome: ok, count: ">= 50", phrase: writes succeed}
