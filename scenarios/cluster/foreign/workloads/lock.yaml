# Four processes take turns with a lock, and write with its fencing token.
name: lock
protocol: zookeeper
applications: {lock: [ann, bob, kim, lee], web: [shop], resource: account}
cluster: {nodes: 3}
clients: [{name: c, count: 3, at: shop, timeout: 2s}]
workload:
  random: {rate: 5/s, keys: 4, mix: {write: 1}}
links: {delay: 100us}
until: 60s
liveness: {within: 20s}
swarm: {faults: [partition, crash, pause, links], from: 2s, until: 40s, every: [1s, 4s], last: [1s, 7s]}
expect:
  all:
    fencing: holds
    lock: any # A paused process does not know that it has lost the lock.
    linearizable: any
    happens:
      - {note: acquired, count: ">= 5", phrase: the lock changes hands}
