# seed: 1
#
# The cluster commits one operation per fsync, and many sessions time out together. The leader
# proposes their expiries in time. The check of session expiry used to allow 3 s for all of them.
name: zookeeper-expiry-waits-behind-a-backlog
title: An expiry cannot overtake earlier operations in the log
source: sweep zookeeper-paxos
protocol: zookeeper-paxos
parameters: {alpha: "1", batch: "1", operationsPerEntry: "1", electionTimeout: "12", minSessionTimeout: "100"}
applications: {web: [w1, w2, w3, w4, w5, w6, w7, w8, w9, w10, w11, w12]}
cluster: {nodes: 1, tick: 400ms, disk: {latency: 1s}}
links: {kind: stream}
timeline: [{at: 40s, crash: [w1, w2, w3, w4, w5, w6, w7, w8, w9, w10, w11, w12], power: true}]
until: 120s
expect:
  all: {session-expiry: holds, linearizable: any}
