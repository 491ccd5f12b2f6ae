# failed: bounded-cost
# seed: 1
#
# While n2 was down, the coordinator n1 went on starting transactions that need it. The client gave
# them up, but each repeated its messages, so n1 sent more and more.
name: paxoscommit-repeats-abandoned-transactions
title: Transactions do not pile up while a participant is down
about: A coordinator must refuse new transactions for a participant that owes it several overdue answers.
protocol: paxoscommit
parameters: {ranges: "h,p", faults: 1, timeout: 2}
cluster: {nodes: 3, tick: 50ms}
links: {delay: 3ms}
clients: [{name: a, at: n1, timeout: 150ms}]
initial: {kim: 100}
workload:
  random: {from: 1s, until: 24s, rate: 4/s, keys: [kim], mix: {read: 1}}
timeline:
  - {at: 500ms, crash: n2}
until: 25s
expect:
  all: {bounded-cost: holds}
