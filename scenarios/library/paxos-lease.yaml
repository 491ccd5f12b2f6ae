name: paxos-lease
title: Reading under a leader's lease
about: |
  A leader may have been replaced without knowing it, so its own copy may be stale. A
  lease lets it answer reads alone all the same: with each heartbeat, the others promise
  to support no other leader for the next 4 seconds.
conclusion: >-
  A lease saves a round trip on every read, but the reads are then only as correct as the
  clocks.
source: Gray and Cheriton, Leases (SOSP 1989); Chandra, Griesemer and Redstone, Paxos Made Live (PODC 2007), section 5.2
code:
  - protocols/paxos/read.go Node.onRead
  - protocols/paxos/lease.go Node.holdsLease
  - protocols/paxos/lease.go Node.leaseForbids
  - protocols/paxos/read.go Node.confirmReads

protocol: paxos
# A node tries to lead only when a client asks it, because the election timeout is so long.
parameters: {proposers: all, electionTimeout: 60, reads: lease, lease: 2}
cluster: {nodes: 3, tick: 2s, disk: {latency: 1ms}}
links: {delay: 10ms, client-delay: 1ms}
clients:
  - {name: alice, at: n1, timeout: 500ms}
  - {name: bob, at: n2}
workload:
  script:
    - {at: 100ms, client: alice, write: x, value: A}
    - {at: 1100ms, client: alice, read: x}
    - {at: 5500ms, client: bob, write: x, value: B}
    - {at: 6100ms, client: alice, read: x}
until: 6900ms

runs:
  exact-clock:
    title: the clocks are exact
    timeline:
      - on: {return: alice, operation: read, value: A}
        say: "n1 leads, and has written A. It holds the lease, so it answers alice's read at once, without asking anybody."
        shows: [{note: leased, node: n1}, {note: chosen, value: A}]
      - {at: 1200ms, partition: {isolate: n1}}
      - on: {return: bob, outcome: ok}
        say: "n1 was cut off just after its heartbeat at 1 s. At 5 s the promises ran out. Now n2 has become the leader, and has written bob's B."
        shows: [{note: leading, node: n2}]
        state: {n1: {log: [A]}, n2: {role: leader, log: [A, B]}}
      - on: {return: alice, operation: read, outcome: info}
        say: "alice reads at n1 again, and gets no answer. n1 has timed the lease on its own clock, and gave it up slightly early. It is unavailable, but not wrong."
  slow-clock:
    title: the leader's clock runs at half speed
    timeline:
      - {at: 1200ms, partition: {isolate: n1}}
      - {at: 1200ms, clock: n1, drift: -50%}
      - ask: "Start again. n1 is cut off at the same moment, but now its clock runs at half speed. Again n2 will wait for the lease to end, and write B. What will alice then read at n1?"
        choices:
          - text: "A"
            correct: true
            why: "By n1's clock, fewer than 3 of the 4 seconds will have passed."
          - text: "B"
            why: "n1 is cut off, and will never hear of B."
          - text: "Nothing, as before"
            why: "The lease will have ended for n2 and n3, but n1 can consult only its own clock."
      - on: {note: leased, node: n2}
        say: "The 4 seconds are over, and n2 now leads under a lease of its own. But by n1's clock, n1's lease is still running."
        state: {n1: {role: leader}, n2: {role: leader}}
      - on: {return: alice, operation: read, value: A}
        say: "n1 answers A after the write of B has finished: a stale read. A lease is safe only while clocks run at nearly the same speed."
        shows: [{return: bob, outcome: ok}]
  no-lease:
    title: the slow clock, without leases
    parameters: {reads: index}
    timeline:
      - on: {receive: Heartbeat, node: n2, with: {Round: 3}}
        say: "Without a lease, n1 sends a Heartbeat before each read, and answers once a majority confirms that it still leads. That costs a round trip."
        shows: [{invoke: alice, operation: read}]
        never: [{return: alice, operation: read}]
      - {at: 1200ms, partition: {isolate: n1}}
      - {at: 1200ms, clock: n1, drift: -50%}
      - on: {return: alice, operation: read, outcome: info}
        say: "n1 is cut off, its clock is slow, and n2 has written B. No majority confirms n1, so alice gets no answer instead of a stale one. This way needs no trust in clocks."
        shows: [{return: bob, outcome: ok}]

expect:
  all:
    agreement: holds
    happens:
      - {note: leading, node: n2, during: partition}
      - {operation: write, during: partition, outcome: ok}
  exact-clock:
    linearizable: holds
    lease: holds
  slow-clock:
    linearizable: violated
    lease: violated
  no-lease:
    linearizable: holds
    happens: [{note: leased, count: 0}]
