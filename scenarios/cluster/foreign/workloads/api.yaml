# Five clients send random requests from ZooKeeper's whole API.
name: api
protocol: zookeeper
applications: {fuzzer: 5}
parameters: {fuzzRate: 16}
cluster: {nodes: 3, tick: 400ms}
clients: []
workload: {script: []}
links: {delay: 100us}
until: 60s
swarm: {faults: [partition, crash, pause, links], from: 2s, until: 55s, every: [1s, 4s], last: [1s, 7s]}
expect:
  all: {zookeeper-model: holds}
