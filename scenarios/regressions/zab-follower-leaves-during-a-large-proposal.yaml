# failed: happens
# seed: 1
#
# The follower allowed the leader only the silence of one part of a snapshot. A longer proposal never arrived.
name: zab-follower-leaves-during-a-large-proposal
title: A follower that is needed lacks one write, which occupies its link for 25 s
about: The follower must wait as long as initLimit allows.
protocol: zab
parameters: {syncLimit: 20, initLimit: 3000}
cluster: {nodes: 3, tick: 100ms}
links: {delay: 200us, stream-timeout: 5s}
clients: [{name: large, at: n1, timeout: 5s}, {name: late, at: n1}]
workload:
  random: [{from: 6s, until: 7s, rate: 1/s, keys: 1, size: 1000000, mix: {write: 1}, clients: [large]}]
  script: [{at: 40s, client: late, write: x, value: A}]
timeline:
  - {at: 3s, lead: n1}
  - {at: 5s, crash: n3}
  - {at: 9s, links: {bandwidth: 40KB/s}, between: [n1 <-> n3]}
  - {at: 10s, restart: n3}
  - {at: 10s, crash: n2}
until: 42s
expect:
  all:
    happens: [{operation: write, client: large, outcome: ok}, {operation: write, client: late, outcome: ok}]
