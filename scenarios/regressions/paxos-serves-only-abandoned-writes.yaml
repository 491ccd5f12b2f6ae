# seed: 1
#
# Writes waited at their node, and then behind five full windows. The links carry 120, of which 70% must succeed.
name: paxos-serves-only-abandoned-writes
title: Clients that wait for a second offer ten times what the links carry
about: Under overload, the writes that are admitted must finish before their clients give up.
protocol: paxos
cluster: {nodes: 5, tick: 100ms}
links: {delay: 1ms, bandwidth: 40KB/s}
clients: [{count: 100, timeout: 1s}]
workload: {random: {from: 2s, rate: 2/s, keys: 1000, size: 2000, mix: {write: 100}}}
until: 8s
expect: {all: {happens: [{operation: write, outcome: ok, count: ">= 84"}]}}
