name: raft-leases
title: A Raft leader answers reads alone, as long as the clocks keep their bound
about: |
  Followers refuse to vote for an election timeout after each heartbeat, so for that long
  the leader can answer reads without asking anybody. Here its clock is as slow as the
  drift bound allows, and those of the others are as fast.
source: Ongaro, Consensus (2014), section 6.4.1; Gray and Cheriton, Leases (SOSP 1989)

protocol: raft
parameters: {reads: lease, electionTimeout: 10, drift: 30%}
cluster: {nodes: 3, tick: 100ms, clocks: {n1: {drift: 30%}, n2: {drift: 30%}, n3: {drift: 30%}}}
links: {delay: {uniform: [1ms, 4ms]}}
clients:
  - {name: a, at: n1, timeout: 300ms}
  - {name: b, at: n2, timeout: 300ms}
  - {name: c, at: n3, timeout: 300ms}
initial: {x: first}
workload:
  random: {from: 2s, until: 13s, rate: 8/s, keys: [x], mix: {read: 2, write: 1}}
timeline:
  - {at: 2s, say: "A leader has been elected. It holds a lease, and answers reads at once."}
  - {at: 3s, clock: leader, drift: -30%}
  - {at: 4s, partition: {isolate: leader}, for: 3s}
  - at: 4s
    ask: "The leader is cut off. The others will refuse to vote for 1 s. For how long may it answer reads?"
    answer: "For 1 s · 0.7/1.3 = 538 ms by its own clock. That is 769 ms of real time, in which the fast clocks of the others advance by 1 s."
  - {at: 7s, clock: all, drift: 30%}
  - {at: 9s, partition: {isolate: leader}, for: 3s}
  - {at: 9010ms, crash: [a-follower, a-follower], keep: all}
  - {at: 9050ms, restart: all}
  - {at: 9050ms, say: "The next leader is cut off, and its followers restart. They may have granted a lease, so they wait before they vote."}
until: 14s
deadline: 1s
swarm: {faults: [partition, crash, pause, disk], from: 3s, until: 12s, every: [100ms, 1s], last: [100ms, 3s]}

expect:
  all:
    linearizable: holds
    lease: holds
    happens:
      - {note: leased, count: ">= 10", phrase: leases are held}
      - {note: leading, during: partition, phrase: another leader is established meanwhile}
