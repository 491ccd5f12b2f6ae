name: 3pc-extra-phase
title: "Three-phase commit: what the extra phase is for"
about: |
  In two-phase commit, participants that have voted YES must wait for a crashed
  coordinator. Three-phase commit (3PC) adds a phase between vote and commit. Again n1
  moves 30 from kim, on n2, to zoe, on n3, and crashes.
conclusion: >-
  The extra phase lets the survivors decide without the coordinator, provided that a
  silent node really is dead.
source: Skeen, Nonblocking commit protocols (SIGMOD 1981)
code:
  - protocols/commit/threepc/coordinator.go Node.onVote
  - protocols/commit/threepc/participant.go Node.onPreCommit
  - protocols/commit/threepc/termination.go Node.takeOver
  - protocols/commit/threepc/termination.go Node.terminateSimple

protocol: threepc
# n2 owns the keys from h, and n3 those from p.
parameters: {ranges: "h,p"}
cluster: {nodes: 3, tick: 100ms, disk: {latency: {constant: 1ms}}}
links: {delay: 10ms, client-delay: 1ms}
initial: {kim: 100, zoe: 100}
clients: [{name: teller, at: n1}, {name: zoe, at: n3}]
workload:
  script:
    - {at: 100ms, client: teller, transfer: {from: kim, to: zoe, amount: 30}}
    - {at: 1400ms, client: zoe, read: zoe}
until: 3s
# Only crashes: here a silent node really is dead.
swarm: {faults: [crash], from: 50ms, until: 500ms, every: [20ms, 200ms], last: [20ms, 200ms]}

runs:
  late:
    title: "3PC: n1 crashes during the extra phase"
    parameters: {timeout: 2}
    timeline:
      - on: {send: Vote, with: {Vote: "yes"}, count: 2}
        say: "Phase 1 is as in 2PC. n1 has sent CanCommit, 3PC's name for Prepare, and both participants vote YES."
        shows: [{receive: CanCommit, count: 2}]
      - on: {send: PreCommit, count: 2}
        say: "The extra phase: n1 does not commit yet, but sends PreCommit, which means \"all have voted YES\". It will commit, and send DoCommit, only after every live participant has acknowledged."
        never: [{note: decided}]
      - {partition: {one-way: {from: n1, to: n2}}, for: 15ms}
      - {on: {lose: PreCommit, to: n2}, crash: n1, keep: all}
      - on: {note: precommit, node: n3}
        say: "n1 crashes, and only n3 has received its PreCommit. n3 logs it, and is now \"precommitted\". n2 knows only its own vote."
        shows: [{crash: n1}]
        state: {n3: {log: [prepared, precommit]}, n2: {log: [prepared]}}
      - on: {send: Report, from: n3, with: {State: precommitted}}
        say: "After a timeout n2 takes over as coordinator. It has sent Poll to ask for everybody's state. n3's Report says \"precommitted\"."
        shows: [{send: Poll, from: n2}]
      - on: {send: PreCommit, from: n2, to: n3}
        say: "n1 stays silent, so n2 takes it for dead. A survivor has precommitted, so all voted YES, and n1 cannot have aborted. n2 will commit, but first repeats the PreCommit phase, in case it crashes too."
        never: [{receive: Report, from: n1}]
      - on: {note: decided, node: n3, text: commit}
        say: "n3 has acknowledged, and n2 has sent DoCommit. Both have committed and released their locks, while n1 is still down."
        shows: [{receive: Ack, from: n3}, {receive: DoCommit, node: n3}, {note: decided, node: n2, text: commit}]
        state: {n1: {status: down}, n2: {data: {kim: 70}}, n3: {data: {zoe: 130}}}
  early:
    title: "3PC: n1 crashes after the votes"
    parameters: {timeout: 2}
    topics:
      3PC: "The coordinator crashes, and the others decide without it."
    timeline:
      - {on: {send: Vote, with: {Vote: "yes"}, count: 2}, crash: n1, keep: all}
      - on: {send: Report, from: n3, with: {State: waiting}}
        ask: "This time n1 crashed right after the votes. n2 polls, and finds that both have voted YES and neither has precommitted. What does it do?"
        shows: [{crash: n1}, {send: Poll, from: n2}]
        state: {n2: {log: [prepared]}, n3: {log: [prepared]}}
        choices:
          - text: "It waits for n1, which may have committed"
            why: "In 2PC it may have. In 3PC it commits only after n2 and n3 have precommitted."
          - text: "It aborts"
            correct: true
            why: "No survivor has precommitted, so n1 cannot have committed."
          - text: "It commits, since both voted YES"
            why: "n1 may have timed out on a vote, and aborted."
      - on: {note: decided, node: n3, text: abort}
        say: "n2 has sent DoAbort, and both abort. The extra phase ensures that nobody commits while a live node is still unsure of the votes."
        shows: [{receive: DoAbort, node: n3}, {note: decided, node: n2, text: abort}]
  two-phase:
    title: "2PC: n1 crashes after the votes"
    beside: early
    level: values
    protocol: twopc
    timeline:
      - {on: {send: Vote, with: {Vote: "yes"}, count: 2}, crash: n1, keep: all}
      - at: 2900ms
        say: "The same crash with both protocols. 3PC has aborted, and zoe can read her account. In 2PC, n1 may have committed, so n2 and n3 stay in doubt, and zoe waits."
        never: [{note: decided}, {return: zoe, outcome: ok}]
        state: {n2: {log: [prepared]}, n3: {log: [prepared]}}
      - say: "There are limits. 3PC costs a third round trip. If all nodes crash, the others must wait until the one that crashed last is back. And 3PC assumes that a silent node is dead."
        explains: true

expect:
  all:
    linearizable: holds
    happens: [{fault: crash}]
  late:
    happens: [{note: decided, node: n2, during: crash}, {operation: read, outcome: ok}]
  early:
    happens: [{note: decided, node: n2, during: crash}, {operation: read, outcome: ok}]
  two-phase:
    linearizable: any # No request is answered.
    happens: [{note: decided, count: 0}]
