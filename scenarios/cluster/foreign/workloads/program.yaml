# One of Maelstrom's workloads, for a client program. Some clients only read, because one that waits for a write reads nothing stale.
name: workload
protocol: {program: client, disk: true, streams: true, majority: true, consensus: true, reconfigure: true}
cluster: {nodes: 3}
clients:
  - {name: w, count: 6, timeout: 1s}
  - {name: r, count: 3, timeout: 1s}
workload:
  random:
    - {rate: 10/s, keys: 4, mix: {read: 2, write: 3, cas: 1}, clients: [w1, w2, w3, w4, w5, w6]}
    - {rate: 20/s, keys: 4, mix: {read: 1}, clients: [r1, r2, r3]}
links: {delay: 100us}
until: 60s
liveness: {within: 20s}
swarm: {faults: [partition, crash, pause, links], from: 2s, until: 40s, every: [1s, 4s], last: [1s, 7s]}
expect:
  all: {linearizable: holds}
