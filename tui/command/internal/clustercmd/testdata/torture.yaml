name: torture-test
title: A bit of every fault that real processes can have
protocol: zab
cluster: {nodes: 3}
clients:
  - {name: a, at: n1, timeout: 1s, retry: all}
  - {name: b, at: n2, timeout: 1s, retry: all}
initial: {k1: first}
workload:
  # On a busy machine, most of the expected writes succeed only after the last fault.
  random: {from: 0s, until: 11s, rate: 30/s, keys: 3, mix: {read: 50, write: 40, cas: 10}}
  script:
    - {at: 0s, client: a, read: k1}
timeline:
  - {at: 500ms, crash: leader, keep: none}
  - {at: 1500ms, restart: all}
  - {at: 2500ms, crash: n1, on-fsync: 3}
  - {at: 3s, restart: n1}
  - {at: 3200ms, pause: n2, for: 500ms}
  - {at: 4s, partition: {isolate: n3}, for: 1s}
  - {at: 4s, clock: n1, jump: 2s}
  - {at: 4s, clock: n1, jump: -1s}
  - {at: 5200ms, disk: n2, full: true, for: 200ms}
  - {at: 5600ms, restart: all}
  - {at: 5700ms, disk: n1, slow: 20ms, for: 300ms}
  # Neither starts with the other's disk.
  - {at: 6200ms, disk: n2, exchanged: n3}
  - {at: 6300ms, restart: [n2, n3]}
  - {at: 6300ms, disk: n2, exchanged: n3}
  - {at: 6500ms, restart: [n2, n3]}
  - {at: 5700ms, links: {delay: 20ms}, for: 300ms}
until: 12s
deadline: 1s
expect:
  all:
    linearizable: holds
    happens:
      - {fault: crash, count: 5}
      - {fault: partition}
      - {operation: write, outcome: ok, count: ">= 50"}
      - {operation: read, value: first}
      - {note: leading, count: ">= 2"}
