name: zab-damaged-log
title: The server with the highest epoch has lost its log
about: |
  A server that took part in the latest epoch should lead, and among these the one with
  the longest log. That is right as long as the epoch on disk vouches for the history
  that came with it. Here n1 begins an epoch that nobody else joins, and then its log
  becomes unreadable. It must not stand for election with that epoch: n1 would win, and
  the others would truncate their logs to match its own.
source: ZOOKEEPER-3911 (an epoch on disk without its history); Alagappan et al., Protocol-aware recovery for consensus-based storage (FAST 2018)

protocol: zab
cluster: {nodes: 3, tick: 100ms, disk: {latency: {constant: 1ms}}}
links: {delay: 10ms, client-delay: 200us}
clients:
  - {name: a, at: n1, timeout: 1s, retry: all}
  - {name: c, at: n3, timeout: 1s}
workload:
  script:
    - {at: 2s, client: a, write: x, value: old}
    - {at: 3500ms, client: a, write: x, value: new}
    - {at: 15s, client: c, read: x}
timeline:
  - {at: 3s, crash: n2, keep: all}
  - {at: 3500ms, say: "n2 is down. n3 leads, and a is told that x is \"new\": n1 and n3 have it."}
  - {at: 4s, say: "n3 crashes, and n2 is back. n1 leads n2 in epoch 2. It has that on its disk, and crashes before n2 has."}
  - {at: 4s, crash: n3, keep: all}
  - {at: 4s, restart: n2}
  - {at: 4s, crash: n1, on-fsync: 2, when: after, keep: all}
  - {at: 4s, crash: n2, on-fsync: 3, keep: none}
  - {at: 5s, say: "n1's log becomes unreadable."}
  - {at: 5s, disk: n1, rot: 20}
  - {at: 6s, say: "All are back. n3 leads, and n1 discards what it cannot read, to get everything from n3. Then the power fails."}
  - {at: 6s, disk: [n2, n3], slow: 200ms, for: 1500ms}
  - {at: 6s, restart: all}
  - {at: 6010ms, crash: n1, on-fsync: 2, when: after, keep: none}
  - {at: 6010ms, crash: n2, on-fsync: 3, keep: none}
  - {at: 6010ms, crash: n3, on-fsync: 3, keep: none}
  - at: 8s
    ask: "n1 was in epoch 2, and its log is empty. n2 and n3 were in epoch 1, and n3 has \"new\". All come back. Who should lead?"
    answer: "n3. n1 knows that the end of its log is lost, and stands for election with the epoch of what is left."
  - {at: 9s, restart: all}
  - {at: 16s, say: "Why: n1 knew that its log was lost, so it did not stand for election with its epoch. n3 won, and every node has \"new\" again."}
until: 20s
deadline: 1s
swarm: {faults: [crash, disk, partition], from: 2s, until: 12s}

expect:
  all:
    linearizable: holds
    durability: holds
    happens:
      - {note: elected, node: n3, phrase: n3 is elected}
      - {operation: read, client: c, value: new, outcome: ok, phrase: the acknowledged value is there}
