# failed: liveness
# seed: 1
#
# The verdict was unknown: the rule for liveness demanded nothing of a real server's code while any node was down.
name: bootstrap-survives-a-dead-member
title: A member stays down after the first start
about: Only the first start needs all nodes. After it, a majority must serve.
protocol: bootstrap-zab
cluster: {nodes: 3, tick: 50ms}
links: {delay: 1ms}
workload: {random: {from: 1s, rate: 2/s}}
timeline:
  - {at: 4s, crash: leader}
liveness: {within: 8s}
until: 20s
