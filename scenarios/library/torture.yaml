name: torture
title: Every kind of fault under load, and no acknowledged write is lost
about: |
  Twenty-four clients write, read, and compare and swap, while the seed chooses the faults:
  crashes of one node, of some, of all at once, at any fsync; pauses, partitions of all
  shapes, slow links, nodes and disks, clocks that jump, disks that are lost or replaced
  by older copies, disks that hang, links that lose large packets, changes of members.
  `quorumlab torture` plays this on real processes, and `quorumlab sweep` in the
  simulator. `quorumlab run` draws no faults, and shows only the load.
source: Kingsbury, Jepsen (2013-); Zhou et al., FoundationDB (SIGMOD 2021), section 4

protocol: zab
cluster: {nodes: 4, members: [n1, n2, n3], disk: {latency: {uniform: [1ms, 4ms]}}}
links: {delay: {uniform: [100us, 500us]}}
clients:
  - {name: a, count: 8, at: n1, timeout: 1s, retry: all}
  - {name: b, count: 8, at: n2, timeout: 1s, retry: all}
  - {name: c, count: 8, at: n3, timeout: 1s, retry: all}
workload:
  random:
    - {from: 500ms, until: 18s, rate: 10/s, keys: 100, mix: {read: 40, write: 45, cas: 15}}
    - {from: 500ms, until: 18s, rate: 2/s, keys: [large], size: 2000, mix: {write: 1}, clients: [a1, b1, c1]} # above the MTU
timeline:
  - {at: 0s, say: "Twenty-four clients keep three members busy; a fourth node may replace one of them. The seed chooses the faults."}
  - at: 1s
    ask: "All nodes may be down at once. Which writes are still there when they return?"
    answer: "Every write that was acknowledged: it was on the disks of a majority before the answer left."
  - {at: 13s, say: "The faults are over. Within five seconds clients must be served again."}
until: 20s
deadline: 1s
liveness: {within: 5s}
swarm:
  faults: [partition, crash, pause, slow, clock, disk, links, membership]
  gray: [hung-disk, mtu]
  from: 1s
  until: 13s
  every: [50ms, 800ms]
  last: [50ms, 2500ms]
  down: 3

runs:
  zab:
    title: three members of Zab, and one more node
    # Epochs run out every few seconds. With the swarm's own counterMax of 5, real nodes would do
    # little but change epochs under this load, and most writes would have an unknown outcome.
    parameters: {reads: sync, counterMax: 500}
  paxos:
    title: three members of Multi-Paxos, and one more node
    protocol: paxos

expect:
  all:
    linearizable: holds
    happens:
      - {operation: write, outcome: ok, count: ">= 500", phrase: writes succeed}
