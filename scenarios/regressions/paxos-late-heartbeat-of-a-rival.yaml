# seed: 17
#
# With q1=1, both members become leaders at the start. After all nodes have settled on one of
# them, a heartbeat of the other is still in flight. The check of stability took its brief
# effect for a change of leader.
name: paxos-late-heartbeat-of-a-rival
title: A late message of the first election is no loss of stability
source: "sweep paxos"
protocol: paxos
parameters: {q1: "1", electionTimeout: "27"}
cluster: {nodes: 4, members: 2, tick: 50ms, disk: {latency: {uniform: [10ms, 280ms]}}}
links: {delay: {uniform: [17ms, 19ms]}}
until: 2s
expect:
  all: {liveness: holds}
