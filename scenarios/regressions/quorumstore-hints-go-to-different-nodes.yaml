# seed: 1
#
# Both owners of the key and its first fallback node are down. The coordinator used to send the second
# hint to the node that already had the first. That node counts once, so the write never had a quorum.
name: quorumstore-hints-go-to-different-nodes
title: A sloppy quorum needs two fallback nodes, and the first is down
about: Four nodes are up, so the write must succeed.
source: sweep quorumstore
protocol: quorumstore
parameters: {n: 2, r: 2, w: 2, sloppy: on, conflicts: lww}
cluster: {nodes: 7}
clients: [{name: ann, at: n7}]
timeline: [{at: 500ms, crash: [n1, n2, n3]}]
workload: {script: [{at: 1s, client: ann, write: k58, value: 1}]}
until: 4s
expect:
  all: {availability: {n7: 100%}}
