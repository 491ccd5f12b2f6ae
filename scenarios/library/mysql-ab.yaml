name: mysql-ab
title: Weak, eventual and strong consistency
about: |
  Database A, the primary, takes all writes. Database B, its backup, serves reads, like a
  MySQL replica. Both hold x=1. One client writes 2 on A, and another reads on B. A
  consistency model says which answers are allowed.
conclusion: >-
  The stronger the consistency, the longer a request waits for messages between the
  copies.
source: Vogels, Eventually Consistent (2008); Herlihy and Wing, Linearizability (1990); MySQL Reference Manual, Replication
code:
  - protocols/primarybackup/replication.go Node.shipEntries
  - protocols/primarybackup/replication.go Append.handle
  - protocols/primarybackup/replication.go Node.advanceCommit
  - protocols/primarybackup/client.go Node.submitRead

level: values
protocol: primarybackup
parameters: {takeover: off}

cluster:
  nodes: [A, B]
links:
  # B lags: what A ships takes two seconds to arrive.
  delay: 2s
  stream-timeout: 10s
  dial-timeout: 5s
clients:
  - {name: writer, at: A, timeout: 20s}
  - {name: reader, at: B, timeout: 20s}
initial: {x: 1}
until: 30s
deadline: 1s
swarm: {faults: [partition, crash, pause, slow, clock, disk, links], from: 500ms, until: 25s, down: 2}

workload:
  script:
    - {at: 10s, client: writer, write: x, value: 2}
    - {at: 10500ms, client: reader, read: x}
    - {at: 15s, client: reader, read: x}
    - {at: 25s, client: reader, read: x}

runs:
  weak:
    title: A does not replicate
    topics:
      strong, weak and eventual consistency: "Weak: nothing is promised, and B may never learn of the write."
    parameters: {replication: none, reads: local}
    timeline:
      - on: {return: writer, outcome: ok}
        say: "A stores x=2 and answers ok. It sends nothing to B."
        never: [{send: Append}]
        state: {A: {data: {x: "2"}}, B: {data: {x: "1"}}}
      - on: {return: reader, value: "1", count: 3}
        say: "Fifteen seconds later B still answers 1. A read that misses a completed write is stale. Weak consistency allows that forever."

  eventual:
    title: asynchronous replication
    topics:
      strong, weak and eventual consistency: "Eventual: B answers with the old value while it lags behind, and with the new one from then on."
      BASE, eventual consistency: "The window of inconsistency is as long as MySQL's replication lag."
    parameters: {replication: async, reads: local}
    workload:
      script:
        - {at: 10s, client: writer, write: x, value: 2}
        - {at: 10500ms, client: reader, read: x}
        - {at: 11900ms, client: reader, read: x}
        - {at: 12100ms, client: reader, read: x}
        - {at: 25s, client: reader, read: x}
    timeline:
      - on: {return: writer, outcome: ok}
        ask: "A answers ok at once, and sends x=2 to B. That message takes two seconds. What does B answer half a second from now?"
        shows: [{send: Append, from: A}]
        choices:
          - text: "The new value, 2"
            why: "The write is complete, but only A knows."
          - text: "The old value, 1"
            correct: true
            why: "B answers from its own copy."
          - text: "Nothing until the message arrives"
            why: "B does not know that one is coming."
      - on: {return: reader, value: "1"}
        say: "B answers 1, another stale read. The new value is still on its way."
        never: [{receive: Append}]
      - on: {return: reader, value: "2"}
        say: "The message has arrived, and B answers 2. This is eventual consistency: if writes stop, all copies become equal in the end."
        shows: [{receive: Append, node: B}]

  fast:
    title: synchronous replication
    topics:
      strong, weak and eventual consistency: "Fast synchronous replication is not strong consistency: B has the write, but does not show it yet."
    parameters: {replication: sync, reads: local}
    links: {delay: 20ms}
    workload:
      script:
        - {at: 10s, client: writer, write: x, value: 2}
        - {at: 10045ms, client: reader, read: x}
        - {at: 10055ms, client: reader, read: x}
        - {at: 10065ms, client: reader, read: x}
        - {at: 10075ms, client: reader, read: x}
        - {at: 11s, client: reader, read: x}
    timeline:
      - on: {send: Ack, from: B, with: {Last.Index: "1"}}
        say: "Now the link is fast, and A waits for B. B has saved x=2 on its disk and told A so. It will show the new value when A reports the write committed, that is, final."
        never: [{return: writer}]
        state: {B: {log: [x=2], committed: 0}}
      - on: {return: writer, outcome: ok}
        ask: "A commits and answers ok. x=2 is on both disks. Can a read on B still be stale?"
        state: {A: {committed: 1}, B: {log: [x=2]}}
        choices:
          - text: "Yes"
            correct: true
            why: "B has not yet heard of the commit."
          - text: "No"
            why: "B has saved the write, but does not show it yet."
      - on: {return: reader, value: "1"}
        say: "B answers 1. A fast link shortens the time in which reads are stale, but never to zero."
        state: {B: {committed: 0}}

  strong:
    title: B asks A before it answers
    topics:
      strong, weak and eventual consistency: "Strong: a client that reads from MySQL B waits until it can get what was written to A."
    parameters: {replication: sync, reads: confirmed}
    timeline:
      - at: 15s
        on: {send: ReadIndexRequest, from: B}
        say: "The link is slow again, and the write is complete. B does not answer this read yet. It first asks A which writes are committed."
        shows: [{return: writer, outcome: ok}]
      - on: {return: reader, value: "2"}
        say: "A has replied, B has all those writes, and it answers 2. The read took a round trip: four seconds."
        shows: [{receive: ReadIndexReply, node: B}]
      - say: "This is strong consistency, or linearizability: the system behaves like a single copy. Each read sees every write that completed before the read began. The price is waiting for messages."
        explains: true

expect:
  fast:
    linearizable: violated
    waits:
      - {side: B, operation: read, longest: "< 1ms"}
    happens:
      - {operation: read, side: B, value: 1, outcome: ok, count: 2, phrase: B answers the old 1 for less than 25 ms after the write was acknowledged}
      - {operation: read, side: B, value: 2, outcome: ok, count: 3, phrase: B answers 2 from then on}
  strong:
    linearizable: holds
    waits:
      - {side: B, operation: read, longest: ">= 3s"}
    happens:
      - {operation: read, side: B, value: 2, outcome: ok, phrase: B answers 2}
  weak:
    linearizable: violated
    happens:
      - {operation: read, side: B, value: 1, outcome: ok, count: 3, phrase: B answers 1 every time}
      - {operation: read, side: B, value: 2, count: 0, phrase: B never answers 2}
  eventual:
    linearizable: violated
    waits:
      - {side: B, operation: read, longest: "< 100ms"}
    happens:
      - {operation: read, side: B, value: 1, outcome: ok, count: 2, phrase: B answers the old 1 for 1.9 s after the write}
      - {operation: read, side: B, value: 2, outcome: ok, count: 2, phrase: B answers 2 after 2.1 s and from then on}
