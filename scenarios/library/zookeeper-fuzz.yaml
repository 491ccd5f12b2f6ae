name: zookeeper-fuzz
title: Random requests from ZooKeeper's whole API, compared with a model
about: |
  Three fuzzers send random requests, valid and invalid: all kinds of znode, multis, ACLs
  and logins, quotas, watches and changes of members. They also reconnect, move their
  sessions and let them expire, and misbehave before a login. The seed chooses which parts
  of the API each one uses.
  Every response, every watch event and every server's tree must agree with a small
  sequential model of ZooKeeper, which executes the same log.
source: "Apache ZooKeeper: Programmer's Guide; Groce, Zhang, Eide, Chen, Regehr, Swarm Testing (ISSTA 2012)"

protocol: zookeeper
applications: {fuzzer: [ann, bob, kim]}
parameters:
  maxSessionTimeout: 20
  containerInterval: 4
  requestBudget: 60
  enforceQuota: "yes"
  readOnly: "yes"
  reconfigure: "yes"
  servers: "server.1=s1:2888:3888;s1:2181,server.2=s2:2888:3888;s2:2181,server.3=s3:2888:3888;s3:2181"
cluster: {nodes: [s1, s2, s3], tick: 100ms}
links: {delay: {uniform: [1ms, 4ms]}}
timeline:
  - {at: 0s, say: "Ann, Bob and Kim send random requests. A model executes the same log as the servers."}
  - {at: 3s, crash: leader}
  - at: 3s
    ask: "The leader has crashed while writes were in flight. How does the model know which of them took effect?"
    answer: "From the log. A write counts if some server has applied it, whether or not its client got a response."
  - {at: 5s, restart: all}
until: 10s
swarm: {faults: [crash, pause, slow, disk, partition, links, clock], from: 1s, until: 7s}

expect:
  all:
    zookeeper-model: holds
    linearizable: any # there are no clients of keys; the model checks the fuzzers' results
    happens: [{note: leading, count: ">= 2", phrase: another leader is established}]
