# seed: 4
#
# Found by the property test of primarybackup, shrunk by rapid, with times rounded by
# hand. n1 and n2 are both primary and use the same entry numbers. n3 has n1's entries and
# receives a snapshot that ends with entry 3 of n2's term. The note did not name the term,
# so the checker mistook that entry for n1's entry 3 and reported that n3 continued in the
# wrong order.
name: primarybackup-snapshot-of-another-term
title: A snapshot that ends with another term's entry of the same number
source: the property test of protocols/primarybackup

protocol: primarybackup
parameters: {replication: sync, wait: alive, takeover: timeout, takeover_after: 2, snapshot_every: 3}
cluster:
  nodes: 4
  disk: {latency: {constant: 0s}}
links:
  delay: {uniform: [1ms, 20ms]}
clients:
  - {name: c1, at: n1, timeout: 500ms}
  - {name: c2, at: n2, timeout: 500ms}
workload:
  script:
    - {at: 3s, client: c2, write: x, value: "1"}
    - {at: 3s, client: c1, write: x, value: "2"}
    - {at: 3s, client: c1, write: x, value: "3"}
    - {at: 3s, client: c1, write: x, value: "4"}
    - {at: 3s, client: c2, write: x, value: "5"}
    - {at: 3s, client: c2, write: x, value: "6"}
    - {at: 5s, client: c2, write: x, value: "7"}
timeline:
  - {at: 3s, partition: [[n1], [n2, n3, n4]], for: 10ms}
  - {at: 3s, pause: n1, for: 10ms}
  - {at: 3s, partition: [[n1, n3, n4], [n2]], for: 661ms}
until: 6s

expect:
  all:
    linearizable: any
    happens:
      - {note: leading, count: ">= 2"}
      - {note: synchronized, text: SNAP}
