name: zab-reads
title: Reading from a ZooKeeper follower
about: |
  ZooKeeper is usually called CP, because every write goes through Zab. What about reads?
  Here ann writes at the leader and then tells bob, who reads at a follower behind a slow
  link.
conclusion: >-
  A follower answers reads from its own copy, which may be old. A sync makes it catch up
  with its leader first.
source: Hunt, Konar, Junqueira and Reed, ZooKeeper (USENIX ATC 2010), section 4.4; ZOOKEEPER-1675
code:
  - protocols/zab/read.go Node.onRead
  - protocols/zab/read.go Node.requestReadIndex
  - protocols/zab/read.go ReadIndexReply.handleAtLearner
  - protocols/zab/read.go Node.confirmRound

protocol: zab
parameters: {finalizeWait: 20ms}
# The run ends before the first heartbeat.
cluster: {nodes: 3, tick: 2s, disk: {latency: {constant: 1ms}}}
links: {delay: 10ms, client-delay: 1ms, dial-timeout: 10ms}
clients: [{name: ann, at: n3}, {name: bob, at: n1}]
initial: {x: old}
workload:
  script:
    - {at: 200ms, client: ann, write: x, value: new}
    - {at: 250ms, client: bob, read: x}
    - {at: 600ms, client: bob, read: x}
until: 900ms
check: {from: 190ms, crashes: 0}

runs:
  local:
    title: an ordinary read
    topics:
      zookeeper: "A follower answers from its own copy: each client sees everything in order, but what it reads may be old."
      Redis, HBase and ZooKeeper are CP: "ZooKeeper's writes are linearizable. Its reads may be stale."
    parameters: {reads: local}
    timeline:
      - {at: 150ms, links: {delay: 150ms}, between: [n3 -> n1]}
      - on: {return: ann, outcome: ok}
        ask: "n3 and n2 have stored x=new, so it is committed, and ann is told ok. The PROPOSAL to n1 is still on its way. What does n1 do with bob's read?"
        state: {n3: {committed: 1}, n2: {log: [new]}, n1: {log: []}}
        choices:
          - text: "It asks the leader"
            why: "Only writes go to the leader."
          - text: "It asks a majority"
            why: "That would make reads as costly as writes."
          - text: "It answers old"
            correct: true
            why: "Every node answers reads from its own copy."
      - on: {return: bob, value: old}
        say: "n1 answers old without sending any message. So reads are fast, and more nodes serve more of them. But they are not linearizable."
        never: [{send: ReadIndex}]
      - on: {return: bob, value: new}
        say: "n1 has caught up, and bob reads new. ZooKeeper promises that a client sees writes in order, including its own. It may lag behind, but it never goes back."
  sync:
    title: a read after sync
    topics:
      zookeeper: "In our Zab, a read after a sync is up to date, because the leader asks a quorum. ZooKeeper's leader does not ask, so a deposed leader may still give a stale answer (ZOOKEEPER-1675). To see that on real servers, run `quorumlab torture --server zookeeper --duration 5m --dir stale`."
    parameters: {reads: sync}
    timeline:
      - {at: 150ms, links: {delay: 150ms}, between: [n3 -> n1]}
      - on: {send: ReadIndex, from: n1}
        say: "This time bob calls sync before he reads. n1 holds the read back, and asks the leader for its last committed zxid."
        shows: [{return: ann, outcome: ok}]
        state: {n1: {log: []}}
      - on: {return: bob, value: new}
        say: "The reply comes after the PROPOSAL and the COMMIT. n1 has applied x=new, and answers new."
        shows: [{receive: Commit, node: n1}, {receive: ReadIndexReply, node: n1}]
        never: [{return: bob, value: old}]
      - say: "Our leader first checks with a majority that it still leads. ZooKeeper's does not, so there a leader that has been replaced unawares can still cause a stale read after sync."
        explains: true

expect:
  all:
    happens: [{lost: 0}]
  local: {linearizable: violated, sequential: holds, monotonic-reads: holds}
  sync: {linearizable: holds}
