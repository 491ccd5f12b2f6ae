# seed: 1
#
# The window held back the proposals for n1, but n1 was still sent a Commit for each of them.
name: paxos-commits-flood-a-thin-link
title: After many writes, the leader needs the follower with the thin link
about: Commits must not build up a queue in the link to a follower that lags.
protocol: paxos
cluster: {nodes: 3, tick: 100ms}
links: {delay: 100us, between: [{from: n3, to: n1, bandwidth: 20KB/s}]}
clients: [{name: a, at: n3, count: 4}, {name: b, at: n3}]
workload:
  random: {clients: [a1, a2, a3, a4], from: 2s, until: 4s, rate: 300/s, keys: 100, mix: {write: 100}}
  script: [{at: 4500ms, client: b, read: k}]
timeline: [{at: 1s, lead: n3}, {at: 4400ms, crash: n2}]
until: 6s
expect: {all: {happens: [{operation: read, outcome: ok}]}}
