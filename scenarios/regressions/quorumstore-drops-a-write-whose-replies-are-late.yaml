# seed: 1
#
# The coordinator gave the write up at its timeout, and told the client nothing.
name: quorumstore-drops-a-write-whose-replies-are-late
title: The replies to a large write arrive just after the coordinator's timeout
about: No message is lost and the client still waits, so it must get its answer.
protocol: quorumstore
parameters: {w: 2, conflicts: lww, timeout: 4}
cluster: {nodes: 3, tick: 50ms}
links: {delay: 1ms, bandwidth: 32KB/s}
clients: [{name: a, at: n1, timeout: 2s}]
workload:
  random: {from: 1s, until: 4s, rate: 1/s, keys: 1, size: 4000, mix: {write: 100}}
until: 6s
expect: {all: {happens: [{operation: write, outcome: ok}]}}
