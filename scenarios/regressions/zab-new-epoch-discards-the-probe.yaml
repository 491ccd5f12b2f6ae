# failed: liveness
# seed: 20
#
# The leader tested its links with large pings, but began a new epoch whenever its zxids were used up, and forgot the
# test before its deadline. So a leader that could not receive large writes stayed the leader.
name: zab-new-epoch-discards-the-probe
title: A Zab leader that doubts its links leaves the next epoch to another
about: A leader that receives no large messages must give way, however often its zxids are used up.
protocol: zab
parameters: {counterMax: 5}
cluster: {nodes: 3, tick: 200ms}
clients:
  - {name: a, at: n1, timeout: 1s}
  - {name: b, at: n2, timeout: 1s}
  - {name: c, at: n3, timeout: 1s}
workload:
  random: {from: 1s, until: 20s, rate: 3/s, keys: 2, size: 2000, mix: {write: 3, delete: 1}}
timeline:
  - {at: 3s, links: {mtu: 1500}, between: [n1 -> leader, n2 -> leader, n3 -> leader]}
until: 21s
deadline: 1s
liveness: {within: 14s}
