name: deposed-leaders
title: One leader after another fails in the middle of its writes
about: |
  Most bugs in replication protocols show when a leader fails with writes in progress:
  some nodes have them, some do not, and no client has been told the outcome. Here that
  happens every second or two, in five ways: the leader is cut off, and then all nodes
  crash; its successor crashes when the old leader comes back; two leaders crash in a
  row; a follower returns after missing many writes, and finds a new leader; the leader
  and a follower crash at once. The disks are slow, so that many writes are in progress.
  `quorumlab torture --mutant` plays this on real processes.
source: Kingsbury, Jepsen (2013-); Ongaro and Ousterhout, In Search of an Understandable Consensus Algorithm (USENIX ATC 2014), section 5.4

protocol: zab
cluster: {nodes: 3, tick: 50ms, disk: {latency: {uniform: [20ms, 60ms]}}}
links: {delay: {uniform: [1ms, 5ms]}}
clients:
  - {name: a, count: 4, at: n1, timeout: 500ms, retry: all}
  - {name: b, count: 4, at: n2, timeout: 500ms, retry: all}
  - {name: c, count: 4, at: n3, timeout: 500ms, retry: all}
workload:
  random: {from: 500ms, until: 28s, rate: 40/s, keys: 40, mix: {read: 30, write: 60, cas: 10}}
until: 30s
deadline: 1s
timeline:
  - {at: 1s, say: "A leader is elected, and twelve clients write through it. Each write waits for slow disks, so many are in flight."}
  - at: 1400ms
    ask: "The leader is about to be cut off in the middle of its writes. What may become of those that are only on its own disk?"
    answer: "They were never acknowledged, so the next leader may drop them. It must not drop any write that a majority has."
  - {at: 1500ms, partition: {isolate: leader}, for: 800ms}
  - {at: 2800ms, crash: all}
  - {at: 2900ms, restart: all}
  - {at: 3800ms, partition: {isolate: leader}, for: 700ms}
  - {at: 4480ms, crash: leader}
  - {at: 5100ms, restart: all}
  - {at: 6000ms, crash: leader}
  - {at: 6600ms, restart: all}
  - {at: 6650ms, crash: leader}
  - {at: 7000ms, restart: all}
  - {at: 7900ms, crash: a-follower}
  - {at: 9200ms, crash: leader}
  - {at: 9300ms, restart: all}
  - {at: 10200ms, crash: [leader, a-follower]}
  - {at: 10300ms, restart: all}
  - {at: 11500ms, partition: {isolate: leader}, for: 800ms}
  - {at: 12800ms, crash: all}
  - {at: 12900ms, restart: all}
  - {at: 13800ms, partition: {isolate: leader}, for: 700ms}
  - {at: 14480ms, crash: leader}
  - {at: 15100ms, restart: all}
  - {at: 16000ms, crash: leader}
  - {at: 16600ms, restart: all}
  - {at: 16650ms, crash: leader}
  - {at: 17000ms, restart: all}
  - {at: 17900ms, crash: a-follower}
  - {at: 19200ms, crash: leader}
  - {at: 19300ms, restart: all}
  - {at: 20200ms, crash: [leader, a-follower]}
  - {at: 20300ms, restart: all}
  - {at: 21500ms, partition: {isolate: leader}, for: 800ms}
  - {at: 22800ms, crash: all}
  - {at: 22900ms, restart: all}
  - {at: 23800ms, partition: {isolate: leader}, for: 700ms}
  - {at: 24480ms, crash: leader}
  - {at: 25100ms, restart: all}
  - {at: 26000ms, crash: leader}
  - {at: 26600ms, restart: all}
  - {at: 26650ms, crash: leader}
  - {at: 27000ms, restart: all}
  - {at: 27500ms, say: "Leader has followed leader, and all nodes have delivered the same writes in the same order."}
swarm: {faults: [partition, crash], from: 1s, until: 26s, down: 3, every: [50ms, 800ms], last: [50ms, 900ms]}

runs:
  zab:
    title: three nodes of Zab
    parameters: {reads: sync, snapCount: 60, commitLogCount: 20, snapChunk: 256}
  paxos:
    title: three nodes of Multi-Paxos
    protocol: paxos
    parameters: {prevote: off, electionTimeout: 3, snapshot: 60, retain: 10}

expect:
  all:
    linearizable: holds
    durability: holds
    happens:
      - {note: leading, count: ">= 3", phrase: one leader follows another}
      - {operation: write, outcome: ok, count: ">= 20", phrase: writes succeed between the faults}
