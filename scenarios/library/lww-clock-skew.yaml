name: lww-clock-skew
title: Last writer wins, but by whose clock?
about: |
  Of two conflicting writes, this store keeps the one with the later timestamp, so it
  trusts the clocks of its nodes. If one clock is slow, a write through that node looks
  older than an earlier one, and every replica discards it, although the client was told
  that it is stored. Nothing is lost with a counter instead of the clock (ABD), or with
  version vectors that record what a writer had seen.
source: Kingsbury, The trouble with timestamps (2013), on Cassandra; Lamport (1978); DeCandia et al., Dynamo (2007), section 4.4

protocol: quorumstore
parameters: {n: 3, r: 2, w: 2, sync_every: 5}

cluster:
  nodes: 3
  tick: 200ms
  clocks: {n2: {skew: -10s}}
links: {delay: {uniform: [1ms, 4ms]}}
clients:
  - {name: ann, at: n1, timeout: 2s}
  - {name: bob, at: n2, timeout: 2s}
initial: {cart: nothing}
workload:
  script:
    - {at: 2s, client: ann, write: cart, value: from ann}
    - {at: 5s, client: bob, write: cart, value: from bob}
    - {at: 6s, client: bob, read: cart}
    - {at: 8s, client: ann, read: cart}
    # For sweeps, and for readers who want more.
    - {at: 12s, client: bob, write: y, value: "1"}
  random:
    - {from: 13s, until: 24s, rate: 4/s, keys: 2}
    - {from: 24s, until: 32s, rate: 2/s, keys: 2, mix: {read: 1}}
until: 40s
deadline: 1s
liveness: {within: 8s}
swarm: {faults: [partition, crash, pause, slow, clock, disk, links], from: 9s, until: 24s}

runs:
  lww:
    title: the later clock wins
    parameters: {conflicts: lww, writeback: off}
  logical:
    title: the higher counter wins
    parameters: {conflicts: logical, writeback: on}
  siblings:
    title: a write replaces what it has seen; otherwise both values stay
    parameters: {conflicts: siblings, writeback: off}

expect:
  all:
    convergence: holds
    happens:
      - {operation: write, value: from ann, outcome: ok, phrase: Ann's write is acknowledged}
      - {operation: write, value: from bob, outcome: ok, phrase: Bob's write is acknowledged}
  lww:
    linearizable: violated
    happens:
      - {lost: ">= 1", phrase: an acknowledged write is lost}
      - {operation: read, client: bob, value: from ann, outcome: ok, phrase: Bob reads Ann's older value}
  logical:
    linearizable: holds
    read-your-writes: holds
    monotonic-reads: holds
    happens:
      - {lost: 0, phrase: no acknowledged write is lost}
      - {operation: read, client: bob, value: from bob, outcome: ok, phrase: Bob reads his own write}
  siblings:
    linearizable: any
    read-your-writes: holds
    happens:
      - {lost: 0, phrase: no acknowledged write is lost}
      - {operation: read, client: bob, value: from bob, outcome: ok, phrase: Bob reads his own write}
