name: primarybackup-failover
title: The primary crashes during a write
about: |
  The primary, n1, takes all writes and sends them to two backups. If it stays silent for
  too long, a backup takes over. An account holds 100, and a client writes 200 just as n1
  fails.
conclusion: >-
  A confirmed write survives a failover only if the backup had it before the client was
  told.
source: Alsberg and Day, A Principle for Resilient Sharing of Distributed Resources (1976)
code:
  - protocols/primarybackup/replication.go Node.advanceCommit
  - protocols/primarybackup/takeover.go Node.onPrimarySilent
  - protocols/primarybackup/takeover.go Node.adoptTerm
  - protocols/primarybackup/replication.go Sync.handle

level: values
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
    title: asynchronous replication
    topics:
      BASE, soft state: "MySQL's replica lags behind: writes acknowledged within the lag are lost with the source."
      Redis, HBase and ZooKeeper are CP: "Redis acknowledges before its replicas know, and can lose the write with the master: that is not C. The scenario called-cp repeats Jepsen's test of it."
    parameters: {replication: async}
    timeline:
      - {at: 5s, partition: {isolate: n1}}
      - on: {return: writer, outcome: ok, value: "200"}
        say: "n1 has just lost its network. It stores 200, sends it to the backups, and answers ok without waiting for them. Redis and MySQL do so by default."
        shows: [{send: Append, from: n1, with: {Entries: "200"}}]
      - {at: 5100ms, crash: n1, keep: all}
      - on: {note: leading}
        ask: "n1 has crashed for good, and a backup takes over. The writer was told ok. What will a reader get?"
        state: {n1: {status: down}}
        choices:
          - text: "The new value, 200"
            why: "The only copy of 200 is on n1's disk."
          - text: "An error"
            why: "The new primary cannot know that something is missing."
          - text: "The old value, 100"
            correct: true
            why: "The write never reached a backup."
      - on: {return: reader, value: "100"}
        say: "The reader gets 100. An acknowledged write is lost, and nobody is told."

  sync:
    title: synchronous replication
    beside: async
    topics:
      BASE, soft state: "When the source waits for its replica, nothing is soft: what was acknowledged is on both."
    parameters: {replication: sync, wait: all}
    timeline:
      - {at: 5s, partition: {isolate: n1}}
      - on: {send: Append, from: n1, with: {Entries: "200"}}
        say: "The same failure, side by side. On the right, n1 answers only when both backups have the write on disk. It sends them 200 and waits."
      - {at: 5100ms, crash: n1, keep: all}
      - on: {return: writer, outcome: info}
        ask: "n1 crashes. On the right, the writer gets no answer. What can it conclude about its write?"
        choices:
          - text: "It failed"
            why: "Had the write reached the backups just before the crash, the writer would have seen the same."
          - text: "Nothing"
            correct: true
            why: "The write may or may not have reached the backups."
      - on: {return: reader, value: "100"}
        say: "Both readers get 100, but on the right no promise is broken: the writer was never told ok. That safety costs a round trip for every write."
        never: [{return: writer, outcome: ok}]

  cut-off:
    title: the old primary returns
    parameters: {replication: async, snapshot_every: 1000}
    timeline:
      - {at: 5s, partition: {isolate: n1}}
      - on: {note: leading}
        ask: "Replication is asynchronous again. n1 has acknowledged 200, and is only cut off. A backup takes over in a new term, or period of office. What happens to 200 when n1 returns?"
        shows: [{return: writer, outcome: ok, value: "200"}]
        state: {n1: {role: primary, data: {account: "200"}}}
        choices:
          - text: "n1 deletes it"
            correct: true
            why: "The log of the later term wins."
          - text: "The others adopt it"
            why: "They may have accepted conflicting writes since."
      - {at: 14s, heal: all}
      - on: {truncate: n1}
        say: "n1 learns of the later term, becomes a backup, and removes 200 from its log. The write is lost although no node crashed."
        state: {n1: {role: backup, log: ["100"]}}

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
