name: tiers
title: A chain of tiers is up only when every tier is up
about: |
  A request goes through a balancer to a web server, and from there to a database. Each
  of the three is down half of the time, at unrelated times. Then the same happens to
  one node of each tier, but every tier has another one. (nginx, Tomcat and a database;
  today an ingress, pods and a replicated store.)
source: "Beyer et al., Site Reliability Engineering (2016), chapter 3"

protocol: zab
cluster: {nodes: [db1], tick: 100ms}
deadline: 4500ms # of two faults that are 4 s apart the time between them counts as well
until: 38s
workload: {random: {from: 1s, rate: 3/s}}
timeline:
  - {at: 2s, crash: [db1, web1]}
  - {at: 6s, crash: lb1}
  - {at: 10s, restart: web1}
  - {at: 14s, restart: lb1}
  - {at: 18s, restart: db1}
  - {at: 22s, crash: lb1}
  - {at: 26s, crash: web1}
  - {at: 30s, restart: lb1}
  - {at: 34s, restart: web1}

runs:
  chain:
    title: one node of each
    applications: {balancer: [lb1], web: [web1]}
    clients:
      - {name: user, at: lb1, timeout: 100ms, count: 4, side: users}
      - {name: tester, at: web1, timeout: 100ms, count: 4, side: testers}
      - {name: admin, at: db1, timeout: 100ms, count: 4, side: admins}
  redundant:
    title: two or more nodes of each
    applications: {balancer: [lb1, lb2], web: [web1, web2]}
    cluster: {nodes: [db1, db2, db3]}
    check: {clients: 1, operations: 2, crashes: 1}
    clients:
      - {name: user, at: lb1, retry: all, timeout: 500ms, count: 4, side: users}
  ninety-nine:
    title: one node of each, each up 99% of the time
    applications: {balancer: [lb1], web: [web1]}
    cluster: {tick: 1s}
    clients: [{name: user, at: lb1, timeout: 100ms, side: users}]
    workload: {random: {from: 1s, rate: 10/s, mix: {read: 1, write: 1}}}
    until: 1001s
    timeline:
      # A link that nobody uses is slow all the time: so availability counts the whole time.
      - {at: 1s, links: {delay: 100ms}, between: [lb1 -> db1], for: 1000s}
      - {at: 200s, crash: lb1}
      - {at: 210s, restart: lb1}
      - {at: 500s, crash: web1}
      - {at: 510s, restart: web1}
      - {at: 800s, crash: db1}
      - {at: 810s, restart: db1}

expect:
  all: {linearizable: holds}
  chain:
    availability: {users: "12.5% ± 3%", testers: "25% ± 3.5%", admins: "50% ± 4%"} # the products
    happens: [{operation: any, side: users, outcome: ok, phrase: users are served now and then}]
  ninety-nine:
    availability: {users: "97% ± 0.5%"} # 0.99 x 0.99 x 0.99
    happens: [{fault: crash, count: 3, phrase: each tier is down once}]
  redundant:
    availability: {users: ">= 98%"}
    happens: [{fault: crash, count: ">= 4", phrase: the same nodes fail}]
