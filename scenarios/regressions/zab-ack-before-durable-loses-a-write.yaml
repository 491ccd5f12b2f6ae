# failed: linearizable
# mutant: zab-ack-before-durable
# seed: 56
#
# Found by a sweep of zab-leader-crash in swarm mode, shrunk, and its times
# rounded by hand. The disks of n1 and n2 are slow. The followers
# acknowledge the write before it is on theirs, so the leader commits it and
# answers the client. Then the power fails everywhere. n1 and n2 come back
# without the write and are a quorum: nobody who has it is asked.
name: zab-ack-before-durable-loses-a-write
title: An acknowledged write is on no disk when the power fails
source: mutant zab-ack-before-durable

protocol: zab
parameters: {reads: sync}
cluster:
  nodes: 3
  disk: {latency: {uniform: [1308us, 5232us]}}
links:
  delay: {lognormal: {median: 8651us, sigma: 0.77}}
clients:
  - {name: c1, at: n1, retry: all}
  - {name: c2, at: n2, retry: all}
  - {name: c3, at: n3, retry: all}
workload:
  script:
    - {at: 7165ms, client: c3, write: k2, value: lost}
    - {at: 14s, client: c1, read: k2}
timeline:
  - {at: 5s, disk: n1, slow: 200ms, for: 3s}
  - {at: 5s, disk: n2, slow: 220ms, for: 3s}
  - {at: 7366ms, crash: all, keep: none}
  - {at: 8133ms, restart: [n1, n2]}
until: 17s

expect:
  all:
    linearizable: holds
    force-order: any # the mutant's lie itself; here it is what comes of it that counts
