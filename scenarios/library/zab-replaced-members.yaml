name: zab-replaced-members
title: Members that have been replaced reach only each other
about: |
  The membership is part of the state: it comes with the log, with a snapshot that
  replaces the log, and from the node's own disk after a crash. A node that misses it in
  one of these ways follows an outdated membership, and two such nodes can be a quorum
  of the old one.

  A change begins only when the previous one is decided. Until then the old members are
  needed as well, and if a third set could take their place, they would never be asked.
source: Shraer, Reed, Malkhi and Junqueira, Dynamic Reconfiguration of Primary/Backup Clusters (USENIX ATC 2012)

protocol: zab
cluster: {nodes: 5, members: [n1, n2, n3], tick: 100ms}
links: {delay: {uniform: [1ms, 4ms]}}
clients:
  - {name: c1, at: n1, timeout: 1s}
  - {name: c2, at: n2, timeout: 1s}
  - {name: c3, at: n3, timeout: 1s}
  - {name: c5, at: n5, timeout: 1s}
workload:
  random: {from: 1s, until: 16s, rate: 8/s, keys: 2, mix: {read: 1, write: 1}}
until: 18s
deadline: 1s
liveness: {within: 5s}
swarm: {faults: [membership, crash, partition, pause], from: 2s, until: 10s, every: [100ms, 1s], last: [200ms, 3s], down: 2}

runs:
  snapshot:
    title: a node joins from a snapshot while the members change
    parameters: {snapCount: 20, commitLogCount: 5, snapChunk: 512}
    timeline:
      - {at: 3s, crash: n1}
      - {at: 5s, say: "n1 is back, with a slow disk. Before it has caught up, n4 and n5 are to replace n1 and n2."}
      - {at: 5s, disk: n1, slow: 600ms, for: 2500ms}
      - {at: 5s, restart: n1}
      - {at: 5s, links: {delay: 300ms}, between: [n3 -> n2], for: 1s}
      - {at: 5100ms, reconfigure: {members: [n3, n4, n5]}}
      - {at: 5600ms, say: "n2 has agreed, and is cut off before it hears that the change is decided."}
      - {at: 5600ms, partition: {cut: [n2 <-> n3, n2 <-> n4, n2 <-> n5]}, for: 6s}
      - {at: 8s, partition: {cut: [n1 <-> n3, n1 <-> n4, n1 <-> n5]}, for: 4s}
      - at: 8s
        ask: "n1 has received a snapshot instead of the log that it missed, and with it the change. Now it reaches only n2. They were two of the first three members. May they go on?"
        answer: "No. The snapshot also says who votes: n3, n4 and n5 do."
  disk:
    title: two nodes restart from their own snapshots
    parameters: {snapCount: 20, commitLogCount: 5, snapChunk: 512}
    timeline:
      - {at: 3s, reconfigure: {members: [n3, n4, n5]}}
      - {at: 3s, say: "n4 and n5 replace n1 and n2, which go on as observers."}
      - {at: 7s, partition: [[n1, n2], [n3, n4, n5]], for: 5s}
      - {at: 8s, crash: [n1, n2]}
      - {at: 8100ms, restart: [n1, n2]}
      - at: 8100ms
        ask: "n1 and n2 reach only each other, and restart from their snapshots. They were two of the first three members. May they go on?"
        answer: "No. A node's own snapshots also say who votes."
      - {at: 12s, say: "The partition is healed, and they observe again."}
  power:
    title: the new members lose power, and the old ones are gone
    workload:
      script: [{at: 14s, client: c5, write: k3, value: last}]
    timeline:
      - {at: 3s, reconfigure: {members: [n3, n4, n5]}}
      - {at: 5s, crash: [n1, n2]}
      - {at: 5s, say: "n3, n4 and n5 are the members now. n1 and n2 are switched off for good."}
      - {at: 8s, crash: [n3, n4, n5]}
      - {at: 9s, restart: [n3, n4, n5]}
      - at: 9s
        ask: "The power has failed, and the three are back. Their logs contain a change of members, and later transactions. Do they have to ask n1 and n2?"
        answer: "No. They have recorded on disk that the change is decided."
      - {at: 14s, say: "One of them leads, and clients are served."}
  second:
    title: another change is requested before the first is decided
    cluster: {tick: 20ms}
    parameters: {syncLimit: 250}
    # The timeout is 5 s, and an election after random faults may take two of them.
    liveness: {within: 15s}
    until: 28s
    workload:
      random: {from: 1s, until: 26s, rate: 8/s, keys: 2, mix: {read: 1, write: 1}}
    timeline:
      - {at: 3s, say: "n3 leads. The disks of n1 and n2 are very slow."}
      - {at: 3s, disk: [n1, n2], slow: 5s, for: 3s}
      - {at: 3010ms, say: "n4 and n5 are to replace n1 and n2. That waits until n1 or n2 agrees. So the operator asks for n3 and n4 alone."}
      - {at: 3010ms, reconfigure: {members: [n3, n4, n5]}}
      - {at: 3100ms, reconfigure: {members: [n3, n4]}}
      - at: 5s
        ask: "n3, n4 and n5 are a quorum of both sets that were requested. May they decide?"
        answer: "No. The first three members remain in force until n1 or n2 has agreed. The second change is refused as long as the first is pending."
      - {at: 6s, say: "n1 and n2 lose power, and with it everything that was not on disk. They are back at once, and reach only each other."}
      - {at: 6s, crash: [n1, n2], keep: none}
      - {at: 6s, partition: [[n1, n2], [n3, n4, n5]], for: 5s}
      - {at: 6100ms, restart: [n1, n2]}

expect:
  all:
    linearizable: holds
    happens:
      - {note: configured, count: ">= 5", phrase: nodes adopt the new members}
  power:
    happens:
      - {operation: write, value: last, outcome: ok, phrase: the new members go on without the old}
