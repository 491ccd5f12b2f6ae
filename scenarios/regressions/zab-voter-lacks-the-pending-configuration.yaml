# seed: 1
#
# The leader crashes during a membership change that n1 has not heard of. The next leader needs the
# votes of n1 and n3 from the old members, and of n4 and n5 from the new ones. For n1, the votes of
# n1 and n3 are a quorum. It used to follow n3 just before n3 changed its vote to n5, time out, and
# do the same in every later round.
name: zab-voter-lacks-the-pending-configuration
title: An election needs the vote of a node that knows only the old members
about: A leader must be elected, even if finalizeWait is shorter than a round trip.
source: sweep zab
protocol: zab
parameters: {finalizeWait: 2ms, reads: sync}
cluster: {nodes: 5, members: [n1, n2, n3], tick: 50ms}
clients:
  - {name: a, at: n3}
workload:
  script:
    - {at: 8s, client: a, write: k, value: v}
timeline:
  - {at: 1s, lead: n2}
  - {at: 2500ms, partition: {cut: [n2 -> n1]}, for: 700ms}
  - {at: 3s, reconfigure: {add: [n4, n5], remove: [n1, n3]}}
  - {at: 3s, partition: {cut: [n3 -> n2]}, for: 200ms}
  - {at: 3100ms, crash: n2}
until: 10s
runs:
  fast-links: {links: {delay: 10ms}}
  links-slower-than-a-tick: {links: {delay: 60ms}}
expect:
  all:
    happens: [{operation: write, outcome: ok}]
