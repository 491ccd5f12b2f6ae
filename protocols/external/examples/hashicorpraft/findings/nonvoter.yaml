name: nonvoter
title: VerifyLeader counts the reply of a node that has no vote
protocol: {program: ../node.wasm, disk: true, streams: true, consensus: true, reconfigure: true, log: true, settings: {reads: verify, leaving: demote}}
cluster: {nodes: 4}
clients: [{name: c1, at: n1}, {name: c2, at: n2}]
workload:
  script:
    - {at: 1500ms, client: c1, write: x, value: "1"}
    - {at: 1600ms, client: c1, read: x}
    - {at: 2040ms, client: c2, write: x, value: "2"}
    - {at: 2070ms, client: c1, read: x}
timeline:
  - {at: 1s, lead: n1}
  - {at: 1300ms, reconfigure: {remove: n4}}
  - {at: 2s, lead: n2}
  - {at: 2s, on: {fsync: any}, partition: {groups: [[n1, n4], [n2, n3]]}}
until: 3s
expect: {all: {linearizable: violated}}
