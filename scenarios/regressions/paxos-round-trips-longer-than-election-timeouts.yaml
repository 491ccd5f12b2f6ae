# seed: 1
#
# The election timeout is 40 ms, and a round trip with an fsync takes 40 to 80 ms. A
# candidate abandoned its ballot before a quorum could reply. It backed off longer before
# each retry, but each attempt timed out just as soon, so no leader was ever elected
# although all nodes were up and connected. Now the attempts themselves get longer after
# repeated failures.
name: paxos-round-trips-longer-than-election-timeouts
title: Election timeouts that are too short delay an election and do not prevent it
source: odd parameters, tried by hand; Dwork, Lynch and Stockmeyer, Consensus in the presence of partial synchrony (JACM 1988)

protocol: paxos
cluster: {nodes: 5, tick: 20ms, disk: {latency: {uniform: [5ms, 15ms]}}}
links: {delay: {uniform: [20ms, 35ms]}}
clients:
  - {name: a, at: n1, timeout: 1s, retry: all}
  - {name: b, at: n2, timeout: 1s, retry: all}
workload:
  random: {from: 1s, until: 22s, rate: 1/s, keys: 2, mix: {read: 1, write: 1}}
until: 23s
liveness: {within: 20s}

runs:
  prevote: {parameters: {electionTimeout: 2}}
  without: {parameters: {electionTimeout: 2, prevote: off}}

expect:
  all:
    linearizable: holds
    liveness: holds
    happens:
      - {operation: write, outcome: ok, count: ">= 3"}
