# failed: liveness
# seed: 16
#
# The followers broke off their synchronization in turn, so the leader never lacked a quorum. It gave way
# only after initLimit, which is 100 minutes here.
name: zab-synchronization-waits-for-initlimit
title: A new leader cannot send its history
about: The leader's links lose large messages. It must give way, however long initLimit is.
protocol: zab
parameters: {initLimit: 60000, syncLimit: 3}
cluster: {nodes: 3, tick: 250ms, disk: {latency: {uniform: [2ms, 56ms]}}}
links: {stream-timeout: 750ms, dial-timeout: 250ms, delay: {uniform: [200us, 6ms]}}
clients: [{name: large, at: n3}, {name: small, at: n1, retry: [n2]}]
workload:
  random:
    - {from: 2100ms, until: 2600ms, rate: 4/s, size: 2000, mix: {write: 1}, clients: [large]}
    - {from: 3s, until: 90s, rate: 1/s, mix: {write: 1}, clients: [small]}
timeline:
  - {at: 2s, links: {mtu: 1500}, between: [n3 -> n1, n3 -> n2]}
liveness: {within: 60s}
until: 90s
