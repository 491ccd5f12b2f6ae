name: raft-membership
title: The members of a Raft cluster change while it serves
about: |
  A configuration is an entry of the log, and a server uses it as soon as it has it. While
  servers disagree about the configuration, their quorums must still overlap. That is so if
  only one server is added or removed at a time, or if the change goes through a joint
  configuration, which needs majorities of both the old and the new voters.
source: Ongaro, Consensus (2014), chapter 4

protocol: raft
cluster: {nodes: 5, members: 3}
clients:
  - {name: a, at: n1, timeout: 1s, retry: all}
  - {name: b, at: n4, timeout: 1s, retry: all}
workload:
  random: {from: 2s, until: 20s, rate: 3/s, keys: 2, mix: {read: 40, write: 50, cas: 10}}
until: 22s
deadline: 2s
liveness: {within: 7s}
swarm: {faults: [membership, crash, partition, pause, links, disk], from: 3s, until: 13s, every: [100ms, 1s]}

runs:
  joint:
    title: two servers are replaced at once
    timeline:
      - {at: 1s, say: "n1, n2 and n3 vote. n4 and n5 are learners: they get the log, but have no vote."}
      - {at: 5s, reconfigure: {members: [n3, n4, n5]}}
      - at: 5s
        ask: "n1 and n2 are a majority of the old voters, n4 and n5 of the new ones. What keeps them from electing two leaders?"
        answer: "The joint configuration. Until it is committed, the new voters cannot decide alone; afterwards, the old ones cannot."
      - {at: 10s, say: "n1 and n2 are no longer needed. If one of them led, it has handed over to a new voter."}
      - {at: 10s, crash: [n1, n2]}
  single:
    title: one server at a time
    parameters: {membership: single}
    timeline:
      - {at: 1s, say: "n1, n2 and n3 vote. n4 and n5 are learners: they get the log, but have no vote."}
      - {at: 3s, reconfigure: {add: n4}}
      - at: 3s
        ask: "For a moment some servers count three voters and others four. Can they form separate quorums?"
        answer: "No. Two of the three and three of the four always have a server in common."
      - {at: 4500ms, reconfigure: {remove: n1}}
      - {at: 6s, reconfigure: {add: n5}}
      - {at: 7500ms, reconfigure: {remove: n2}}
      - {at: 10s, say: "After four changes n3, n4 and n5 vote. The others are switched off."}
      - {at: 10s, crash: [n1, n2]}

expect:
  all:
    linearizable: holds
    liveness: holds
    happens:
      - {note: configured, count: ">= 5", phrase: every node learns of the new members}
      - {operation: write, during: crash, outcome: ok, count: ">= 5", phrase: writes succeed with the new members alone}
