name: raft-leader-crash
title: A Raft leader crashes, and no acknowledged write is lost
about: |
  A write is acknowledged once a majority has it on disk. A leader needs the votes of a
  majority, and nobody votes for a candidate whose log is less up to date than its own.
  The two majorities overlap, so every leader has every acknowledged write.
source: Ongaro, Consensus (2014), sections 3.4 to 3.6 and 9.6

protocol: raft
clients:
  - {name: a, at: n1, timeout: 400ms, retry: all}
  - {name: b, at: n2, timeout: 400ms, retry: all}
  - {name: c, at: n3, timeout: 400ms, retry: all}
workload:
  random: {from: 2s, until: 20s, rate: 3/s, keys: 2, mix: {read: 40, write: 40, cas: 20}}
timeline:
  - {at: 0s, say: "All nodes start as followers. The first to time out asks for votes."}
  - {at: 4s, crash: leader, keep: random, torn: true}
  - at: 4100ms
    ask: "The leader has crashed. Some entries have reached only one of its followers. Who can be elected?"
    answer: "Only a node whose log is at least as up to date as those of a majority. It has every committed entry."
  - {at: 7s, restart: all}
  - {at: 7s, say: "The old leader returns as a follower. Where its log differs from the new leader's, it is overwritten."}
  - {at: 9s, partition: {isolate: leader}, for: 3s}
  - {at: 9s, say: "Now the leader is cut off. It can commit nothing, and steps down when it has heard from no majority for an election timeout."}
until: 22s
deadline: 2s
liveness: {within: 7s}
swarm: {faults: [partition, crash, pause, slow, clock, links, disk], from: 3s, until: 13s, every: [100ms, 1s], last: [100ms, 2s], nodes: 5}

runs:
  calm:
    title: on good links
    cluster: {nodes: 3}
  rough:
    title: on links that lose, duplicate and reorder, with short timeouts and frequent snapshots
    parameters: {electionTimeout: 3, prevote: off, snapshot: 10, retain: 2, chunk: 100}
    cluster: {nodes: 3}
    links: {delay: {uniform: [1ms, 20ms]}, loss: 8%, duplicate: 3%, reorder: 10%}
    # Failed elections double the timeout, up to 4.8 s here, and lost votes can cost three attempts.
    liveness: {within: 15s}
    workload:
      random: {from: 2s, until: 32s, rate: 3/s, keys: 2, mix: {read: 40, write: 40, cas: 20}}
    until: 34s

expect:
  all:
    linearizable: holds
    election-safety: holds
    log-matching: holds
    leader-completeness: holds
    state-machine-safety: holds
    happens:
      - {note: elected, count: ">= 3", phrase: each lost leader is replaced}
      - {operation: write, during: after, outcome: ok, phrase: writes succeed in the end}
