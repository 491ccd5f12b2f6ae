name: raft-lost-disk
title: Raft servers lose their disks, or parts of them
about: |
  Raft's proof assumes that a server never forgets a vote or an entry. A node with another
  disk is therefore a new server, which has no vote until a change of members has put it in
  the old one's place. A node with damaged entries votes as if it still had them, and gets
  them back from the others.
source: Ongaro, Consensus (2014), section 3.8; Alagappan et al., Protocol-Aware Recovery for Consensus-Based Storage (FAST 2018)

protocol: raft
cluster: {nodes: 3}
clients:
  - {name: a, at: n1, timeout: 1s}
  - {name: b, at: n2, timeout: 1s}
  - {name: c, at: n3, timeout: 1s}
workload: {random: {from: 2s, until: 20s, rate: 2/s, keys: 2, mix: {read: 50, write: 50}}}
until: 22s
deadline: 1s
liveness: {within: 7s}
swarm: {faults: [partition, crash, disk], from: 3s, until: 13s, every: [100ms, 1s], nodes: 5}

runs:
  replaced:
    title: n3 gets an empty disk while n2 lags
    timeline:
      - {at: 3s, say: "n2 is cut off. n1 and n3 are a quorum, and go on."}
      - {at: 3s, partition: [[n1, n3], [n2]], for: 4s}
      - {at: 7s, disk: n3, lost: true}
      - {at: 7s, partition: [[n1], [n2, n3]], for: 5s}
      - {at: 7500ms, restart: n3}
      - at: 8s
        ask: "n1 is cut off. n2 has missed four seconds, and n3 has an empty disk. May the two elect a leader?"
        answer: "No. Neither has what n1 and n3 committed. The vote of n3's new disk does not count."
      - {at: 12s, say: "n1 is back. n3 catches up, and its new disk replaces the lost one in the configuration."}
  damaged:
    title: n3 cannot read its log while n2 lags
    timeline:
      - {at: 3s, say: "n2 is cut off. n1 and n3 are a quorum, and go on."}
      - {at: 3s, partition: [[n1, n3], [n2]], for: 4s}
      - {at: 7s, crash: n3, keep: all}
      - {at: 7s, disk: n3, rot: 20}
      - {at: 7s, partition: [[n1], [n2, n3]], for: 5s}
      - {at: 7500ms, restart: n3}
      - at: 8s
        ask: "What n3 can still read of its log is no longer than n2's. May it vote for n2?"
        answer: "No. It knows how long its log was, and votes only for a candidate that has as much."
      - {at: 12s, say: "n1 is back. It is elected, and repairs n3's log."}
  damaged-twice:
    title: two disks are damaged, and the third node is down
    timeline:
      - {at: 7s, crash: all, keep: all}
      - {at: 7s, disk: [n1, n2], rot: 1}
      - {at: 7s, say: "The power fails. n1 and n2 come back, each with an unreadable entry. n3 stays down."}
      - {at: 8s, restart: [n1, n2]}
      - at: 8s
        ask: "Neither log is whole. May the nodes cut off the damaged part and go on?"
        answer: "No, it may hold committed entries. But each can fetch its missing entry from the other, unless both have lost the same one."
      - {at: 13s, restart: n3}
      - {at: 13s, say: "n3 is back, and catches up with what the others have done meanwhile."}

expect:
  all:
    linearizable: holds
    leader-completeness: holds
    happens:
      - {operation: write, during: after, outcome: ok, phrase: writes succeed in the end}
  replaced:
    happens:
      - {note: lost, phrase: n3 notices the loss}
      - {note: configured, during: after, phrase: its new disk is admitted}
