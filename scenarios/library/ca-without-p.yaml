name: ca-without-p
title: Consistent and available, until the network is cut
about: |
  "CA without P" describes a pair of databases that copies every write to the other side
  before it answers: consistent, and available as long as the link works. But nobody can
  choose not to have partitions. When the link is cut, the pair must either stop, and
  lose A, or go on separately, and lose C.

  This is the classic pair of relational databases with synchronous replication: today
  MySQL semi-synchronous replication, or PostgreSQL with synchronous_commit. In both, a
  setting decides what the primary does when its standby does not answer.
source: Brewer, CAP twelve years later (2012)

protocol: primarybackup
parameters: {replication: sync, reads: confirmed, takeover_after: 5}
cluster: {nodes: [A, B]}
clients:
  - {name: anna, at: A, timeout: 2s}
  - {name: ben, at: B, timeout: 2s}
initial: {seat: free}
workload:
  script:
    - {at: 2s, client: anna, read: seat}
    - {at: 2s, client: ben, read: seat}
    - {at: 8s, client: anna, cas: seat, from: free, to: Anna}
    - {at: 8500ms, client: ben, cas: seat, from: free, to: Ben}
    - {at: 15s, client: anna, read: seat}
    - {at: 15s, client: ben, read: seat}
until: 18s
deadline: 1s

runs:
  no-cut:
    title: the link works, and there is nothing to choose
    topics:
      CA without P: "CA is what every system offers as long as its network works."
    parameters: {wait: all}
    timeline:
      - {at: 0s, say: "A and B are a pair of databases. Each write is on both before it is acknowledged. One seat is left on a flight."}
      - at: 7s
        ask: "Anna at A and Ben at B are about to book the same seat. The link works. Who gets it?"
        answer: "Anna, who came first. Ben is told at once that the seat is taken. The pair is consistent and available."
      - {at: 16s, say: "Why: A and B could talk to each other. CA is what every system offers as long as nothing fails."}
  stalls:
    title: the link is cut, and both sides stop
    topics:
      CA without P: "The link is cut, and a pair that insists on both copies stops."
    parameters: {wait: all}
    timeline:
      - {at: 5s, say: "The link between A and B is cut for seven seconds. A write must still be on both sides before it is acknowledged."}
      - {at: 5s, partition: [[A], [B]], for: 7s}
      - at: 7s
        ask: "Anna and Ben book the seat, each on their own side. What are they told?"
        answer: "Nothing. Neither side can reach the other, so both wait until Anna and Ben give up. Nobody is told anything false, but the pair is not available: this is CP."
      - {at: 16s, say: "Why: the pair prefers no answer to a wrong one. Once the link is healed, both sides agree on who has the seat."}
  diverges:
    title: the link is cut, and both sides go on alone
    topics:
      CA without P: "Or each side assumes that the other is dead, and the seat is sold twice. The choice cannot be avoided."
    parameters: {wait: alive, takeover: timeout}
    check: {idle: 3}
    timeline:
      - {at: 5s, say: "The link is cut again. But now each side declares the other dead after a second, and goes on alone."}
      - {at: 5s, partition: [[A], [B]], for: 7s}
      - at: 7s
        ask: "Anna and Ben book the seat, each on their own side. What are they told?"
        answer: "Both are told that they have it. Each side is available, and the seat is sold twice: this is AP."
      - {at: 12s, say: "The link is healed. One side must discard what it did alone, and with it a booking that was confirmed."}
      - {at: 16s, say: "Why: partitions are not optional. If you do not choose between C and A beforehand, your configuration has chosen for you."}

expect:
  no-cut:
    linearizable: holds
    availability: {A: 100%, B: 100%}
    happens:
      - {operation: cas, outcome: ok, count: 2, phrase: both are answered}
  stalls:
    linearizable: holds
    availability: {A: 0%, B: 0%}
    happens:
      - {operation: cas, outcome: info, count: 2, phrase: neither booking is answered}
  diverges:
    linearizable: violated
    availability: {A: 100%, B: 100%}
    happens:
      - {note: leading, node: B, during: partition, phrase: B declares A dead and takes over}
      - {operation: cas, during: partition, outcome: ok, count: 2, phrase: both bookings are confirmed}
      - {operation: read, side: A, during: after, value: Ben, phrase: "after the partition even A says that the seat is Ben's"}
