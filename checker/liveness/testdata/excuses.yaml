# Each row of the table in excuses.go has a scenario here, in which a correct protocol gets a worse verdict without it.
---
name: unsupported
protocol: quorumstore
workload: {random: {rate: 4/s, mix: {write: 1, cas: 1}}}
liveness: {within: 5s}
until: 15s
---
name: declined
protocol: zookeeper
applications: {web: 1}
clients: [{at: n1}]
workload: {random: {rate: 2/s, mix: {write: 1}}}
liveness: {within: 5s}
until: 15s
---
name: expired-retry
protocol: zab
parameters: {sessionTimeout: 5}
links: {client-loss: 20%}
clients: [{at: n1, timeout: 2s, retry: [n1]}]
workload: {random: {rate: 1/s, mix: {write: 1}}}
liveness: {within: 10s}
until: 60s
---
name: retry
protocol: raft
links: {delay: 50ms}
clients: [{at: n1, timeout: 20ms, retry: [n2]}, {at: n3}]
workload: {random: {rate: 2/s, mix: {write: 1}}}
timeline: [{at: 0s, crash: n1}]
liveness: {within: 5s}
until: 15s
---
name: real-retry
protocol: raft
clients: [{at: n1, retry: [n2]}]
workload: {random: {rate: 4/s, mix: {read: 1}}}
liveness: {within: 6s}
until: 20s
---
name: no-true-answer
title: One participant commits by itself and the other aborts, so a retry gets no answer
protocol: twopc
parameters: {ranges: "h,p", heuristic: commit, heuristic_after: 5}
links: {delay: 20ms}
clients: [{name: a, at: n1, timeout: 1s, retry: [n2, n2, n2, n2, n2, n2, n2, n2]}, {name: b, at: n1}]
initial: {kim: 100, zoe: 100}
workload:
  script:
    - {at: 2s, client: a, transfer: {from: kim, to: zoe, amount: 1}}
    - {at: 5500ms, client: b, read: ann}
    - {at: 14s, client: b, transfer: {from: kim, to: zoe, amount: 1}}
timeline: [{at: 2030ms, crash: n1, for: 100ms}, {at: 2030ms, partition: {isolate: n3}, for: 3s}]
liveness: {within: 15s}
until: 16s
expect: {all: {ac1: any}}
---
name: change-of-members
protocol: paxos
cluster: {nodes: 4, members: [n1, n2, n3]}
links: {delay: 100ms, loss: 30%}
workload: {random: {rate: 2/s, mix: {write: 1}}}
timeline: [{at: 3s, reconfigure: {add: n4}}, {at: 3s, reconfigure: {remove: n3}}]
liveness: {within: 20s}
until: 25s
---
name: degraded-links
protocol: raft
clients: [{at: n1, timeout: 100ms}]
workload: {random: {rate: 2/s, mix: {write: 1}}}
timeline: [{at: 3s, for: 8s, links: {delay: 60ms}}]
liveness: {within: 5s}
until: 15s
---
name: outside-core
protocol: raft
clients: [{at: n1, timeout: 400ms}, {at: n2}]
workload: {random: {rate: 2/s, mix: {write: 1}}}
timeline: [{at: 3s, partition: {isolate: n1}}]
liveness: {within: 5s}
until: 15s
---
name: large-messages-lost
title: A follower needs large entries, while the leader commits small ones with the other
protocol: raft
clients: [{at: n3, timeout: 400ms}]
workload: {random: [{until: 4s, rate: 5/s, size: 3000, mix: {write: 1}}, {from: 6s, rate: 2/s, keys: [x], mix: {write: 1}}]}
timeline: [{at: 1s, lead: n1}, {at: 2s, crash: n2, for: 3s}, {at: 4500ms, links: {mtu: 1500}, between: [n1 -> n2, n1 -> n3]}]
liveness: {within: 5s}
until: 15s
---
name: damaged-node
protocol: twopc
workload: {random: {rate: 2/s, mix: {write: 1}}}
timeline: [{at: 3s, disk: n1, lost: true}, {at: 4s, restart: n1}]
liveness: {within: 5s}
until: 15s
---
name: locked-by-loss
protocol: paxoscommit
links: {delay: 1ms, loss: 10%}
clients: [{at: n1, timeout: 50ms}]
workload: {random: {rate: 20/s, keys: 3, mix: {transaction: 1}}}
timeline: [{at: 6100ms, clock: n3, jump: 1ms}]
liveness: {within: 10s}
until: 12s
---
name: duplicate-vote
protocol: twopc
links: {kind: datagram, duplicate: 50%, delay: {uniform: [1ms, 10ms]}}
clients: [{at: n1}]
initial: {a: 0, b: 0, c: 0, d: 0}
workload: {random: {rate: 1/s, keys: [a, b, c, d], mix: {transfer: 1}}}
liveness: {within: 5s}
until: 60s
---
name: client-starting
protocol: raft
clients: [{at: n1}]
workload: {random: {rate: 4/s, mix: {read: 1}}}
liveness: {within: 2s}
until: 20s
---
name: timeout-below-settings
protocol: quorumstore
parameters: {n: 2, r: 2, w: 1, sloppy: on, handoff_after: 3}
cluster: {tick: 50ms}
clients: [{name: r, at: n1, timeout: 100ms}, {name: w, at: n1, timeout: 2s}]
workload: {random: [{clients: [r], rate: 5/s, keys: 1, mix: {read: 1}}, {clients: [w], rate: 1/s, keys: 1, mix: {write: 1}}]}
timeline: [{at: 500ms, crash: n3}]
liveness: {within: 5s}
until: 15s
---
name: write-conflict
protocol: zookeeper
applications: {web: 3}
links: {delay: 20ms}
clients: [{at: web1, timeout: 30s}, {at: web2, timeout: 30s}, {at: web3, timeout: 30s}]
workload: {random: {from: 3s, rate: 10/s, keys: 1, mix: {write: 1}}}
liveness: {within: 3s}
until: 15s
---
name: gave-up-early
protocol: raft
links: {delay: 60ms}
clients: [{at: n1, timeout: 100ms}]
workload: {random: {rate: 2/s, mix: {write: 1}}}
liveness: {within: 5s}
until: 15s
---
name: gave-up-at-once
protocol: raft
links: {delay: 60ms}
clients: [{at: n1, timeout: 100ms}]
workload: {random: {rate: 2/s, mix: {write: 1}}}
liveness: {within: 5s}
until: 15s
---
name: lock-conflict
title: Transfers are refused while an earlier one is in doubt, and a read waits for it
protocol: twopc
parameters: {doubt_after: 40, ranges: "h,p"}
links: {delay: 20ms}
clients: [{name: a, at: n1, timeout: 20s}, {name: b, at: n2, timeout: 5s}]
initial: {kim: 100, zoe: 100}
workload:
  script:
    - {at: 2s, client: a, transfer: {from: kim, to: zoe, amount: 1}}
    - {at: 3s, client: a, read: ann}
    - {at: 3500ms, client: a, read: zoe}
    - {at: 4s, client: b, transfer: {from: kim, to: zoe, amount: 1}}
    - {at: 8s, client: b, transfer: {from: kim, to: zoe, amount: 1}}
    - {at: 24s, client: a, transfer: {from: kim, to: zoe, amount: 1}}
timeline: [{at: 2035ms, crash: n1, for: 500ms}]
liveness: {within: 25s}
until: 26s
---
name: lock-wait
protocol: twopc
parameters: {doubt_after: 60, ranges: "h,p"}
cluster: {tick: 100ms}
links: {delay: 20ms}
clients: [{name: a, at: n1}, {name: b, at: n2, timeout: 1s}]
initial: {kim: 100, zoe: 100}
workload:
  script:
    - {at: 2s, client: a, transfer: {from: kim, to: zoe, amount: 1}}
    - {at: 3200ms, client: a, read: ann}
    - {at: 7500ms, client: a, read: kim}
    - {at: 7500ms, client: b, read: kim}
    - {at: 24s, client: a, read: kim}
    - {at: 24s, client: b, read: kim}
timeline: [{at: 2035ms, crash: n1, for: 500ms}]
liveness: {within: 25s}
until: 26s
---
name: overload
protocol: paxos
links: {bandwidth: 20KB/s}
clients: [{at: n1, count: 60, timeout: 10s}]
workload: {random: {from: 12s, until: 12500ms, rate: 10/s, keys: 10000, size: 500, mix: {write: 1}}}
liveness: {within: 15s}
until: 30s
---
name: late-for-all
protocol: raft
cluster: {disk: {latency: 50ms}}
parameters: {batch: 1, pipeline: 1}
clients: [{at: n1, count: 20, timeout: 300ms}]
workload: {random: {from: 2s, rate: 3/s, mix: {write: 1}}}
liveness: {within: 5s}
until: 15s
---
name: busy-server
protocol: zookeeper-primarybackup
parameters: {minSessionTimeout: 400, ttl: 10000, operationsPerEntry: 1}
cluster: {disk: {latency: 50ms}}
links: {bandwidth: 2KB/s}
applications: {lock: 30}
liveness: {within: 2s}
until: 15s
---
name: tight-timeouts
protocol: raft
links: {kind: stream, delay: {exponential: 100ms}}
parameters: {electionTimeout: 3}
workload: {random: {rate: 1/s, mix: {write: 1}}}
liveness: {within: 30s}
until: 40s
---
name: wrong-clock
protocol: raft
parameters: {electionTimeout: 3}
cluster: {disk: {latency: 1ms}, clocks: {n1: {drift: 50%}, n2: {drift: -50%}, n3: {drift: -50%}}}
links: {delay: {uniform: [1ms, 20ms]}}
workload: {random: {from: 10s, rate: 1/s, mix: {read: 1}}}
timeline: [{at: 2s, lead: n3}]
liveness: {within: 10s}
until: 15s
---
name: faulty-peer
protocol: raft
parameters: {prevote: off}
clients: [{at: n1}]
workload: {random: {rate: 1/s, mix: {write: 1}}}
timeline:
  - {at: 1s, edit: n3, parameters: {electionTimeout: 70}}
  - {at: 1s, crash: n3, for: 1s}
  - {at: 3s, partition: {cut: [n1 -> n3, n2 -> n3]}}
liveness: {within: 10s}
until: 30s
---
name: planned-election
protocol: zab
parameters: {counterMax: 10}
workload: {random: {from: 2s, rate: 1/s, mix: {write: 1}}}
liveness: {within: 5s}
until: 15s
---
name: no-replication
protocol: primarybackup
parameters: {replication: none, reads: local}
clients: [{at: n1}]
workload: {random: {rate: 2/s, mix: {write: 1}}}
liveness: {within: 5s}
until: 15s
