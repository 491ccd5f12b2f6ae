name: zab-partition
title: "A partition splits a Zab cluster: the minority stops, the majority serves"
about: |
  The leader is cut off with a minority of the nodes. It can no longer get a quorum to
  acknowledge anything, so it stops; the majority elects a new leader and goes on. When
  the partition is healed, the minority catches up. It is so far behind that a snapshot
  (SNAP) replaces its log, with whatever it had logged without a quorum. Nothing that
  was acknowledged is lost, and no read is stale.
source: Junqueira, Reed and Serafini, Zab (DSN 2011), sections III and IV

protocol: zab
# Snapshots come early and little of the log is kept, so that who was away for
# long is sent a snapshot (SNAP).
parameters: {reads: sync, snapCount: 40, commitLogCount: 10}

links:
  delay: {lognormal: {median: 3ms, sigma: 0.4}, spikes: {chance: 0.1%, delay: [20ms, 60ms]}}
initial: {k1: first}
workload:
  random: {from: 2s, until: 28s, rate: 10/s, keys: 3, mix: {read: 50, write: 40, cas: 10}}
until: 35s
deadline: 1s
liveness: {within: 10s}
swarm: {faults: [partition, crash, pause, slow, clock, links], from: 4s, until: 22s}

runs:
  three-nodes:
    title: "three nodes: the leader alone is the minority"
    cluster: {nodes: 3}
    clients:
      - {name: c1, at: n1, timeout: 2s}
      - {name: c2, at: n2, timeout: 2s}
      - {name: c3, at: n3, timeout: 2s}
    timeline:
      - {at: 0s, say: "Three nodes elect a leader. Any two of them are a quorum."}
      - {at: 7500ms, say: "Watch both sides: which nodes still answer, and in which epoch."}
      - {at: 8s, say: "The leader is cut off from the other two."}
      - {at: 8s, partition: {isolate: leader}}
      - at: 8500ms
        ask: "The old leader does not notice the partition. May it go on answering reads and writes?"
        answer: "No. A write needs acknowledgements from a quorum; a read needs a quorum to confirm that it still leads. It gets neither, and gives up after syncLimit ticks."
      - {at: 11s, say: "By now the other two have elected a new leader with a higher epoch, and serve clients."}
      - {at: 13s, say: "Why: at most one side has a quorum, and its epoch is higher. Nobody there follows the old leader any more."}
      - {at: 18s, say: "The partition is healed. The old leader joins as a follower and is brought up to date."}
      - {at: 18s, heal: all}
      - {at: 22s, say: "Try in `step`: go back to 8.1 s and heal the link (h) at once. Is there a second leader then?"}

  five-nodes:
    title: "five nodes: the leader and one follower are the minority"
    cluster: {nodes: 5}
    clients:
      - {name: c1, at: n1, timeout: 2s}
      - {name: c2, at: n2, timeout: 2s}
      - {name: c3, at: n3, timeout: 2s}
      - {name: c4, at: n4, timeout: 2s}
      - {name: c5, at: n5, timeout: 2s}
    timeline:
      - {at: 0s, say: "Five nodes elect a leader. Any three of them are a quorum."}
      - {at: 7500ms, say: "Watch both sides: which nodes still answer, and in which epoch."}
      - {at: 8s, say: "The leader and one follower are cut off from the other three."}
      - {at: 8s, partition: {minority: leader}}
      - at: 8500ms
        ask: "The leader still has one follower that acknowledges its proposals. Is that enough?"
        answer: "No: together they are two of five. Their proposals are logged by two nodes and never committed."
      - {at: 11s, say: "The other three have elected a new leader, and serve clients. Two nodes may believe that they lead, but only one has a quorum."}
      - {at: 13s, say: "Why: at most one side has a quorum, and its epoch is higher. Nobody there follows the old leader any more."}
      - {at: 18s, say: "The partition is healed. The two catch up: a snapshot from the leader replaces their logs."}
      - {at: 18s, heal: all}
      - {at: 22s, say: "Try in `step`: cut off one more node of the majority (p). Who serves now?"}

expect:
  all:
    linearizable: holds
    happens:
      - {fault: partition, phrase: a partition happens}
      - {note: leading, count: ">= 2", phrase: a second leader is established}
      - {note: leading, during: partition, phrase: the majority elects a leader during the partition}
      - {operation: write, during: partition, outcome: ok, phrase: the majority acknowledges writes during the partition}
      - {operation: any, during: partition, outcome: fail, phrase: the minority refuses operations}
      - {note: synchronized, during: after, phrase: the minority is brought up to date once healed}
      - {operation: any, during: after, outcome: ok, phrase: operations succeed once healed}
