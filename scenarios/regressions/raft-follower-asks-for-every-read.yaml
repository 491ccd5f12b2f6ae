# seed: 1
#
# The follower asked for a read index for each read, and the answers came after the reads had timed out.
name: raft-follower-asks-for-every-read
title: A follower gets more reads than its link carries messages
about: Reads that wait at a follower share a request for a read index.
protocol: raft
cluster: {nodes: 3, tick: 100ms}
links: {delay: 1ms, bandwidth: 5KB/s}
clients: [{at: n1, count: 500, timeout: 2s}]
workload: {random: {from: 2s, until: 4s, rate: 2/s, keys: 1000, mix: {read: 100}}}
timeline: [{at: 1s, lead: n3}]
until: 5s
expect: {all: {happens: [{operation: read, outcome: ok, count: ">= 1800"}]}}
