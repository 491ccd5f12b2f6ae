name: last-writer-wins
title: Which write is the last?
about: |
  Replicas may receive two writes in different orders, and must still keep the same one.
  So each write gets a timestamp, and the highest wins. Here the clock of n2 is ten
  seconds slow. Reads and writes use quorums of two.
conclusion: >-
  Clocks that disagree can make an earlier write win. A logical clock orders writes
  without them.
source: Kingsbury, The Trouble with Timestamps (2013); Lamport, Time, Clocks, and the Ordering of Events (1978)
code:
  - protocols/quorumstore/coordinator.go Node.startWrite
  - protocols/quorumstore/version.go Version.supersedes
  - protocols/quorumstore/coordinator.go Node.startOperation

level: values
protocol: quorumstore
parameters: {n: 3, r: 2, w: 2, sync_every: 0}
cluster:
  nodes: 3
  tick: 1s
  disk: {latency: {constant: 1ms}}
  clocks: {n2: {skew: -10s}}
links: {delay: 10ms, client-delay: 1ms}
clients: [{name: ann, at: n1}, {name: bob, at: n2}]
workload:
  script:
    - {at: 12s, client: ann, write: x, value: A}
    - {at: 15s, client: bob, write: x, value: B}
    - {at: 16s, client: bob, read: x}
until: 17s

runs:
  clock:
    title: timestamps from clocks
    parameters: {conflicts: lww, writeback: off}
    timeline:
      - on: {return: ann, outcome: ok}
        say: "ann writes x=A through n1, which stamps it with the time on its clock: 12 s. All three replicas store A."
        shows: [{send: Store, from: n1, with: {Versions: "12001000000"}}]
        state: {n1: {data: {x: A}}, n2: {data: {x: A}}, n3: {data: {x: A}}}
      - on: {send: Store, from: n2, with: {Versions: "5001000000"}}
        ask: "Three seconds later bob writes x=B through n2, whose clock says 5 s. n2 sends B to the replicas with that timestamp. What happens to the write?"
        choices:
          - text: "It replaces A"
            why: "Replicas compare timestamps, not the order of arrival."
          - text: "bob gets an error"
            why: "To a replica it is just a delayed old write, which is no error."
          - text: "It is confirmed, but discarded"
            correct: true
            why: "It looks as if A had already overwritten it."
      - on: {return: bob, outcome: ok}
        say: "The replicas acknowledge the write, but keep A: its timestamp of 12 s beats the 5 s that B has from the slow clock of n2. bob is told ok."
        shows: [{receive: StoreReply, node: n2}]
        state: {n1: {data: {x: A}}, n2: {data: {x: A}}, n3: {data: {x: A}}}
      - on: {return: bob, value: A}
        say: "bob reads A. His write is lost without any crash or partition. This rule, \"last writer wins\", is only as good as the clocks."
  counter:
    title: timestamps from a counter
    beside: clock
    parameters: {conflicts: logical, writeback: on}
    timeline:
      - on: {send: Fetch, from: n2}
        say: "On the right, the timestamp is a counter, and A has number 1. Before it writes B, n2 asks a quorum for the highest number."
        shows: [{send: Store, from: n1, with: {Versions: "Time: 1"}}]
      - on: {send: Store, from: n2, with: {Versions: "Time: 2"}}
        say: "n2 adds one, and sends B with number 2. Quorums overlap, so this is higher than the number of every completed write."
      - on: {return: bob, operation: read, value: B}
        say: "On the right, bob reads B. Such a counter is called a logical clock. It costs a round trip for each write, and needs no real clock."

expect:
  clock:
    linearizable: violated
    happens: [{lost: 1}]
  counter:
    linearizable: holds
    happens: [{lost: 0}]
