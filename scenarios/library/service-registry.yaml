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
    topics:
      from one application to distributed services: "Dubbo's registry in ZooKeeper, today Nacos, Consul or Kubernetes: clients find all instances of a service, including new ones."
    timeline:
      - {at: 0s, crash: [web3, web4]}
      - {at: 2s, say: "Two instances are registered, and the balancer has found them."}
      - {at: 6s, restart: [web3, web4]}
      - {at: 10s, crash: web1}
      - at: 10s
        ask: "Two more have been started, and now one crashes. Who has to tell the balancer?"
        answer: "Nobody. The new ones have registered themselves, and the dead one's node is deleted when its session expires."
      - {at: 15s, say: "Three instances are on the list."}
  emptied:
    title: the registry hears from no instance, and the balancer believes it
    topics:
      from one application to distributed services: "A registry that hears from nobody makes a healthy service unavailable, if its clients believe it."
    parameters: {registry: on}
    timeline:
      - {at: 2s, say: "Four instances serve the users."}
      - {at: 6s, partition: {cut: [web1 <-> z1, web1 <-> z2, web1 <-> z3, web2 <-> z1, web2 <-> z2, web2 <-> z3, web3 <-> z1, web3 <-> z2, web3 <-> z3, web4 <-> z1, web4 <-> z2, web4 <-> z3]}, for: 8s}
      - at: 6s
        ask: "The instances can no longer reach the registry, but the balancer still reaches all of them. Are the users served?"
        answer: "For two seconds. Then the sessions expire, the list is empty, and the balancer has nowhere to send requests."
      - {at: 16s, say: "Nothing was wrong with the service."}
  kept:
    title: the same, but the balancer keeps the last list
    topics:
      from one application to distributed services: "Eureka and Nacos keep the list when too many instances vanish at once: an old list is better than none."
    timeline:
      - {at: 2s, say: "The same four instances. But now the balancer does not believe that all of them disappeared at once."}
      - {at: 6s, partition: {cut: [web1 <-> z1, web1 <-> z2, web1 <-> z3, web2 <-> z1, web2 <-> z2, web2 <-> z3, web3 <-> z1, web3 <-> z2, web3 <-> z3, web4 <-> z1, web4 <-> z2, web4 <-> z3]}, for: 8s}
      - at: 6s
        ask: "The registry will report that there are no instances. What does the balancer do?"
        answer: "It keeps using the last list. If an instance on it is really dead, the balancer finds out when it tries it."
      - {at: 16s, say: "All users were served. To find a service, an old list is good enough."}
  no-quorum:
    title: the registry itself is down
    topics:
      from one application to distributed services: "Even without its registry a service keeps working, as long as nothing new has to be found."
    timeline:
      - {at: 2s, say: "Four instances are known."}
      - {at: 6s, crash: [z1, z2]}
      - at: 6s
        ask: "The registry has lost its quorum. What can the users still do?"
        answer: "Everything. The registry only says where the service is; it does not provide it."
      - {at: 14s, restart: all}
      - {at: 18s, say: "Only new instances had to wait."}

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
