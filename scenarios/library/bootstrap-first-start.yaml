name: bootstrap-first-start
title: A cluster is bootstrapped once, whatever fails during its first start
about: |
  A node with an empty disk cannot tell whether its cluster is new, or whether its own disk
  was wiped. If two such nodes of three simply began, they would be a quorum that knows
  nothing of the data on the third.

  So every disk gets a random serial, and a new cluster starts only when all its members have
  agreed on the list of their disks. A disk that is not on that list joins without a vote.
  Here Raft runs inside the same bootstrap node as on a real server, and the simulator does not
  tell it which disks were replaced.
source: ZOOKEEPER-261 (a server with an empty database must not take part in the election); Apache Kafka, KIP-853

protocol: bootstrap
cluster: {nodes: 3}
clients:
  - {name: a, at: n1, timeout: 1s, retry: all}
  - {name: b, at: n2, timeout: 1s, retry: all}
workload: {random: {from: 1s, until: 16s, rate: 2/s, keys: 2, mix: {read: 50, write: 50}}}
until: 18s
deadline: 2s
liveness: {within: 8s}
swarm: {faults: [partition, crash, pause, slow, clock, links, membership], from: 0s, until: 6s, every: [10ms, 500ms], last: [10ms, 1s], nodes: 5}

runs:
  interrupted:
    title: a partition, a crash and a wiped disk interrupt the first start
    timeline:
      - {at: 0s, partition: [[n1, n2], [n3]], for: 2s}
      - at: 1s
        ask: "All disks are empty. n1 and n2 are a majority, and n3 does not answer. May they start the cluster?"
        answer: "No. Their disks may have been wiped, and n3 may hold the data of a cluster that already exists."
      - {at: 2s, partition: {cut: [n2 <-> n3]}, for: 2s}
      - {at: 2s, say: "Now n1 reaches both others, and proposes their three disks. n2 and n3 cannot confirm that, because they do not reach each other."}
      - {at: 3s, disk: n3, lost: true}
      - {at: 3s, crash: n1, keep: random}
      - {at: 3500ms, restart: all}
      - {at: 4s, say: "All three are connected. They agree on the disks that they have now, and start Raft."}
  wiped:
    title: a disk is wiped after the first start
    timeline:
      - {at: 5s, disk: n3, lost: true}
      - {at: 5s, say: "The cluster is running, and the disk of n3 is wiped."}
      - {at: 6s, restart: n3}
      - at: 6s
        ask: "n3 starts with an empty disk, exactly as it did six seconds ago. How does it know that the cluster is not new?"
        answer: "Its peers show it the list of the initial disks. Its new disk is not on it, so it has no vote until the leader admits it."
      - {at: 18s, say: "The cluster was bootstrapped only once, and no acknowledged write was lost."}

expect:
  all:
    bootstrap-once: holds
    linearizable: holds
    happens:
      - {operation: write, during: after, outcome: ok, phrase: writes succeed in the end}
  interrupted:
    happens:
      - {note: awaiting-members, phrase: the nodes wait for the missing member}
      - {note: bootstrapped, count: 3, phrase: each node completes the bootstrap once}
      - {note: lost, count: 0, phrase: all three disks have a vote}
  wiped:
    happens:
      - {note: lost, node: n3, phrase: n3 learns that its disk is not an initial one}
