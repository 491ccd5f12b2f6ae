name: alipay-cable
title: Majorities
about: |
  A majority is more than half of all nodes. Two majorities always share a node, so a
  system that acts only with a majority cannot have a split brain. What does that rule
  cost when the cable between two data centres is cut? In 2015, a cut cable stopped Alipay
  for two hours.
conclusion: >-
  Only a side with a majority may go on, so 2f + 1 nodes can do without f.
source: Thomas, A Majority Consensus Approach to Concurrency Control (1979); the Alipay outage of 27 May 2015
code:
  - protocols/zab/broadcast.go Node.commit
  - protocols/zab/membership.go QuorumVerifier.containsQuorum
  - protocols/zab/role.go Node.leaderOnTick
  - protocols/zab/election.go Node.tallyVotes

level: values
protocol: zab
parameters: {finalizeWait: 20ms}
cluster: {tick: 200ms, disk: {latency: {constant: 1ms}}}
links: {delay: 10ms, client-delay: 1ms}
clients:
  - {name: eva, at: east1, side: east, timeout: 500ms}
  - {name: wei, at: west1, side: west, timeout: 500ms}
workload:
  script:
    - {at: 1s, client: eva, write: x, value: A}
    - {at: 6s, client: eva, write: x, value: B}
    - {at: 6100ms, client: wei, write: x, value: C}
    - {at: 11s, client: wei, read: x}
until: 12s
deadline: 1s

runs:
  two-centres:
    title: four nodes in two data centres
    topics:
      CP without A: "Two data centres and a severed cable: nobody can pay, and no payment is lost."
      2PC, 3PC, Paxos and Zab come out of BASE: "They do not: like Zab here, they wait rather than give a wrong answer. The scenario out-of-base tests all four."
    cluster: {nodes: [east1, east2, west1, west2]}
    timeline:
      - on: {return: eva, outcome: ok}
        say: "East and west have two nodes each. eva's write of A is confirmed, because a majority has stored it: at least three of the four nodes."
        shows: [{receive: Ack, count: 2}]
      - {at: 2s, partition: [[east1, east2], [west1, west2]]}
      - ask: "The cable is cut. All four nodes are running. Which side can still write?"
        choices:
          - text: "The side with the leader"
            why: "A leader needs a majority, too."
          - text: "Both"
            why: "If half were enough, both halves could spend the same money."
          - text: "Neither"
            correct: true
            why: "Two of four is not more than half."
      - on: {return: wei}
        say: "There is no leader, and neither eva nor wei can write. The system is consistent, but unavailable on both sides."
        shows: [{return: eva}]
        never: [{return: any, outcome: ok}, {note: leading}]
        state: {east1: {role: looking}, east2: {role: looking}, west1: {role: looking}, west2: {role: looking}}
      - {at: 7s, heal: all}
      - on: {return: wei, value: A}
        say: "The cable is repaired, and wei reads A. Time was lost, but no confirmed write."
  witness:
    title: a fifth node at a third site
    topics:
      CP without A: "With a witness at a third site, as in OceanBase today, one side goes on after an election."
      partition tolerance and scaling: "Of 2f + 1 nodes, f may fail. The scenario scaling-out measures three, five and seven."
    cluster: {nodes: [witness, east1, east2, west1, west2]}
    timeline:
      - {at: 2s, partition: [[east1, east2, witness], [west1, west2]]}
      - ask: "A fifth node, the witness, stands at a third site. After the same cut it reaches only the east. The leader is in the west. Which side can write?"
        state: {west2: {role: leader}}
        choices:
          - text: "The east"
            correct: true
            why: "Three of five can elect a new leader."
          - text: "The west"
            why: "Its leader reaches only two of five nodes."
          - text: "Neither"
            why: "Five nodes cannot split evenly."
      - on: {return: eva, outcome: ok, value: B}
        say: "The east and the witness have elected a leader, and confirm eva's write of B."
        shows: [{note: leading}]
        state: {witness: {log: [A, B]}, west1: {log: [A]}}
      - on: {return: wei}
        say: "wei's write in the west fails. At most one side has a majority, so at most one side goes on."
        never: [{return: wei, outcome: ok}]
      - {at: 7s, heal: all}
      - on: {return: wei, value: B}
        say: "The west has caught up. In general, 2f + 1 nodes can do without f: one of three, two of five. A fourth node adds nothing to three, which is why clusters have odd sizes."

expect:
  all:
    linearizable: holds
    happens: [{lost: 0}]
  two-centres:
    availability: {east: 0%, west: 0%}
  witness:
    availability: {east: 100%, west: 0%}
