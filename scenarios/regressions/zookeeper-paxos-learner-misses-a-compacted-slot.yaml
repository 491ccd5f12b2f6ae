# seed: 1
#
# The leader compacted a newly chosen slot before it had sent the slot to the learners. They then
# needed a snapshot, and a server that restores one disconnects its clients.
name: zookeeper-paxos-learner-misses-a-compacted-slot
title: A learner that keeps up needs no snapshot
source: sweep zookeeper-paxos
protocol: zookeeper-paxos
parameters: {snapshot: "3", retain: "0"}
applications: {lock: [ann, bob, kim]}
cluster: {nodes: 3, members: 1, tick: 100ms}
links: {kind: stream}
until: 5s
expect:
  all: {liveness: holds, linearizable: any}
