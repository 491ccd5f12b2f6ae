name: 2pc-abort
title: "Two-phase commit: the participants disagree"
about: |
  kim's account is on n2, and zoe's is on n3; each holds 100. This time the teller tries
  to move 130 from kim to zoe. Each participant sees only its own account.
conclusion: >-
  One no is enough to abort, and the coordinator need not remember an abort.
source: Mohan, Lindsay and Obermarck, Transaction Management in the R* Distributed Database Management System (TODS 1986), section 3
code:
  - protocols/commit/twopc/participant.go Node.voteNo
  - protocols/commit/twopc/coordinator.go Node.onVote
  - protocols/commit/twopc/participant.go Node.onDecide
  - protocols/commit/twopc/presumption.go Settings.presumedDecision

protocol: twopc
# n2 owns the keys from h, and n3 those from p.
parameters: {ranges: "h,p"}
cluster: {nodes: 3, tick: 100ms, disk: {latency: {constant: 1ms}}}
links:
  delay: 10ms
  client-delay: 1ms
  between: [{from: n3, to: n1, delay: 40ms}]
initial: {kim: 100, zoe: 100}
clients: [{name: teller, at: n1}]
workload:
  script:
    - {at: 100ms, client: teller, transfer: {from: kim, to: zoe, amount: 130}}
    - {at: 500ms, client: teller, read: zoe}
timeline:
  - on: {send: Prepare, count: 2}
    say: "The coordinator, n1, sends each participant a Prepare: n2 is to take 130 from kim, and n3 is to give 130 to zoe."
    shows: [{send: Prepare, to: n2}, {send: Prepare, to: n3}]
  - on: {send: Vote, from: n2, with: {Vote: "no"}}
    say: "kim has only 100, so n2 sends Vote NO. It promises nothing, so it keeps no lock and logs nothing."
    state: {n2: {log: []}}
  - on: {send: Vote, from: n3, with: {Vote: "yes"}}
    say: "n3 sees nothing wrong. It locks zoe's account, logs \"prepared\" and sends Vote YES, over a slow link."
    state: {n3: {log: [prepared], facts: {locks: zoe}}}
  - ask: "The NO will reach n1 first. What does n1 do then?"
    choices:
      - text: "It waits for n3's vote, and follows the majority"
        why: "A commit needs every vote. No majority can make n2 pay money that kim does not have."
      - text: "It lets n3 commit its part alone"
        why: "zoe would gain 130 that nobody has paid."
      - text: "It aborts at once"
        correct: true
        why: "One NO is a veto. The other votes cannot change the outcome."
  - on: {send: Decide, to: n3, with: {Decision: abort}}
    say: "n1 aborts without waiting for n3's vote. It refuses the teller, and sends Decide ABORT to n3. n2 needs no message: it knows that its NO is final."
    never: [{receive: Vote, from: n3}, {send: Decide, to: n2}]
  - on: {note: decided, node: n3, text: abort}
    say: "n3 discards its prepared change and releases the lock. Both accounts still hold 100."
    shows: [{return: teller, outcome: fail}]
    state: {n2: {data: {kim: 100}}, n3: {log: [prepared, abort], data: {zoe: 100}}}
  - at: 200ms
    say: "n1 has logged nothing, and gets no Ack. If anybody asks about a transaction of which it has no record, it answers \"abort\". This rule is called presumed abort."
    never: [{send: Ack}]
    state: {n1: {log: []}}
until: 1s
swarm: {faults: [crash, partition], from: 50ms, until: 500ms, every: [20ms, 200ms], last: [20ms, 200ms]}

expect:
  all:
    linearizable: holds
    happens:
      - {operation: transfer, outcome: fail}
      - {operation: read, value: 100}
