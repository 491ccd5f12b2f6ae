name: primarybackup-failover
title: Acknowledged, then lost
about: |
  The primary acknowledges a write and crashes before it has shipped it; a backup takes
  over without the write. Asynchronous replication loses acknowledged writes this way,
  and nothing tells the client. Synchronous replication pays for every write with a
  round trip and loses none.
source: Alsberg and Day (1976)

protocol: primarybackup
parameters: {takeover: timeout, takeover_after: 5, reads: confirmed, snapshot_every: 2}

cluster: {nodes: 3, tick: 200ms}
links:
  # A lag between the data centres: what is shipped takes 50 ms.
  delay: 50ms
  stream-timeout: 500ms
clients:
  - {name: writer, at: n1, side: client, timeout: 2s}
  - {name: reader, at: n2, side: client, timeout: 10s, retry: [n3]}
initial: {account: 0}
workload:
  script:
    - {at: 2s, client: writer, write: account, value: 100}
    - {at: 5s, client: writer, write: account, value: 200}
    - {at: 8s, client: reader, read: account}
    - {at: 12s, client: reader, read: account}
    - {at: 18s, client: reader, read: account}
until: 25s
deadline: 1s
swarm: {faults: [partition, crash, pause, slow, clock, disk, links], from: 500ms, until: 20s, down: 3}

runs:
  async:
    title: acknowledge first, ship afterwards
    topics:
      BASE, soft state: "MySQL's replica lags behind: writes acknowledged within the lag are lost with the source."
    parameters: {replication: async}
    timeline:
      - {at: 0s, say: "n1 is the primary; n2 and n3 are its backups, 50 ms away."}
      - {at: 5s, say: "The writer writes 200. n1 forces it to its own disk and answers: done."}
      - {at: 5s, say: "n1 is cut off before its message to the backups has arrived, and then its machine burns down."}
      # The cut begins while the write is on its way to the backups.
      - {at: 5s, partition: {isolate: n1}}
      - {at: 5100ms, crash: n1, keep: all}
      - at: 7900ms
        ask: "A backup has taken over. The writer was told that 200 is stored. What does the reader see?"
        answer: "100. The new primary never heard of 200, and a reader cannot know that it is missing."

  sync:
    title: ship first, acknowledge when all have the write
    topics:
      BASE, soft state: "When the source waits for its replica, nothing is soft: what was acknowledged is on both."
    parameters: {replication: sync, wait: all}
    timeline:
      - {at: 0s, say: "n1 is the primary; it acknowledges a write only once n2 and n3 have it on disk, too."}
      - {at: 5s, say: "The writer writes 200. n1 ships it and waits."}
      - {at: 5s, say: "n1 is cut off before its message to the backups has arrived, and then its machine burns down."}
      - {at: 5s, partition: {isolate: n1}}
      - {at: 5100ms, crash: n1, keep: all}
      - at: 7900ms
        ask: "The writer got no answer. What may the reader see?"
        answer: "100. No acknowledged write is missing: the writer was never told that 200 is stored, and must treat the outcome as unknown."

  cut-off:
    title: the old primary is not dead, only cut off, and comes back
    parameters: {replication: async, snapshot_every: 1000}
    timeline:
      - {at: 0s, say: "n1 is the primary; n2 and n3 are its backups, 50 ms away."}
      - {at: 5s, say: "n1 is cut off. It does not notice, goes on, and tells the writer that 200 is stored."}
      - {at: 5s, partition: {isolate: n1}}
      - at: 7900ms
        ask: "n2 has taken over. Now two nodes believe that they are the primary. What becomes of what n1 has done alone?"
        answer: "n1 discards it when it hears of the later term: it truncates its log, and rolls its state back to the last entry that both have."
      - {at: 14s, say: "The link is healed, and n1 learns that it is no longer the primary."}
      - {at: 14s, heal: all}

expect:
  async:
    linearizable: violated
    happens:
      - {lost: ">= 1", phrase: an acknowledged write is lost}
      - {operation: write, value: 200, outcome: ok, phrase: the write of 200 is acknowledged}
      - {note: leading, count: ">= 2", phrase: a backup takes over}
      - {operation: read, value: 100, outcome: ok, phrase: the reader reads the value before the lost write}
  cut-off:
    linearizable: violated
    happens:
      - {lost: ">= 1", phrase: an acknowledged write is lost}
      - {operation: write, value: 200, outcome: ok, phrase: the write of 200 is acknowledged}
      - {note: leading, count: ">= 2", phrase: a backup takes over}
      - {note: synchronized, text: TRUNC, node: n1, phrase: the old primary truncates its log}
      - {note: restored, text: rolled back, node: n1, phrase: and rolls its state back}
      - {operation: read, value: 100, outcome: ok, count: 3}
  sync:
    linearizable: holds
    happens:
      - {lost: 0, phrase: no acknowledged write is lost}
      - {operation: write, value: 200, outcome: info, phrase: the write of 200 is not acknowledged}
      - {note: leading, count: ">= 2", phrase: a backup takes over}
