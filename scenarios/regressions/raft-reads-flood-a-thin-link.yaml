# seed: 1
#
# Every round of heartbeats went to n1 too, faster than its link carried them.
name: raft-reads-flood-a-thin-link
title: After many reads, the leader needs the follower with the thin link
about: Reads must not build up a queue in the link to a follower that the quorum does without.
protocol: raft
cluster: {nodes: 3, tick: 100ms}
links: {delay: 100us, between: [{from: n3, to: n1, bandwidth: 20KB/s}]}
clients: [{name: a, at: n3, count: 4}]
workload:
  random: {from: 2s, until: 3s, rate: 1000/s, keys: 100, mix: {read: 100}}
  script: [{at: 3100ms, client: a1, write: k, value: v}]
timeline: [{at: 1s, lead: n3}, {at: 3s, crash: n2}]
until: 3500ms
expect: {all: {happens: [{operation: write, outcome: ok}]}}
