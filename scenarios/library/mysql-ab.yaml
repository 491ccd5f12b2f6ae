name: mysql-ab
title: "Write 2 on A, read on B: strong, weak and eventual consistency"
about: |
  Database A replicates to database B. A client writes 2 on A and then reads on B. With
  strong consistency it reads 2, if necessary after a wait. With weak consistency
  nothing is promised. With eventual consistency it reads the old 1 for as long as the
  replication lag lasts, and 2 from then on. A fast link alone does not make replication
  strongly consistent: see the run `fast`.

  Today A and B are a MySQL source and its replica, and `fast` is semi-synchronous
  replication with reads on the replica.
source: MySQL Reference Manual, Replication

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
  strong:
    title: A answers when B has the write, and B asks A before it answers
    topics:
      strong, weak and eventual consistency: "Strong: a client that reads from MySQL B waits until it can get what was written to A."
    parameters: {replication: sync, reads: confirmed}
    timeline:
      - {at: 0s, say: "x is 1 on A and on B. What A ships takes two seconds to reach B."}
      - {at: 9s, say: "Watch when A answers the writer, and when B answers the reader."}
      - {at: 10s, say: "The writer writes 2 on A. A answers only once B has it on disk, too."}
      - at: 14900ms
        ask: "The write is acknowledged, and the reader asks B. When is it answered, and with what?"
        answer: "With 2, but after a wait: B must ask A for the latest position, a round trip of four seconds. Strong consistency costs time."
      - {at: 20s, say: "Why: an answer has to wait until it cannot be wrong, and that takes messages both ways."}
      - {at: 26s, say: "Try in `step`: go back to 9 s, cut A from B with P, and see who is still answered."}

  fast:
    title: A waits until B has it on disk, and B answers from its own state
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
      - {at: 0s, say: "x is 1 on A and on B. The link is fast now: a message takes 20 ms."}
      - {at: 9s, say: "Watch B: when is 2 in its log, and when does it answer 2?"}
      - {at: 10s, say: "The writer writes 2 on A, and is answered after 40 ms, once B has it on disk."}
      - at: 10043ms
        ask: "2 is on both disks, and the writer has been told so. Is fast synchronous replication strong consistency?"
        answer: "Not if B answers from its own state. B has 2 in its log, but applies it only when A says so, and that takes another 20 ms. Until then it answers 1."
      - {at: 12s, say: "Why: a fast link shortens the window but does not close it. In the first run (strong) B asks A before it answers."}
      - {at: 13s, say: "Try in `step`: go to 10.043 s and cut A from B with P. How long does B answer 1 now?"}

  weak:
    title: nothing is shipped, and B never hears of the write
    topics:
      strong, weak and eventual consistency: "Weak: nothing is promised, and B may never learn of the write."
    parameters: {replication: none, reads: local}
    timeline:
      - {at: 0s, say: "x is 1 on A and on B, but A does not replicate to B."}
      - {at: 9s, say: "Watch x on A and on B: no message carries the write from one to the other."}
      - {at: 10s, say: "The writer writes 2 on A and is answered at once."}
      - at: 10400ms
        ask: "The reader asks B now, and again fifteen seconds after the write. What does it read the second time?"
        answer: "1, as before. Weak consistency promises nothing, not even that waiting helps."
      - {at: 25500ms, say: "Why: nobody tells B. A quick answer from A says nothing about the other copy."}
      - {at: 26s, say: "Try in `step`: the next run (R) ships the write afterwards. When does B answer 2 there?"}

  eventual:
    title: A answers at once and ships afterwards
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
      - {at: 0s, say: "x is 1 on A and on B. What A ships takes two seconds to reach B."}
      - {at: 9s, say: "Watch the message from A to B: it takes two seconds."}
      - {at: 10s, say: "The writer writes 2 on A and is answered at once; B will receive it two seconds later."}
      - at: 10400ms
        ask: "The reader asks B half a second after the write was acknowledged. What does it read?"
        answer: "1: the window of inconsistency lasts as long as the replication lag. Later it reads 2."
      - {at: 16s, say: "Why: A did not wait for B. Once the message has arrived the window is closed, and B answers 2 from then on."}
      - {at: 26s, say: "Try in `step`: go back to 9 s, cut the link with P, and heal it with H later. How long is the window now?"}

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
