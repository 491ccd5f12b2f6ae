# The clients of each node read, write and compare. Some only read, because a session that waits for a write reads nothing stale.
name: register
protocol: zab # Any protocol with keys would do; the server replaces it.
cluster: {nodes: 3}
clients:
  - {name: w, count: 6, timeout: 1s}
  - {name: r, count: 3, timeout: 1s}
workload:
  random:
    - {rate: 15/s, keys: 4, mix: {read: 2, write: 3, cas: 1}, clients: [w1, w2, w3, w4, w5, w6]}
    - {rate: 40/s, keys: 4, mix: {read: 1}, clients: [r1, r2, r3]}
links: {delay: 100us}
until: 60s
liveness: {within: 20s}
swarm: {faults: [partition, crash, pause, links], from: 2s, until: 40s, every: [1s, 4s], last: [1s, 7s]}
expect:
  all: {linearizable: holds}
