# failed: linearizable
# mutant: zookeeper-multi-in-parts
# seed: 14
# To repeat the failure, run this file with --seed 14 --mutant zookeeper-multi-in-parts.
#
# Written by hand, because a shrunk run depends on exact times: three clients keep changing one key at once.
name: zookeeper-multi-in-parts
about: "a server executes the parts of a multi one by one, and reports the result of the last"
source: "Apache ZooKeeper: ZOOKEEPER-965, which introduced multi"
protocol: zookeeper
applications: {web: [ann, bob, kim]}
cluster: {nodes: [s1, s2, s3], tick: 100ms}
links: {delay: {uniform: [1ms, 4ms]}}
clients: [{name: a, at: ann}, {name: b, at: bob}, {name: k, at: kim}]
workload: {random: {from: 1s, until: 2s, rate: 40/s, keys: [x], mix: {read: 1, write: 2, cas: 3, delete: 2}}}
until: 3s
expect: {main: {linearizable: holds}}
