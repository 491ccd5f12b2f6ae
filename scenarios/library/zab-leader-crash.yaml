name: zab-leader-crash
title: The leader of a Zab cluster crashes, and nothing acknowledged is lost
about: |
  The leader crashes twice while clients write and read. What a quorum had on disk
  survives, because every quorum of the next election overlaps with it; what only the
  old leader had may vanish, but was never acknowledged. When the old leader returns it
  becomes a follower, and its log is made equal to the new leader's.
source: Junqueira, Reed and Serafini, Zab (DSN 2011), section IV

protocol: zab
parameters: {reads: sync}

cluster: {nodes: 3}
links:
  delay: {uniform: [1ms, 5ms]}
clients:
  - {name: c1, at: n1, timeout: 2s, retry: all}
  - {name: c2, at: n2, timeout: 2s, retry: all}
  - {name: c3, at: n3, timeout: 2s, retry: all}
workload:
  random: {from: 2s, until: 28s, rate: 10/s, keys: 3, mix: {read: 40, write: 50, cas: 10}}
timeline:
  - {at: 0s, say: "Three nodes elect a leader, and clients write and read."}
  - {at: 2500ms, say: "Watch the leader: it proposes, waits until a quorum has the proposal on disk, then commits."}
  - at: 5900ms
    ask: "The leader is about to crash, perhaps in the middle of a write. Which writes may be lost?"
    answer: "Only those that were not acknowledged. An acknowledged write is on the disks of a quorum, and the next leader needs the votes of a quorum: at least one node is in both, and the newest history wins the election."
  - {at: 6s, crash: leader, keep: random}
  - {at: 8s, say: "The other two have elected a leader for the next epoch. Clients that heard nothing ask another node."}
  - {at: 9s, say: "Why: two quorums of three nodes share a node, and the newest history among the voters wins."}
  - {at: 12s, say: "The crashed node recovers from its disk and follows. The leader sends it what it lacks."}
  - {at: 12s, restart: all}
  - {at: 16s, say: "Once more: now the new leader crashes, and returns soon after."}
  - {at: 16s, crash: leader, keep: all, torn: true}
  - {at: 19s, restart: all}
  - {at: 24s, say: "Try in `step`: crash another node (c) while the leader is down. What can the last one do, and why not more?"}
until: 35s
deadline: 1s
liveness: {within: 10s}
swarm: {faults: [crash, pause, slow, disk, partition], from: 4s, until: 22s, down: 3}

expect:
  all:
    linearizable: holds
    durability: holds
    happens:
      - {fault: crash, count: ">= 2", phrase: the leader crashes twice}
      - {note: leading, count: ">= 2", phrase: another leader is established}
      - {note: synchronized, during: after, phrase: a node that returns is brought up to date}
      - {operation: write, during: crash, outcome: ok, phrase: writes succeed while a node is down}
      - {operation: any, during: after, outcome: ok, phrase: operations succeed when all have returned}
