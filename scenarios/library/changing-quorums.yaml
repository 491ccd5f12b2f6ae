name: changing-quorums
title: The members change while the network is partitioned
about: |
  Five nodes, of which three vote. Members are replaced while partitions come and go, and
  leaders take long to notice that they are cut off. A leader may then hear from several
  nodes and still have no quorum: they are learners, or members of only the old or only
  the new configuration. In a sweep the seed chooses the changes and the partitions.
source: Shraer, Reed, Malkhi and Junqueira, Dynamic Reconfiguration of Primary/Backup Clusters, USENIX ATC 2012

cluster: {nodes: 5, members: [n1, n2, n3], tick: 100ms}
links: {delay: {uniform: [1ms, 10ms]}}
clients: [{at: n1, timeout: 300ms}, {at: n2, timeout: 300ms}, {at: n3, timeout: 300ms}, {at: n4, timeout: 300ms}, {at: n5, timeout: 300ms}]
workload:
  random: {from: 500ms, until: 8s, rate: 4/s, keys: [x], mix: {read: 1, write: 1}}
timeline:
  - {at: 2s, say: "The leader is left with the two learners, and two of the other nodes restart."}
  - {at: 2s, partition: [[leader, n4, n5], [rest]], for: 2s}
  - {at: 2s, crash: [a-follower, a-follower]}
  - {at: 2050ms, restart: all}
  - at: 2500ms
    ask: "The old leader still reaches three of five nodes, counting itself. May it answer a read?"
    answer: "No. Only members count, and it reaches one of three. The other two may already have accepted new writes."
  - {at: 2500ms, say: "Learners get the log, but are never part of a quorum."}
swarm: {faults: [membership, partition, crash], from: 1s, until: 8s, down: 3, every: [100ms, 800ms], last: [20ms, 2s]}
until: 10s

runs:
  zab: {protocol: zab, parameters: {syncLimit: 20, finalizeWait: 20ms}}
  paxos: {protocol: paxos, parameters: {electionTimeout: 10}}
  raft: {protocol: raft, parameters: {electionTimeout: 10}}

expect:
  all:
    linearizable: holds
    happens:
      - {fault: crash}
      - {operation: write, outcome: ok, phrase: writes succeed}
