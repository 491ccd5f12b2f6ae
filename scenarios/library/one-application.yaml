name: one-application
title: One application on one server, and the same on three
about: |
  A system often begins as one application on one server and ends as many services
  on many servers. What does the second step gain? Here the same clients do the same
  work, and the same server is down for six seconds. With one server, the service is
  down for as long as the server is. With three servers that replicate the data, the
  clients turn to the next server and notice little.

  Today these are called monolith and microservices. More services alone do not help: a
  service that runs on a single server is again a single point of failure.
source: the usual path from a single application to distributed services

protocol: zab
clients:
  - {name: shop, at: n1, side: clients, timeout: 1s, retry: all, count: 2}
workload:
  random: {from: 2s, until: 19s, rate: 10/s, keys: 2}
until: 20s
deadline: 1s

runs:
  one-server:
    title: one server runs the application and keeps its data
    topics:
      from one application to distributed services: "One server: the service is down for as long as its machine is. The same is true of a microservice on one machine."
    cluster: {nodes: 1}
    timeline:
      - {at: 2500ms, say: "n1 runs the whole application. Two clients read and write the keys k1 and k2. The table shows their values: labels such as 2.0.5, a new one for each write. Whenever a word is new to you, i explains it."}
      - at: 7900ms
        ask: "n1 is about to crash. It restarts six seconds later. For how long do the clients get no answer?"
        answer: "For the whole six seconds. Nobody else has the data, so nobody else can answer."
      - {at: 8s, crash: leader}
      - {at: 14s, restart: all}
      - {at: 16s, say: "Why: with one server, the service is down for as long as the server is. Nothing is lost, because the data is on n1's disk."}
  three-servers:
    title: three servers run it, and each keeps the data
    topics:
      from one application to distributed services: "What helps is not many services but several servers for each: the others take over in half a second."
    cluster: {nodes: 3}
    timeline:
      - {at: 2500ms, say: "Three servers run the same service. A write is acknowledged once two of them have it on disk. Watch the rows role, k1 and k2; later lessons explain the others."}
      - at: 7900ms
        ask: "The leader, which orders all writes, is about to crash for six seconds. What do the clients notice?"
        answer: "A pause of about half a second. Then the other two have elected a new leader, and go on with all the data."
      - {at: 8s, crash: leader}
      - {at: 14s, restart: all}
      - {at: 16s, say: "Why: the service is down only while no majority of its servers is up. The server that failed is back, and has caught up."}

expect:
  all:
    linearizable: holds
    happens:
      - {fault: crash, count: 1, phrase: a server crashes}
      - {lost: 0, phrase: no acknowledged write is lost}
      - {operation: write, during: after, outcome: ok, phrase: writes succeed when it is back}
  one-server:
    availability: {clients: 0%}
  three-servers:
    availability: {clients: ">= 85%"}
    happens:
      - {note: leading, during: crash, phrase: the others elect a new leader}
