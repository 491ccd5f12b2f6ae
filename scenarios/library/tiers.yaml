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
  - {at: 0s, say: "Users ask the balancer lb1. Watch how many of their requests are answered during the faults."}
  - {at: 2s, crash: [db1, web1]}
  - {at: 6s, crash: lb1}
  - {at: 10s, restart: web1}
  - {at: 14s, restart: lb1}
  - {at: 18s, restart: db1}
  - at: 18s
    ask: "Of eight periods of four seconds, lb1, web1 and db1 are each down in four. In how many are all three up?"
    answer: "In one: a half of a half of a half. Three tiers that are each up 99% of the time are all up 97% of the time, and ten tiers 90%."
  - {at: 22s, crash: lb1}
  - {at: 26s, crash: web1}
  - {at: 30s, restart: lb1}
  - {at: 34s, restart: web1}
  - {at: 36s, say: "Tiers in a chain multiply their uptime; nodes that can replace each other multiply their downtime."}

runs:
  chain:
    title: one node of each
    topics:
      an unstable tier: "nginx, Tomcat and a database in a row are up only when all three are: their availabilities multiply."
    applications: {balancer: [lb1], web: [web1]}
    clients:
      - {name: user, at: lb1, timeout: 100ms, count: 4, side: users}
      - {name: tester, at: web1, timeout: 100ms, count: 4, side: testers}
      - {name: admin, at: db1, timeout: 100ms, count: 4, side: admins}
  redundant:
    title: two or more nodes of each
    topics:
      an unstable tier: "With a second node in each tier, the same failures cost next to nothing."
    applications: {balancer: [lb1, lb2], web: [web1, web2]}
    cluster: {nodes: [db1, db2, db3]}
    check: {clients: 1, operations: 2, crashes: 1}
    clients:
      - {name: user, at: lb1, retry: all, timeout: 500ms, count: 4, side: users}
  ninety-nine:
    title: one node of each, each up 99% of the time
    topics:
      an unstable tier: "Three tiers that are each up 99% of the time give 97.0%: the product, whatever they are made of."
    applications: {balancer: [lb1], web: [web1]}
    cluster: {tick: 1s}
    clients: [{name: user, at: lb1, timeout: 100ms, side: users}]
    workload: {random: {from: 1s, rate: 10/s, mix: {read: 1, write: 1}}}
    until: 1001s
    timeline:
      # A link that nobody uses is slow all the time: so availability counts the whole time.
      - {at: 1s, links: {delay: 100ms}, between: [lb1 -> db1], for: 1000s}
      - {at: 1s, say: "A thousand seconds, and each of the three is down for ten of them, one after the other."}
      - {at: 200s, crash: lb1}
      - {at: 210s, restart: lb1}
      - {at: 500s, crash: web1}
      - {at: 510s, restart: web1}
      - at: 600s
        ask: "Each tier's operator has kept the promise of 99%. What do users get?"
        answer: "97%. Each tier takes away its own percent."
      - {at: 800s, crash: db1}
      - {at: 810s, restart: db1}
      - {at: 990s, say: "So a promise to users cannot be better than the product of everything behind it."}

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
