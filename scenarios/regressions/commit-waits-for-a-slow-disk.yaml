# failed: ac5
# seed: 1
#
# The check took the cluster for healthy as soon as all nodes were up and connected, and so blamed
# protocols that waited for a slow disk or link, or for an fsync that had outlasted its fault.
name: commit-waits-for-a-slow-disk
title: A transaction that waits for a slow disk or link is not blocked

parameters: {ranges: "h,p"}
cluster: {nodes: 3, tick: 100ms}
links: {delay: 5ms}
clients: [{name: a, at: n1, timeout: 5s}]
initial: {kim: 30, zoe: 30}
workload:
  script:
    - {at: 2s, client: a, transfer: {from: kim, to: zoe, amount: 1}}
until: 30s

runs:
  twopc:
    protocol: twopc
    timeline: [{at: 1s, disk: n1, slow: 60s}]
  threepc:
    protocol: threepc
    timeline: [{at: 1s, disk: n2, slow: 60s}]
  paxoscommit:
    protocol: paxoscommit
    timeline: [{at: 1s, disk: n2, slow: 60s}]
  fsync-outlasts-the-fault:
    protocol: twopc
    timeline: [{at: 1s, disk: n1, slow: 60s, for: 3s}]
  fsync-returns:
    protocol: twopc
    timeline: [{at: 1s, disk: n1, slow: 10s, for: 3s}]
  slow-link:
    protocol: twopc
    timeline: [{at: 2003ms, links: {delay: 60s}, between: ["n1 -> n2", "n3 -> n2"]}]
  message-outlasts-the-fault:
    protocol: twopc
    links: {kind: stream, delay: 5ms}
    timeline: [{at: 2003ms, links: {delay: 60s}, between: ["n1 -> n2", "n3 -> n2"], for: 3s}]

expect:
  fsync-returns: {ac5: holds}
