# failed: happens
# seed: 1
#
# The change listed n2 and n3 with the disks that the log knew of, which were none of theirs. Their votes
# never counted, and without them no readmission could be chosen, so the cluster was lost.
name: paxos-adds-members-with-unknown-disks
title: Paxos grows to nodes that its leader has not heard from yet
about: A change of members must wait until a quorum of the new members can vote with their disks.
protocol: paxos
cluster: {nodes: 3, members: [n1]}
clients: [{name: a, at: n1}]
workload:
  script: [{at: 8s, client: a, write: x, value: v}]
timeline:
  - {at: 1ms, disk: n2, lost: true}
  - {at: 1ms, disk: n3, lost: true}
  - {at: 3s, reconfigure: {members: [n1, n2, n3]}}
  - {at: 4s, restart: [n2, n3]}
until: 9s
expect:
  all: {happens: [{operation: write, outcome: ok}]}
