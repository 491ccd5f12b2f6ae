name: 3pc-split
title: "Three-phase commit in a partition"
about: |
  Three-phase commit takes a silent node for dead, and the survivors decide: commit if one
  of them has precommitted, and otherwise abort. Again n1 moves 30 from kim, on n2, to
  zoe, on n3; each has 100. This time nobody crashes, but the network fails.
conclusion: >-
  In a partition, three-phase commit either decides differently on the two sides, or
  blocks one of them.
source: Skeen, Nonblocking commit protocols (SIGMOD 1981); Skeen, A quorum-based commit protocol (1982)
code:
  - protocols/commit/threepc/termination.go Node.onPredecideTimeout
  - protocols/commit/threepc/termination.go Node.terminateSimple
  - protocols/commit/threepc/quorums.go Node.terminateByQuorum

protocol: threepc
cluster: {nodes: 3, tick: 100ms, disk: {latency: {constant: 1ms}}}
links: {delay: 10ms, client-delay: 1ms}
initial: {kim: 100, zoe: 100}
clients: [{name: teller, at: n1}]
workload:
  script: [{at: 100ms, client: teller, transfer: {from: kim, to: zoe, amount: 30}}]
until: 3s
swarm: {faults: [crash, partition], from: 50ms, until: 500ms, every: [20ms, 200ms], last: [20ms, 200ms]}

runs:
  simple:
    title: "plain 3PC"
    topics:
      3PC: "A partition looks like a crash: one side commits, and the other aborts."
    # n2 owns the keys from h, and n3 those from p.
    parameters: {ranges: "h,p", timeout: 2, termination: simple}
    timeline:
      - on: {send: PreCommit, count: 2}
        say: "Both participants have voted YES, and n1 sends them PreCommit."
        shows: [{receive: Vote, with: {Vote: "yes"}, count: 2}]
      - {partition: {isolate: n3}}
      - on: {receive: Ack, from: n2}
        say: "A partition cuts n3 off, and its PreCommit is lost. n1 and n2 have precommitted. n3 has only voted YES."
        shows: [{lose: PreCommit, to: n3}, {note: precommit, node: n1}, {note: precommit, node: n2}]
        state: {n3: {log: [prepared]}}
      - ask: "Each side will time out on the other. How does the transfer end?"
        choices:
          - text: "All commit, since all voted YES"
            why: "n3 does not know the other votes. Only PreCommit would have told it."
          - text: "n1 and n2 commit, and n3 aborts"
            correct: true
            why: "Each side takes itself for the only survivors, and applies the rule to what it sees."
          - text: "n1 and n2 commit, and n3 waits for them"
            why: "n3 cannot tell a partition from two crashes, and after crashes 3PC lets the survivor decide."
      - on: {note: decided, node: n2, text: commit}
        say: "n1 has taken n3 for dead. All other nodes had precommitted, so it has committed and sent DoCommit. n2 takes 30 from kim, and the teller hears of success."
        shows: [{note: decided, node: n1, text: commit}, {receive: DoCommit, node: n2}, {return: teller, outcome: ok}]
      - on: {send: Poll, from: n3}
        say: "n3 times out too, and takes over as coordinator. It sends Poll to ask for the others' states, but no Poll can cross the cut."
      - on: {note: decided, node: n3, text: abort}
        say: "n3 takes the others for dead. It has not precommitted, so it aborts. kim has paid 30 that zoe never gets: one transaction has ended in two ways."
        never: [{receive: Poll}]
        state: {n2: {log: [prepared, precommit, commit], data: {kim: 70}}, n3: {log: [prepared, abort], data: {zoe: 100}}}
      - {at: 2s, heal: all}
  quorum:
    title: "3PC with quorums"
    beside: simple
    level: values
    topics:
      3PC: "With quorums nobody is wrong, but the smaller side waits, as in 2PC."
    parameters: {ranges: "h,p", timeout: 2, termination: quorum}
    timeline:
      - {on: {send: PreCommit, count: 2}, partition: {isolate: n3}}
      - on: {note: decided, node: n2, text: commit}
        say: "The same partition, with a new rule on the right: a decision needs a quorum, here two of the three nodes. n1 and n2 have precommitted, so they commit."
        shows: [{note: precommit, count: 2}, {note: decided, node: n1, text: commit}]
      - on: {note: stuck, node: n3}
        say: "n3 has polled in vain. Alone it is no quorum, so it decides nothing, and keeps zoe's account locked."
        shows: [{lose: Poll, from: n3}]
        state: {n3: {log: [prepared], facts: {locks: zoe}}}
      - at: 1900ms
        say: "On the left, n3 has given up waiting and aborted: 30 have vanished. On the right it is still in doubt."
        state: {n3: {log: [prepared]}}
      - {at: 2s, heal: all}
      - on: {note: decided, node: n3, text: commit}
        say: "The partition heals, and n3 learns of the commit. The outcome is the same everywhere, but n3 was blocked, as in 2PC. No commit protocol can guarantee that both sides of a partition decide, and decide alike."
        state: {n2: {data: {kim: 70}}, n3: {data: {zoe: 130}}}

expect:
  all:
    linearizable: holds
    happens: [{fault: partition}, {note: decided, text: commit, node: n2, during: partition}]
  simple:
    ac1: violated
    conservation: violated
    linearizable: any
    happens: [{note: decided, text: abort, node: n3, during: partition}]
  quorum:
    happens: [{note: decided, text: abort, count: 0}]
