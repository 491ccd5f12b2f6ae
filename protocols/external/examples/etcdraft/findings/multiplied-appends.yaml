# failed: no-failure
# seed: 1
# To repeat the failure, run this file with --seed 1.
name: multiplied-appends
protocol: etcdraft
parameters: {async: off, messageBytes: "1", retain: "1000"}
cluster: {nodes: 3, tick: 50ms, disk: {latency: 100us}}
links: {delay: {uniform: [700us, 1400us]}}
clients: [{name: a, at: n1}, {name: b, at: n1}, {name: c, at: n1}, {name: d, at: n1}]
workload:
  random: {from: 1s, until: 2500ms, rate: 200/s, keys: 4, mix: {write: 1}}
timeline:
  - {at: 900ms, lead: n1}
  - {at: 1s, links: {delay: {uniform: [30ms, 33ms]}}, between: ["n1 -> n2", "n2 -> n1"]}
until: 4s
max-steps: 300000
expect: {all: {no-failure: holds, linearizable: any}}
