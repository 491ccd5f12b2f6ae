# seed: 378
#
# Found by the property test of paxos, which saw no reply for 14 s, and shrunk by rapid.
# Members are added twice on links that lose every sixth packet, and a message carries one
# command (batch: 1). Catch-up messages had the same limit, so a lagging node learned one
# slot per round trip, no faster than slots were chosen, and each lost packet cost it a
# timeout. When the new configuration took effect, a quorum of it needed eight seconds to
# catch up. By then the leader had a queue of commands whose clients had timed out. It
# executed them in order, while newer requests timed out too. With 287 of 300 seeds no
# operation completed within three seconds.
name: paxos-new-members-catch-up
title: Lagging new members catch up quickly and do not stall the cluster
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
