name: scaling-out
title: Three, five and seven nodes face the same failures
about: |
  Partition tolerance is linked to scaling: more nodes mean more links that
  can fail, and a larger system must be able to do without some of its nodes. Here 3, 5
  and 7 nodes face the same failures: links that lose messages, one crash, a partition,
  and three crashes at once. Of 2f + 1 nodes f may fail.

  More nodes do not buy speed: every write goes to a majority, and the majority grows,
  too. Systems that need more writes a second, such as Kafka, CockroachDB and TiKV
  today, have many small groups of three or five nodes, each for a part of the data.
source: Lamport, The Part-Time Parliament (1998)

protocol: paxos
clients:
  - {name: user, at: n3, side: users, count: 2, timeout: 500ms, retry: all}
workload:
  random: {from: 2s, until: 26s, rate: 5/s, keys: 3}
until: 27s
deadline: 1s
timeline:
  - {at: 4s, links: {loss: 3%}}
  - {at: 6s, crash: n1}
  - {at: 9s, restart: all}
  - {at: 12s, partition: [[n1, n2], [rest]], for: 4s}
  - {at: 20s, crash: [n1, n2, n3]}
  - {at: 24s, restart: all}

runs:
  three:
    title: one of three nodes may fail
    cluster: {nodes: 3}
  five:
    title: two of five nodes may fail
    cluster: {nodes: 5}
  seven:
    title: three of seven nodes may fail
    cluster: {nodes: 7}

expect:
  all:
    linearizable: holds
    happens:
      - {lost: 0, phrase: no acknowledged write is lost}
      - {operation: write, during: crash, outcome: ok, phrase: writes succeed while n1 is down}
  three:
    availability: {users: "< 72%"}
  five:
    availability: {users: ">= 70%"}
    happens:
      - {operation: write, during: partition, outcome: ok, phrase: the users are served during the partition}
  seven:
    availability: {users: ">= 90%"}
    happens:
      - {operation: write, during: partition, outcome: ok, phrase: the users are served during the partition}
