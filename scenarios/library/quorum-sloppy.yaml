name: quorum-sloppy
title: "Sloppy quorums: always writable, but no longer quorums"
about: |
  There are five nodes, and three of them own the key. A partition leaves two owners on
  one side, and one owner with both fallback nodes on the other. Dynamo lets fallback nodes count:
  they keep a hint for the owner and hand it over later. So both sides accept writes and
  answer reads, but neither knows of the other's. Under strict rules only the side with
  two owners goes on, although it has fewer nodes: a quorum is a majority of the key's
  owners.
source: DeCandia et al., Dynamo (2007), sections 4.5 and 4.6

protocol: quorumstore
parameters: {n: 3, r: 2, w: 2, handoff_after: 1, handoff_every: 5, sync_every: 4, timeout: 8}

cluster: {nodes: 5, tick: 100ms}
links: {delay: 10ms, client-delay: 200us}
clients:
  - {name: left, at: n1, side: left, timeout: 2s}
  - {name: right, at: n4, side: right, timeout: 2s}
  - {name: reader, at: n5, side: right, timeout: 2s}
initial: {x: empty}
# The ring gives x to n1, n2 and n3; n5 and n4 stand in for them.
workload:
  script:
    - {at: 2s, client: reader, read: x}
    - {at: 6s, client: left, write: x, value: milk}
    - {at: 6500ms, client: right, write: x, value: bread}
    - {at: 8s, client: left, read: x}
    - {at: 8s, client: reader, read: x}
    - {at: 16s, client: reader, read: x}
    - {at: 17s, client: left, write: x, value: milk and bread}
  # All go on reading, so that sweeps see the store serve after their faults.
  random: {from: 18s, until: 28s, rate: 2/s, keys: [x], mix: {read: 1}}
# A client that could not ask has a queue by then: it needs time until all is quiet.
until: 70s
deadline: 1s
swarm: {faults: [partition, crash, pause, slow, clock, disk, links], from: 3s, until: 18s}

runs:
  sloppy:
    title: fallback nodes count, and both sides go on separately
    parameters: {sloppy: on, conflicts: siblings, writeback: off}
    check: {operations: 2, idle: 0, cuts: 0}
    liveness: {within: 8s}
    timeline:
      - {at: 5s, partition: [[n1, n2], [n3, n4, n5]]}
      - {at: 12s, heal: all}
  strict:
    title: only owners count, and one side waits
    parameters: {sloppy: off, conflicts: logical, writeback: on}
    timeline:
      - {at: 5s, partition: [[n1, n2], [n3, n4, n5]]}
      - {at: 12s, heal: all}
    workload:
      script:
        - {at: 2s, client: reader, read: x}
        - {at: 4975ms, client: right, write: x, value: eggs}
        - {at: 6s, client: left, write: x, value: milk}
        - {at: 7500ms, client: right, write: x, value: bread}
        - {at: 8s, client: left, read: x}
        - {at: 8s, client: reader, read: x}
        - {at: 16s, client: reader, read: x}
        - {at: 17s, client: left, write: x, value: milk and bread}
      random:
        - {from: 8500ms, until: 20s, rate: 4/s, keys: [y, z]}
        - {from: 20s, until: 28s, rate: 2/s, keys: [x, y, z], mix: {read: 1}}

expect:
  all:
    convergence: holds
    happens:
      - {lost: 0, phrase: no acknowledged write is lost}
      - {note: hint-delivered, phrase: a hint is handed over}
      - {operation: write, side: left, during: partition, value: milk, outcome: ok, phrase: the left side accepts its write}
      - {operation: read, side: right, during: after, value: milk and bread, outcome: ok, phrase: in the end all read the last write}
  sloppy:
    linearizable: violated
    availability: {left: 100%, right: 100%}
    happens:
      - {operation: write, side: right, during: partition, value: bread, outcome: ok, phrase: the right side accepts its write}
      - {operation: read, side: right, during: partition, value: bread, outcome: ok, phrase: the right side reads its own}
      - {operation: read, side: left, during: partition, value: milk, outcome: ok, phrase: the left side reads its own}
      - {note: siblings-read, during: after, phrase: "once healed, a reader is shown both"}
  strict:
    linearizable: holds
    availability: {right: "< 100%"}
    happens:
      - {operation: write, side: right, during: partition, value: bread, outcome: fail, phrase: the right side refuses its write}
      - {note: hint-stored, during: partition, phrase: "hints are kept, but do not count"}
      - {operation: write, side: right, value: eggs, outcome: info, phrase: nobody knows the outcome of the write that the partition interrupted}
