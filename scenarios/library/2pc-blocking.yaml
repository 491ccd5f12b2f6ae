name: 2pc-blocking
title: "Two-phase commit: the coordinator crashes"
about: |
  n1 coordinates a transfer of 30 from kim, on n2, to zoe, on n3. It crashes at the worst
  moment: after the participants have voted, and before they hear its decision.
conclusion: >-
  A participant that has voted yes cannot decide alone. If nobody else knows the outcome,
  it waits for the coordinator.
source: Gray, Notes on Data Base Operating Systems (1978); Skeen, Nonblocking commit protocols (SIGMOD 1981)
code:
  - protocols/commit/twopc/termination.go Node.onDoubtTimeout
  - protocols/commit/twopc/termination.go Node.answerPeerInquiry
  - protocols/commit/twopc/termination.go Node.onInquire
  - protocols/commit/twopc/recovery.go Node.recoverCoordinator

protocol: twopc
# n2 owns the keys from h, and n3 those from p.
parameters: {ranges: "h,p", inquiry: cooperative}
cluster: {nodes: 3, tick: 100ms, disk: {latency: {constant: 1ms}}}
links: {delay: 10ms, client-delay: 1ms}
initial: {kim: 100, zoe: 100}
clients: [{name: teller, at: n1}, {name: kim, at: n2, timeout: 10s}]
workload:
  script:
    - {at: 100ms, client: teller, transfer: {from: kim, to: zoe, amount: 30}}
    - {at: 1s, client: kim, read: kim}
until: 5s
swarm: {faults: [crash, partition], from: 50ms, until: 500ms, every: [20ms, 200ms], last: [20ms, 200ms]}

runs:
  undecided:
    title: "n1 crashes before it decides"
    topics:
      XA: "XA, today Seata's XA mode: without the transaction manager, databases stay in doubt and keep their locks."
      2PC: "Nobody decides differently, but a participant that has voted YES cannot decide at all while the coordinator is down."
    timeline:
      - on: {send: Vote, with: {Vote: "yes"}, count: 2}
        say: "n2 and n3 have locked their accounts, logged \"prepared\" and voted YES. Until they learn the decision, they are in doubt."
        state: {n2: {log: [prepared], facts: {locks: kim}}, n3: {log: [prepared], facts: {locks: zoe}}}
      - {crash: n1, keep: all}
      - on: {send: Inquire}
        say: "n1 has crashed, and no decision comes. After a timeout, a participant sends Inquire to n1 and to the other participant: commit or abort?"
        shows: [{crash: n1}, {send: Inquire, count: 2}]
        never: [{send: Decide}]
      - ask: "n2 and n3 are healthy, and can talk to each other. Both have voted YES. Given only what they know, what may they safely do?"
        choices:
          - text: "Commit, since all votes are YES"
            why: "n1 may have timed out on a vote, aborted, and told the teller so."
          - text: "Abort, since n1 is silent"
            why: "n1 may have logged \"commit\", and told the teller so."
          - text: "Neither, for now"
            correct: true
            why: "n1 may have decided either way, and only its disk knows."
      - at: 2s
        say: "They have asked each other, but neither knows. So they wait, and keep their locks: kim cannot even read her balance. This is blocking."
        shows: [{receive: Inquire, node: n2}, {receive: Inquire, node: n3}, {invoke: kim}]
        never: [{note: decided}, {return: kim}]
        state: {n2: {facts: {locks: kim}}, n3: {facts: {locks: zoe}}}
      - {at: 2100ms, restart: n1}
      - on: {send: Decide, from: n1, with: {Decision: abort}}
        say: "n1 restarts, and finds no trace of the transfer on its disk. So it cannot have committed, and answers the next Inquire with Decide ABORT."
        shows: [{receive: Inquire, node: n1}]
        state: {n1: {log: []}}
      - on: {return: kim, value: 100}
        say: "Only now does n2 abort and release its lock. kim reads 100."
        shows: [{note: decided, node: n2, text: abort}]
  decided:
    title: "n1 crashes just after it decides"
    timeline:
      - {at: 50ms, crash: n1, on-fsync: 1, when: after, keep: all}
      - on: {crash: n1}
        say: "The same transfer again. This time n1 receives both votes and logs \"commit\". It crashes before it can send Decide."
        shows: [{receive: Vote, count: 2}]
        never: [{send: Decide}]
      - at: 2s
        ask: "n2 and n3 are in doubt again. Can they tell this run from the first?"
        state: {n2: {log: [prepared]}, n3: {log: [prepared]}}
        never: [{receive: Decide}]
        choices:
          - text: "No, however long they talk"
            correct: true
            why: "They have the same logs, and have received the same messages."
          - text: "Yes, by comparing their logs"
            why: "Both logs say \"prepared\", as before. The decision is only on n1's disk."
      - {at: 2100ms, restart: n1}
      - on: {send: Decide, from: n1, with: {Decision: commit}}
        say: "They have to wait again. n1 restarts, finds \"commit\" on its disk, and sends Decide COMMIT."
        state: {n1: {log: [commit]}, n2: {log: [prepared]}, n3: {log: [prepared]}}
      - on: {return: kim, value: 70}
        say: "kim reads 70. The participants saw the same in both runs, yet one ended in abort and one in commit. Any guess would have been wrong in one of them."

expect:
  all:
    linearizable: holds
    happens: [{fault: crash}, {operation: transfer, outcome: info}]
