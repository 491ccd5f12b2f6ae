# The timeline follows the wall clock, and on a busy machine a restart or an election takes seconds.
# So the expectations ask only for what does not depend on how soon the cluster recovers from a fault.
name: torture-test
title: A bit of every fault that real processes can have
protocol: zab
cluster: {nodes: 3}
clients:
  - {name: a, at: n1, timeout: 1s, retry: all}
  - {name: b, at: n2, timeout: 1s, retry: all}
initial: {constant: first}
workload:
  random: {from: 0s, until: 13s, rate: 30/s, keys: 3, mix: {read: 50, write: 40, cas: 10}}
  script:
    # No client writes this key, and either read may time out.
    - {at: 0s, client: a, read: constant}
    - {at: 12s, client: b, read: constant}
timeline:
  - {at: 1500ms, crash: leader, keep: none}
  - {at: 2500ms, restart: all}
  - {at: 3500ms, crash: n1, on-fsync: 3}
  - {at: 4s, restart: n1}
  - {at: 4200ms, pause: n2, for: 500ms}
  - {at: 5s, partition: {isolate: n3}, for: 1s}
  - {at: 5s, clock: n1, jump: 2s}
  - {at: 6200ms, disk: n2, full: true, for: 200ms}
  - {at: 6600ms, restart: all}
  - {at: 6700ms, disk: n1, slow: 20ms, for: 300ms}
  # Neither starts with the other's disk.
  - {at: 7200ms, disk: n2, exchanged: n3}
  - {at: 7300ms, restart: [n2, n3]}
  - {at: 7300ms, disk: n2, exchanged: n3}
  - {at: 7500ms, restart: [n2, n3]}
  - {at: 6700ms, links: {delay: 20ms}, for: 300ms}
until: 14s
deadline: 1s
expect:
  all:
    linearizable: holds
    happens:
      # The leader crashes, and so do the two nodes whose disks are exchanged. The crash at an fsync
      # and the full disk stop their nodes only if those write before the fault is over.
      - {fault: crash, count: ">= 3"}
      - {fault: partition}
      - {operation: write, outcome: ok, count: ">= 10"}
      - {operation: read, value: first}
      - {note: leading, count: ">= 2"}
