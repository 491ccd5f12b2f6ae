name: service-registry
title: A registry tells clients where a service runs
about: |
  With many services on many servers, nobody can maintain a list of what runs where by
  hand. So each instance registers itself, and stays on the list as long as the registry
  hears from it. Clients of the service watch the list. Dubbo does this with ZooKeeper;
  today it is Nacos, Consul, or the endpoints of a service in Kubernetes. The list shows
  what the registry hears, and that is not always the truth.
source: Netflix, Eureka, self preservation; Apache Dubbo, registries

protocol: zookeeper
parameters: {sessions: sticky, registry: keep-last}
applications: {balancer: lb, web: 4}
cluster: {nodes: [z1, z2, z3], tick: 100ms}
links: {delay: {uniform: [1ms, 5ms]}}
clients: [{name: user, count: 8, at: lb, timeout: 500ms, side: users}]
workload:
  random: {from: 3s, until: 17s, rate: 3/s, keys: [lamp, chair, table]}
until: 20s

runs:
  discovery:
    title: instances come and go, and nobody edits a list
    # Dubbo's registry in ZooKeeper, today Nacos, Consul or Kubernetes: clients find all instances
    # of a service, including new ones.
    timeline:
      - {at: 0s, crash: [web3, web4]}
      - {at: 6s, restart: [web3, web4]}
      - {at: 10s, crash: web1}
  emptied:
    title: the registry hears from no instance, and the balancer believes it
    # A registry that hears from nobody makes a healthy service unavailable, if its clients believe
    # it.
    parameters: {registry: on}
    timeline:
      - {at: 6s, partition: {cut: [web1 <-> z1, web1 <-> z2, web1 <-> z3, web2 <-> z1, web2 <-> z2, web2 <-> z3, web3 <-> z1, web3 <-> z2, web3 <-> z3, web4 <-> z1, web4 <-> z2, web4 <-> z3]}, for: 8s}
  kept:
    title: the same, but the balancer keeps the last list
    # Eureka and Nacos keep the list when too many instances vanish at once: an old list is better
    # than none.
    timeline:
      - {at: 6s, partition: {cut: [web1 <-> z1, web1 <-> z2, web1 <-> z3, web2 <-> z1, web2 <-> z2, web2 <-> z3, web3 <-> z1, web3 <-> z2, web3 <-> z3, web4 <-> z1, web4 <-> z2, web4 <-> z3]}, for: 8s}
  no-quorum:
    title: the registry itself is down
    # Even without its registry a service keeps working, as long as nothing new has to be found.
    timeline:
      - {at: 6s, crash: [z1, z2]}
      - {at: 14s, restart: all}

expect:
  all: {linearizable: any} # each web server has its own memory
  discovery:
    availability: {users: ">= 95%"}
    happens:
      - {note: discovered, text: "4", phrase: the balancer finds the new instances}
      - {note: discovered, text: "3", phrase: and learns that one is gone}
  emptied:
    availability: {users: "< 60%"}
    happens: [{note: discovered, text: "0", during: partition, phrase: the list is empty}]
  kept:
    availability: {users: 100%}
    happens: [{note: discovered, text: "0", during: partition, phrase: the list is empty}]
  no-quorum:
    availability: {users: 100%}
    happens: [{fault: crash, count: 2, phrase: the registry loses its quorum}]
