name: 3pc-crash
title: A coordinator crash does not block three-phase commit
about: |
  Three-phase commit adds a state between the YES vote and the commit, in which every
  participant knows that all have voted YES. So if the coordinator crashes, the
  survivors can tell what it may have decided, and decide the same without waiting for
  it. The price is a third round trip. And if all nodes crash, only the state of the
  last to fail counts, so the others wait for it.
source: Skeen, Nonblocking commit protocols (SIGMOD 1981); Skeen, Determining the last process to fail (TOCS 1985)

protocol: threepc
# ann's account is on n1, kim's on n2, zoe's on n3.
parameters: {ranges: "h,p"}

cluster: {nodes: 3, tick: 100ms}
links: {delay: 50ms}
clients:
  - {name: teller, at: n1, side: coordinator, timeout: 3s}
  - {name: kim, at: n2, side: participants, timeout: 10s}
  - {name: zoe, at: n3, side: participants, timeout: 10s}
  - {name: auditor, at: n3, side: auditor, timeout: 1s}
initial: {ann: 100, kim: 100, zoe: 100}
workload:
  script:
    - {at: 1s, client: teller, transfer: {from: ann, to: kim, amount: 5}}
    # The one that is in the way of the crash.
    - {at: 5s, client: teller, transfer: {from: kim, to: zoe, amount: 30}}
    - {at: 6s, client: kim, read: kim}
    - {at: 6s, client: zoe, read: zoe}
    - {at: 7500ms, client: kim, read: kim}
    - {at: 9s, client: zoe, transfer: {from: zoe, to: kim, amount: 1}}
    - {at: 18s, client: teller, transfer: {from: ann, to: zoe, amount: 1}}
    - {at: 11s, client: auditor, read: ann}
    - {at: 13s, client: auditor, read: ann}
    - {at: 17s, client: auditor, read: ann}
    - {at: 18500ms, client: auditor, read: kim}
    - {at: 20s, client: auditor, read: zoe}
until: 30s
deadline: 1s
liveness: {within: 10s}
# Only crashes: here a silent node really is dead.
swarm: {faults: [crash], from: 1s, until: 15s, down: 3}

runs:
  waiting:
    title: the coordinator crashes when all have voted and nobody has been told
    timeline:
      - {at: 5s, say: "The teller asks n1 to move 30 from kim (on n2) to zoe (on n3). Both vote YES, and lock the accounts."}
      - {at: 5080ms, say: "n1 crashes before it has received the votes."}
      - {at: 5080ms, crash: n1, keep: all}
      - at: 5500ms
        ask: "n2 and n3 have promised to commit if told to. What may they do without n1?"
        answer: "Abort. Neither has precommitted, so n1 cannot have committed: it commits only once it knows that all have precommitted."
      - {at: 7500ms, say: "One of them has asked the other for its state, and both have aborted. The accounts are free; n1 is still down."}
      - {at: 14s, say: "n1 comes back, asks, and is told."}
      - {at: 14s, restart: n1}

  two-phase:
    title: the same with two-phase commit
    protocol: twopc
    timeline:
      - {at: 5s, say: "The teller asks n1 to move 30 from kim (on n2) to zoe (on n3). Both vote YES, and lock the accounts."}
      - {at: 5080ms, say: "n1 crashes before it has received the votes."}
      - {at: 5080ms, crash: n1, keep: all}
      - at: 5500ms
        ask: "n2 and n3 have promised to commit if told to. What may they do without n1?"
        answer: "Nothing. n1 may have decided either way, and told the client. They wait, and so does everybody who needs the accounts."
      - {at: 14s, say: "n1 comes back, and decides."}
      - {at: 14s, restart: n1}

  precommitted:
    title: the coordinator crashes when all have precommitted
    timeline:
      - {at: 5s, say: "The teller asks n1 to move 30 from kim (on n2) to zoe (on n3). Both vote YES, and are told that all have: they precommit."}
      - {at: 5180ms, say: "n1 crashes before it knows that they have."}
      - {at: 5180ms, crash: n1, keep: all}
      - at: 5500ms
        ask: "The teller does not know the outcome of its transfer, and n1 crashed before deciding. What do n2 and n3 do?"
        answer: "Commit. A node that has precommitted knows that all voted YES, and that no node still alive can have aborted."
      - {at: 7500ms, say: "They have committed. The accounts are free; n1 is still down."}
      - {at: 14s, say: "n1 comes back, asks, and is told."}
      - {at: 14s, restart: n1}

  all-die:
    title: all nodes crash, and the others wait for the last to fail
    timeline:
      - {at: 5s, say: "The teller asks n1 to move 30 from kim (on n2) to zoe (on n3). Both vote YES."}
      - {at: 5080ms, say: "n1 crashes before it has received the votes. The other two crash a second later, before they time out."}
      - {at: 5080ms, crash: n1, keep: all}
      - {at: 5980ms, crash: n2, keep: all}
      - {at: 5990ms, crash: n3, keep: all}
      - {at: 7s, say: "n1 and n2 come back. All they know is that they voted YES."}
      - {at: 7s, restart: [n1, n2]}
      - at: 10s
        ask: "n1 and n2 can reach each other. Why do they not abort, as two waiting nodes did in the first run?"
        answer: "n3 may have been the last to fail: it may have gone on without them and decided. They failed earlier, so their states do not count."
      - {at: 14s, say: "n3 comes back. Now every node that may have failed last is present, none has precommitted, and they abort."}
      - {at: 14s, restart: n3}

expect:
  all:
    linearizable: holds
    happens:
      - {fault: crash, phrase: the coordinator crashes}
      - {operation: transfer, client: teller, outcome: info, phrase: the teller does not learn the outcome of the transfer}
      - {operation: transfer, client: teller, outcome: ok, count: ">= 2", phrase: transfers succeed before and after}
  waiting:
    waits: [{side: participants, longest: "< 2s"}]
    happens:
      - {note: elected, during: crash, phrase: another node takes over as coordinator}
      - {note: decided, text: abort, during: crash, count: 2, phrase: both participants abort while the coordinator is down}
      - {operation: transfer, side: participants, during: crash, outcome: ok, phrase: "the accounts serve other transfers while it is down"}
      - {note: decided, text: abort, node: n1, during: after, phrase: the coordinator is told when it is back}
  two-phase:
    waits: [{side: participants, longest: ">= 6s"}]
    happens:
      - {note: blocked, during: crash, phrase: others run into the locks of the transaction in doubt}
      - {note: decided, node: n2, during: crash, count: 0, phrase: n2 cannot decide while the coordinator is down}
  precommitted:
    waits: [{side: participants, longest: "< 2s"}]
    happens:
      - {note: elected, during: crash, phrase: another node takes over as coordinator}
      - {note: decided, text: commit, node: n2, during: crash, phrase: n2 commits while the coordinator is down}
      - {note: decided, text: commit, node: n3, during: crash, phrase: n3 commits while the coordinator is down}
      - {operation: transfer, side: participants, during: crash, outcome: ok, phrase: "the accounts serve other transfers while it is down"}
      - {note: decided, text: commit, node: n1, during: after, phrase: the coordinator is told when it is back}
  all-die:
    waits: [{side: participants, longest: ">= 4s"}]
    happens:
      - {note: stuck, text: the last process to fail is still down, phrase: the nodes that are back wait for the last to fail}
      - {note: decided, text: abort, during: after, count: ">= 3", phrase: all abort once it is back}
