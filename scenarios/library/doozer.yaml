name: doozer
title: Consensus in memory only, and then the power fails
about: |
  Doozer was an early configuration store. Its servers agreed on every write, but kept
  everything in memory. That is enough as long as most of them stay up: a server that
  restarts gets its data back from the others. If all restart at once, nobody has any
  data left. The cluster starts afresh, and acknowledged writes are gone.

  Doozer is no longer developed. Its successors etcd and Consul write to disk before
  they answer, as in the last run.
source: ha/doozerd, issue 45

# What matters here is where the copies are, not how the servers agree: a primary and its
# backups stand for Doozer's Paxos, and `disk: …, lost: true` for a memory that is gone.
protocol: primarybackup
parameters: {replication: sync, wait: all}
cluster: {nodes: 3}
clients:
  - {name: admin, at: n1, timeout: 1s, retry: all}
initial: {switch: "off"}
workload:
  script:
    - {at: 3s, client: admin, write: switch, value: "on"}
    - {at: 12s, client: admin, read: switch}
until: 14s
deadline: 1s

runs:
  one-restarts:
    title: one server loses its memory, but the others still know
    topics:
      doozer: "doozer, today etcd or Consul: memory is enough as long as the other servers remember."
    timeline:
      - {at: 1s, say: "Three servers agree on every write, but keep it only in memory."}
      - {at: 3s, say: "The administrator turns a switch on. All three servers have it, and the administrator is told so."}
      - {at: 6s, disk: n3, lost: true}
      - at: 7s
        ask: "n3 has crashed, and its memory is empty when it restarts. Is the switch still on?"
        answer: "Yes. n1 and n2 remember it, and n3 gets everything back from them."
      - {at: 8s, restart: n3}
      - {at: 13s, say: "Why: only one server failed at a time. As long as the others remember, memory is enough."}
  all-restart:
    title: the power fails, and nobody remembers
    topics:
      doozer: "doozer kept everything in memory: when the power fails, acknowledged writes are gone."
    # A server that finds nothing assumes that the cluster is new.
    parameters: {empty_disk: new}
    check: {crashes: 1, losses: 1}
    timeline:
      - {at: 1s, say: "The same three servers, in one building."}
      - {at: 6s, say: "The power fails. All three servers go down at once."}
      - {at: 6s, disk: all, lost: true}
      - at: 7s
        ask: "Two seconds later the power is back, and all three restart. The write had been on three servers. Is the switch still on?"
        answer: "No. It was only in the memory of three servers, and all three are empty. The cluster starts afresh, with the switch off, and does not know that anything is missing."
      - {at: 8s, restart: all}
      - {at: 13s, say: "Why: replication protects against failures that hit one server at a time. A power failure hits them all."}
  on-disk:
    title: the power fails, but every write is on disk
    topics:
      doozer: "Its successors etcd and Consul write to disk before they answer, and survive the same power failure."
    timeline:
      - {at: 1s, say: "Now a server writes to its disk before it confirms a write, as etcd and Consul do."}
      - {at: 6s, say: "The power fails, as before."}
      - {at: 6s, crash: all, power: true}
      - at: 7s
        ask: "What is different when the power is back?"
        answer: "The switch is on: each server reads from its disk what it had acknowledged."
      - {at: 8s, restart: all}
      - {at: 13s, say: "Why: what is on disk survives a power failure. The price is that every write waits for the disk."}

expect:
  all:
    happens:
      - {operation: write, outcome: ok, phrase: the write is acknowledged}
  one-restarts:
    linearizable: holds
    happens:
      - {note: synchronized, node: n3, during: after, phrase: n3 gets everything back}
      - {operation: read, value: "on", outcome: ok, phrase: the switch is still on}
  all-restart:
    linearizable: violated
    # The new cluster counts its terms from 1 again.
    epoch-established-once: violated
    happens:
      - {lost: 1, phrase: the acknowledged write is lost}
      - {operation: read, value: "off", outcome: ok, phrase: the switch is off again}
  on-disk:
    linearizable: holds
    happens:
      - {fault: crash, count: 3, phrase: all servers crash}
      - {lost: 0, phrase: nothing is lost}
      - {operation: read, value: "on", outcome: ok, phrase: the switch is still on}
