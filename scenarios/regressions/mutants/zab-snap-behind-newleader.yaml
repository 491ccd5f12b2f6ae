# failed: linearizable
# mutant: zab-snap-behind-newleader
# seed: 2
# To repeat the failure, run this file with --seed 2 --mutant zab-snap-behind-newleader.
#
# Written by hand, because a shrunk run depends on exact times: n4 returns during a stream of writes, needs a
# snapshot, and then reads every key.
name: zab-snap-behind-newleader
about: "a leader records the position of a snapshot before it takes it, and omits what comes in between"
source: ZOOKEEPER-3104
protocol: zab
parameters: {commitLogCount: 4, reads: sync, snapCount: 8}
cluster: {nodes: [n1, n2, n3, n4], members: [n1, n2, n3], tick: 200ms}
links: {delay: {uniform: [5ms, 20ms]}}
clients: [{name: a, at: n1}, {name: b, at: n2}, {name: c, at: n3}, {name: reader, at: n4}]
workload:
  random:
    - {clients: [a, b, c], from: 1s, until: 3s, rate: 20/s, keys: [a, b, c, d, e, f, g, h, i, j, k, l], mix: {write: 1}}
    - {clients: [reader], from: 2s, until: 3s, rate: 20/s, keys: [a, b, c, d, e, f, g, h, i, j, k, l], mix: {read: 1}}
timeline: [{at: 1s, crash: n4, for: 1s}]
until: 4s
expect: {main: {linearizable: holds}}
