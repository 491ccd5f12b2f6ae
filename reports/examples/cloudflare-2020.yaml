name: cloudflare-2020
title: "Cloudflare, November 2020: a switch cuts one etcd node from the leader only"
about: |
  Node 1 could reach node 2, but not the leader, node 3. It called one election after another, which made the cluster unavailable
  until the switch recovered, and set off a failover of databases. Pre-vote keeps such a node from disturbing the others.
  The cut is Cloudflare's account; its length, the load and the targets are assumed. In the model the elections end
  as soon as node 2 wins one, since it reaches both others. At Cloudflare they went on.
source: Tom Lianza and Chris Snook, "A Byzantine failure in the real world", https://blog.cloudflare.com/a-byzantine-failure-in-the-real-world/
protocol: raft
cluster: {nodes: 3, tick: 100ms}
clients: [{count: 3, retry: all, timeout: 500ms}]
workload: {random: {from: 3s, rate: 5/s, keys: 10}}
timeline: [{at: 2s, lead: n3}]
until: 50s
runs:
  no-prevote: {title: Raft without pre-vote (Cloudflare), parameters: {prevote: off, electionTimeout: 10}}
  prevote: {title: Raft with pre-vote, parameters: {electionTimeout: 10}}
  zab: {title: Zab, protocol: zab}
failures:
  switch: {at: 10s, partition: {cut: [n1 <-> n3]}, for: 30s}
targets: {outage: 1s, lost-writes: 0, consistency: linearizable}
