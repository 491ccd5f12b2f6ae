# seed: 378
#
# Found by the property test of paxos, which saw no answer for 14 s, and made small
# by rapid. Members are added twice on links that lose every sixth packet, and a
# message carries one command (batch: 1). So did an answer to a node that lags: it
# learned one slot a round trip, no faster than slots were chosen, and a lost packet
# cost it a time-out. When the new members came into force a quorum of them had to
# catch up first, for eight seconds. By then the leader had a queue of commands that
# their clients had given up on; it executed them all, in the order asked, while
# those who waited now gave up, too. With 287 of 300 seeds no operation was answered
# within three seconds.
name: paxos-new-members-catch-up
title: New members that lag hold a cluster up no longer than it takes to tell them
source: the property test of protocols/paxos

protocol: paxos
parameters: {batch: 1, pipeline: 1, electionTimeout: 2, reads: log, snapshot: 3}
cluster:
  nodes: 5
  members: [n1, n3]
  disk: {latency: {uniform: [15ms, 30ms]}}
links: {delay: {uniform: [3ms, 21ms]}, loss: 18%}
clients:
  - {name: a, at: n1, timeout: 500ms}
  - {name: b, at: n2, timeout: 500ms}
workload:
  random: {from: 8s, until: 24s, rate: 4/s, keys: 2, mix: {read: 50, write: 50}}
timeline:
  - {at: 6.3s, reconfigure: {members: [n1, n2, n3], min-members: 1}}
  - {at: 7.074s, reconfigure: {members: [n1, n2, n3, n4], min-members: 1}}
  - {at: 13s, pause: n1, for: 1ms}
until: 26s
liveness: {within: 3s}

expect:
  all:
    linearizable: holds
    happens:
      - {note: configured, count: ">= 15"}
      - {operation: write, during: after, outcome: ok}
