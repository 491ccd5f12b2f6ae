name: zab-lost-disk
title: A server whose disk was replaced has no vote until the others accept the new disk
about: |
  One server lags, the disk of another is replaced, the third is down for a moment: an
  ordinary week. If the server with the empty disk could vote, two of three would be a
  quorum that never heard of the last writes, although clients were told that they are
  safe.

  So votes belong to disks, not to names. A server that comes back with another disk
  learns but does not vote; the leader adds the new disk to the configuration, with the
  agreement of a quorum of the old ones, and from then on it counts again.
source: ZOOKEEPER-261 (a server with an empty database must not take part in the election); Apache Kafka, KIP-853 (a voter is a server and its disk)

protocol: zab
cluster: {nodes: 3}
clients:
  - {name: a, at: n1, timeout: 1s, retry: all}
  - {name: b, at: n2, timeout: 1s, retry: all}
deadline: 1s
swarm: {faults: [crash, disk, partition, pause], from: 4s, until: 20s, nodes: 5}

runs:
  one:
    title: n2 lags, n3's disk is replaced, n1 is down for a moment
    liveness: {within: 10s}
    workload:
      script:
        - {at: 3s, client: a, write: x, value: old}
        - {at: 7500ms, client: a, write: x, value: new}
        - {at: 16s, client: b, read: x}
        - {at: 25s, client: b, read: x}
    timeline:
      - {at: 5s, crash: n2}
      - {at: 5s, say: "n2 is down. n1 and n3 go on, and tell a that x is \"new\"."}
      - {at: 9s, disk: n3, lost: true}
      - {at: 9s, crash: n1}
      - {at: 9500ms, restart: [n2, n3]}
      - at: 10s
        ask: "n2 knows the old value, n3 has an empty disk, n1 is down. Two of three are a quorum. May they answer?"
        answer: "No. Neither of them has the new value. They wait for n1."
      - {at: 20s, restart: n1}
      - {at: 20s, say: "n1 is back with everything that was acknowledged, and leads. n3 receives it, and then regains its vote."}
    until: 30s
  most:
    title: two of three disks are replaced at once
    workload:
      script:
        - {at: 3s, client: a, write: x, value: kept}
        - {at: 4s, client: b, read: x}
        - {at: 24s, client: a, read: x}
        - {at: 26s, client: a, write: x, value: more}
    timeline:
      - {at: 8s, say: "The power fails. When it is back, two disks are broken and replaced."}
      - {at: 8s, crash: all, keep: all}
      - {at: 8100ms, disk: [n1, n2], lost: true}
      - {at: 9s, restart: [n1, n2]}
      - at: 12s
        ask: "n1 and n2 are two of three, and know nothing. n3 still has its disk. May they go on when it is back?"
        answer: "No. n3 may never have heard of writes that the other two acknowledged, and nobody can tell."
      - {at: 20s, restart: n3}
      - {at: 20s, say: "All three are up, but only one disk has a vote. The nodes wait for the lost disks, or for an operator who restores n3's data into a new cluster."}
    until: 30s

expect:
  one:
    linearizable: holds
    durability: holds
    happens:
      - {note: lost, phrase: n3 finds its disk empty}
      - {note: configured, during: after, phrase: the others accept its new disk}
  most:
    linearizable: holds
    happens:
      - {note: lost, during: after, phrase: the nodes report that most voting disks are missing}
      - {operation: write, during: after, outcome: ok, count: 0, phrase: no client is served again}
