# seed: 1
#
# The leader kept the entries after a snapshot only during its transfer. It then discarded them before
# the follower had them, and sent one snapshot after another for as long as clients wrote.
name: raft-catches-up-after-a-snapshot
title: A Raft follower with a new disk catches up while clients write
about: The leader must keep the entries that it appends during the transfer of a snapshot.
source: sweep raft
protocol: raft
parameters: {batch: "1", pipeline: "1", chunk: "100", snapshot: "2", retain: "0"}
links: {delay: 10ms}
clients:
  - {name: a, at: n1}
workload:
  random:
    - {clients: [a], from: 2s, until: 20s, rate: 15/s, keys: 4, size: 1000, mix: {write: 1}}
timeline:
  - {at: 2s, lead: n1}
  - {at: 4s, crash: n3, for: 1s}
  - {at: 4500ms, disk: n3, lost: true}
until: 20s
liveness: {within: 10s}
expect:
  all:
    liveness: holds
