name: one-application
title: Why data is replicated
about: |
  A server keeps data for its clients, and sooner or later it crashes. Compare a service
  on one server with the same service on three. A server in such a cluster is called a
  node.
conclusion: >-
  Replication hides the crash of a server, but the copies must then be made to agree.
source: Schneider, Implementing Fault-Tolerant Services Using the State Machine Approach (1990)
code:
  - protocols/zab/broadcast.go Node.broadcast
  - protocols/zab/broadcast.go Node.deliver
  - protocols/zab/recovery.go Node.onRecovered
  - protocols/zab/election.go Node.tallyVotes

level: values
protocol: zab
parameters: {finalizeWait: 20ms}
links: {delay: 10ms, client-delay: 1ms}
workload:
  script:
    - {at: 2s, client: ann, write: x, value: A}
    - {at: 11s, client: ann, read: x}
    - {at: 16s, client: ann, read: x}
until: 17s
deadline: 1s

runs:
  one-server:
    title: one server
    topics:
      from one application to distributed services: "One server: the service is down for as long as its machine is. The same is true of a microservice on one machine."
    cluster: {nodes: 1, tick: 500ms}
    clients: [{name: ann, at: n1, timeout: 1s}]
    timeline:
      - on: {return: ann, operation: write, outcome: ok}
        say: "n1 runs the whole application. The client ann has asked it to write x=A. n1 has added the write to its log, a list of changes on disk, and answered ok."
        shows: [{fsync: n1}]
        state: {n1: {log: [A], data: {x: A}}}
      - at: 7900ms
        ask: "n1 is about to crash, and will restart six seconds later. What does the crash cost ann?"
        choices:
          - text: "Nothing"
            why: "No other node has x, so nobody can answer meanwhile."
          - text: "Six seconds of service"
            correct: true
            why: "Nobody answers while n1 is down, but its disk survives."
          - text: "Six seconds of service, and her write"
            why: "A crash erases memory. The write is on disk."
      - {at: 8s, crash: n1}
      - on: {return: ann, operation: read}
        say: "n1 is down, and ann's read of x fails. The service is unavailable."
        never: [{return: ann, outcome: ok}]
        state: {n1: {status: down}}
      - {at: 14s, restart: all}
      - on: {return: ann, outcome: ok, value: A}
        say: "n1 has restarted and replayed its log, and ann reads A. A disk keeps data safe, but with one server the service is down for as long as the server is."
        shows: [{restart: n1}]
  three-servers:
    title: three servers
    topics:
      from one application to distributed services: "What helps is not many services but several servers for each: when one crashes, the others take over."
    cluster: {nodes: 3, tick: 500ms}
    clients: [{name: ann, at: n3, side: clients, timeout: 1s, retry: all}]
    timeline:
      - on: {receive: Commit, count: 2}
        say: "Now three nodes each keep a copy, or replica, of the data. One of them, the leader n3, has passed x=A on to the others. It answered ann once two of the three had the write on disk."
        shows: [{return: ann, outcome: ok}]
        state: {n1: {log: [A]}, n2: {log: [A]}, n3: {role: leader, log: [A]}}
      - at: 7900ms
        ask: "The leader is about to crash for six seconds. Three seconds into the outage, ann reads x. What happens?"
        choices:
          - text: "Another node answers A"
            correct: true
            why: "The others have the data, and can choose a new leader."
          - text: "She must wait for n3"
            why: "Any node can become the leader."
      - {at: 8s, crash: n3}
      - on: {note: leading}
        say: "n1 and n2 have noticed that n3 is gone, and elected a new leader. This is called failover."
        state: {n3: {status: down}}
      - on: {return: ann, outcome: ok, value: A}
        say: "ann turns to another node and reads A, while n3 is still down. Replication hides a crash. But it brings a new problem, the subject of this course: the copies must agree."
        state: {n3: {status: down}}
      - {at: 14s, restart: all}

expect:
  all:
    linearizable: holds
    happens: [{fault: crash, count: 1}, {lost: 0}]
  one-server:
    availability: {n1: 0%}
  three-servers:
    availability: {clients: 100%}
