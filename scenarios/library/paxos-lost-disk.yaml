name: paxos-lost-disk
title: A replica that lost its disk returns as a new acceptor, and may vote only once the others have agreed
about: |
  Paxos rests on promises that survive a crash. When a broken disk is replaced by an
  empty one, the promises are gone, but quorums still count on them. If the replica then
  voted as if nothing had happened, two quorums might no longer overlap: what one of
  them chose is lost, and chosen anew.

  So an acceptor is identified by its disk, not by its name. With another disk a replica
  is another acceptor, which learns but does not vote. The leader puts its readmission
  into the log, and alpha slots later it counts again.
source: Chandra, Griesemer and Redstone, Paxos Made Live (PODC 2007), section 5.1; Liskov and Cowling, Viewstamped Replication Revisited (2012), section 4.3

protocol: paxos
parameters: {alpha: 8, snapshot: 20, retain: 5}
cluster: {nodes: 3}
clients:
  - {name: a, at: n1, timeout: 1s}
  - {name: b, at: n2, timeout: 1s}
  - {name: c, at: n3, timeout: 1s}
deadline: 1s
swarm: {faults: [partition, crash, disk, pause], from: 4s, until: 20s, nodes: 5}

runs:
  replaced:
    title: n3 gets an empty disk while n2 lags
    liveness: {within: 8s}
    workload: {random: {from: 2s, until: 26s, rate: 3/s, keys: 2, mix: {read: 50, write: 50}}}
    timeline:
      - {at: 5s, say: "n2 is cut off. n1 and n3 are a quorum, and go on."}
      - {at: 5s, partition: [[n1, n3], [n2]], for: 4s}
      - {at: 9s, disk: n3, lost: true}
      - {at: 9s, partition: [[n1], [n2, n3]], for: 7s}
      - {at: 9500ms, restart: n3}
      - at: 10s
        ask: "n3's disk is lost, and n1 is cut off. n3 comes back with an empty disk, next to n2, which missed the last four seconds. Two of three are a quorum. May they go on?"
        answer: "No. n2 never knew what n1 and n3 chose, and n3 has forgotten it. With its new disk n3 has no vote until n1 and n2 have agreed to readmit it."
      - {at: 16s, say: "n1 is back. n3 catches up, and votes again once its readmission has been chosen."}
    until: 28s
  one-after-the-other:
    title: every disk is lost once, but no data is
    liveness: {within: 8s}
    workload: {random: {from: 2s, until: 38s, rate: 3/s, keys: 2, mix: {read: 50, write: 50}}}
    timeline:
      - at: 6s
        ask: "One disk after another is lost, each after the previous replica has regained its vote. What is left?"
        answer: "Everything. Each replica recovers what it lacks from the two that have it, before its vote counts."
      - {at: 6s, disk: n3, lost: true}
      - {at: 8s, restart: n3}
      - {at: 15s, disk: n2, lost: true}
      - {at: 17s, restart: n2}
      - {at: 24s, disk: n1, lost: true}
      - {at: 26s, restart: n1}
      - {at: 22s, say: "The readmissions are in the log, so all nodes know from which slot on each acceptor counts."}
      - {at: 34s, say: "None of the three original disks is left, and yet everything that was written is there."}
    until: 40s
  most-at-once:
    title: two of three disks are lost at once
    workload:
      script:
        - {at: 3s, client: a, write: x, value: kept}
        - {at: 4s, client: b, read: x}
        - {at: 14s, client: a, read: x}
        - {at: 25s, client: c, read: x}
    timeline:
      - {at: 8s, say: "The power fails. n1 and n2 get new disks."}
      - {at: 8s, crash: all, keep: all}
      - {at: 8s, disk: [n1, n2], lost: true}
      - {at: 9s, restart: [n1, n2]}
      - at: 12s
        ask: "n1 and n2 are two of three nodes, and both have lost everything. May they go on?"
        answer: "No, not even with n3. It has the only votes that are left, and may never have heard what the other two chose."
      - {at: 20s, restart: n3}
      - {at: 28s, say: "All three are up, but only one acceptor is left. The nodes wait for the lost disks, or for an operator who restores n3's data into a new cluster."}
    until: 30s
  damaged:
    title: n3 can no longer read its votes while n2 lags
    liveness: {within: 8s}
    parameters: {snapshot: 2, retain: 0}
    workload:
      script:
        - {at: 3s, client: a, write: x, value: oldest}
        - {at: 4s, client: a, write: x, value: old}
        - {at: 7500ms, client: a, write: x, value: new}
        - {at: 13s, client: b, read: x}
        - {at: 23s, client: a, read: x}
        - {at: 23s, client: b, read: x}
        - {at: 23s, client: c, read: x}
    timeline:
      - {at: 5s, say: "n2 is cut off. n1 and n3 choose one more value, for slot 3."}
      - {at: 5s, partition: [[n1, n3], [n2]], for: 4s}
      - {at: 9s, crash: n3, keep: all}
      - {at: 9s, disk: n3, rot: snapshot}
      - {at: 9s, disk: n3, rot: 20}
      - {at: 9s, partition: [[n1], [n2, n3]], for: 7s}
      - {at: 9500ms, restart: n3}
      - at: 10s
        ask: "n3 knows what it promised, but has lost its votes. n2 never heard of slot 3. May they choose a value for it?"
        answer: "No. n3 reports up to which slot its votes are lost, and does not count until the log is chosen up to there. n1 has what is missing."
      - {at: 11s, say: "An operator restarts n3 once more. A new snapshot has replaced the damaged one, but n3 still knows that it lacks a vote."}
      - {at: 11s, crash: n3, keep: all}
      - {at: 11500ms, restart: n3}
      - {at: 16s, say: "n1 is back, and repairs what n3 lacks."}
    until: 26s

expect:
  replaced:
    linearizable: holds
    agreement: holds
    happens:
      - {note: lost, phrase: n3 knows that it has forgotten its promises}
      - {note: configured, during: after, phrase: its readmission is agreed on}
      - {operation: write, during: partition, outcome: ok, phrase: n1 and n3 go on while n2 is cut off}
      - {operation: write, during: after, outcome: ok, phrase: all go on once n1 is back}
  one-after-the-other:
    linearizable: holds
    agreement: holds
    durability: holds
    waits: [{longest: "< 3s"}]
    happens:
      - {note: lost, count: 3, phrase: each notices the loss}
      - {operation: write, during: after, outcome: ok, phrase: all go on}
  most-at-once:
    linearizable: holds
    agreement: holds
    happens:
      - {note: lost, during: after, phrase: the nodes report that most voting disks are missing}
      - {operation: read, during: after, outcome: ok, count: 0, phrase: no client is served again}
  damaged:
    linearizable: holds
    agreement: holds
    happens:
      - {note: lost, count: 0, phrase: n3 remains the same acceptor}
      - {operation: read, during: after, outcome: ok, phrase: all go on once n1 is back}
