name: quorum-lost-disk
title: A replica with a new disk must not answer yet
about: |
  R + W > N promises that every read meets the last write, because some replica is in
  both quorums. That holds only if no replica forgets. When a broken disk is replaced by
  an empty one, the node's answer "I have nothing" would count like any other: two of
  three replicas say so, and an acknowledged write is no longer visible.

  So a node with a new disk stores new writes, but answers no reads until it has
  recovered what enough of the others hold.
source: Gifford, Weighted Voting for Replicated Data (1979); CASSANDRA-2434, Range movements can violate consistency

protocol: quorumstore
parameters: {n: 3, r: 2, w: 2, conflicts: logical, writeback: on, sync_every: 50}
cluster: {nodes: 3}
initial: {V: old}
until: 30s
deadline: 1s
liveness: {within: 10s}

runs:
  one:
    title: one disk is replaced, while the replica that knows the write is cut off
    clients:
      - {name: writer, at: n1, timeout: 1s}
      - {name: reader, at: n3, timeout: 1s}
    workload:
      script:
        - {at: 3s, client: writer, write: V, value: new}
        - {at: 6500ms, client: reader, read: V}
        - {at: 12s, client: reader, read: V}
    timeline:
      - {at: 2s, partition: [[n1, n2], [n3]], for: 3s}
      - {at: 3s, say: "n1 and n2 have the new value on disk: two of three, so the write is done. n3 does not hear of it."}
      - {at: 5s, disk: n2, lost: true}
      - {at: 5s, partition: [[n1], [n2, n3]], for: 3s}
      - {at: 5200ms, restart: n2}
      - {at: 5500ms, say: "n2 crashes again, and restarts at once. It still has to know that its disk is not the one it had."}
      - {at: 5500ms, crash: n2}
      - {at: 5600ms, restart: n2}
      - at: 6s
        ask: "n2 is back with an empty disk, and n1 is cut off. What does a client read at n3?"
        answer: "Nothing, for now. n3 has the old value, and n2 does not answer: it knows that it may have forgotten something."
      - {at: 8s, say: "The partition is healed. n2 compares its data with n1 and n3, and then answers again."}
  under-way:
    title: a disk is replaced while a write that it acknowledged is still in flight
    clients:
      - {name: writer, at: n1, timeout: 4s}
      - {name: reader, at: n3, timeout: 1s}
    workload:
      script:
        - {at: 3s, client: writer, write: V, value: new}
        - {at: 7s, client: reader, read: V}
        - {at: 12s, client: reader, read: V}
    timeline:
      - {at: 2900ms, say: "A client writes at n1. n1's disk takes 1.5 s, n2 is not reached, and n3 stores and acknowledges the new value at once."}
      - {at: 2900ms, disk: n1, slow: 1500ms, for: 200ms}
      - {at: 2990ms, partition: {cut: [n1 -> n2]}, for: 2900ms}
      - {at: 3100ms, disk: n3, lost: true}
      - {at: 3200ms, restart: n3}
      - at: 4s
        ask: "n3's disk was replaced, and n3 has compared its data with n1 and n2: all have the old value. n1's disk is about to finish. Does that make two replicas of three?"
        answer: "No. n3 has forgotten what it acknowledged, and n1 must know that before n3 answers readers again."
      - {at: 6s, partition: {isolate: n1}, for: 3s}
      - {at: 6s, say: "n1 is cut off, and n3 answers readers again. It has the old value, and no client was told that there is a new one."}
  under-load:
    title: one disk after another is replaced, under load
    clients:
      - {name: a, at: n1, timeout: 1s}
      - {name: b, at: n2, timeout: 1s}
      - {name: c, at: n3, timeout: 1s}
    workload:
      random: {from: 1s, until: 26s, rate: 20/s, keys: 3}
    timeline:
      - {at: 4s, say: "One disk after another breaks, each some seconds after the last was replaced."}
      - {at: 4s, disk: n1, lost: true}
      - {at: 5s, restart: n1}
      - at: 8s
        ask: "In the end none of the three original disks is left. What remains of the first writes?"
        answer: "Everything. Each replica recovers what the others have before its answers count."
      - {at: 10s, disk: n2, lost: true}
      - {at: 11s, restart: n2}
      - {at: 16s, disk: n3, lost: true}
      - {at: 17s, restart: n3}
      - {at: 20s, say: "All three disks are new, and every write is on each of them."}
    swarm: {faults: [partition, crash, pause, links], from: 2s, until: 18s, down: 1}

expect:
  all:
    linearizable: holds
  one:
    happens:
      - {operation: write, value: new, outcome: ok, phrase: the new value is acknowledged}
      - {operation: read, value: old, outcome: ok, count: 0, phrase: nobody reads the old one}
      - {note: synchronized, node: n2, phrase: n2 recovers its data}
      - {operation: read, value: new, outcome: ok, phrase: the new value is read}
  under-way:
    happens:
      - {note: synchronized, node: n3, phrase: n3 recovers its data}
      - {operation: read, outcome: ok, phrase: n3 answers readers again}
  under-load:
    liveness: holds
    happens:
      - {note: synchronized, node: n3, phrase: the last of the three recovers its data}
      - {operation: write, outcome: ok, count: ">= 100", phrase: clients write}
