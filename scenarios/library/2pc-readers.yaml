name: 2pc-readers
title: A read-only participant is finished once it has voted
about: |
  Three branches of a bank keep their own accounts. A head office moves money between
  two of them and, in the same transaction, reads an account of the third. The third
  branch changes nothing, so the outcome does not matter to it: it releases its locks
  when it votes, writes nothing, and is told nothing more. If the head office then
  crashes, two branches are in doubt and the third is not. This stays serializable
  because nobody is asked to vote before all have taken their locks. And a transaction
  with only one participant needs no vote at all.
source: Mohan, Lindsay and Obermarck, Transaction Management in the R* Distributed Database Management System (TODS 1986), section 3.3; Bernstein, Hadzilacos and Goodman, 1987, section 7.4

protocol: twopc
# North owns the keys below h, South those from h, West those from p, Head those from t: none here.
parameters: {ranges: "h,p,t"}

cluster:
  nodes: [North, South, West, Head]
  tick: 200ms
links:
  delay: {uniform: [5ms, 20ms]}
clients:
  - {name: a, at: North, retry: all}
  - {name: b, at: South, retry: all}
  - {name: c, at: Head}
  - {name: teller, at: West}
initial: {anna: 100, bert: 100, john: 100, kate: 100, rosa: 100, saul: 100}
until: 30s
deadline: 1s
swarm: {faults: [partition, crash, pause, slow, clock, disk, links], from: 1s, until: 15s, down: 2}

workload:
  random:
    - {from: 1s, until: 25s, rate: 90/m, clients: [a, b, c], keys: [anna, bert, john, kate, rosa, saul], mix: {transfer: 2, read: 1}, also-read: 60%}
    - {from: 1s, until: 25s, rate: 30/m, clients: [teller], keys: [anna, bert], mix: {transfer: 1}}
timeline:
  - {at: 0s, say: "Six accounts, two at each branch. Most transfers also read a third account, often at a third branch."}
  - {at: 4s, crash: Head, on-fsync: 3, keep: none}
  - at: 5s
    ask: "A read-only branch crashes just after its vote, and forgets that it ever took part. Is anything lost?"
    answer: "No. Its part was over when it voted: it has nothing to apply and nothing to undo."
  - {at: 6s, say: "Why: once a branch has voted read-only, it is no longer involved in the transaction."}
  - {at: 8s, restart: Head}
  - {at: 10s, crash: West}
  - {at: 12s, restart: West}
  - {at: 14s, crash: North, on-fsync: 4, when: after, keep: all}
  - {at: 17s, restart: North}
  - {at: 21s, say: "Try in `step`: crash West (c) at 5 s, five seconds early. Is everybody else served?"}

runs:
  reader:
    title: the coordinator crashes, and the read-only branch is free
    clients:
      - {name: ann, at: North, timeout: 20s}
      - {name: walt, at: West, timeout: 20s}
      - {name: clerk, at: Head, timeout: 20s}
      - {name: teller, at: Head, timeout: 20s}
    initial: {anna: 100, bert: 100, john: 100, rosa: 100}
    workload:
      random: []
      script:
        - {at: 2s, client: teller, transfer: {from: anna, to: bert, amount: 5}}
        - {at: 3s, client: clerk, transfer: {from: anna, to: john, amount: 10, also-read: rosa}}
        - {at: 6s, client: clerk, transfer: {from: anna, to: john, amount: 20, also-read: rosa}}
        - {at: 7s, client: ann, read: anna}
        - {at: 7s, client: walt, read: rosa}
        - {at: 20s, client: ann, read: anna}
        - {at: 20s, client: walt, read: rosa}
    timeline:
      - {at: 0s, say: "Anna's account and Bert's are at North, John's at South, Rosa's at West; each holds 100."}
      - {at: 1900ms, say: "Head moves 5 from Anna to Bert. Only North takes part, so North decides alone: one round trip and one forced write."}
      - {at: 2900ms, say: "Head moves 10 from Anna to John and reads Rosa's account. All three take their locks first; only then are they asked to vote."}
      - {at: 5s, say: "Head will crash during its next forced write, which is its next decision."}
      - {at: 5s, crash: Head, on-fsync: 1, keep: none}
      - {at: 5900ms, say: "Head moves 20 from Anna to John and reads Rosa's account. North and South vote YES, West votes read-only. Head crashes."}
      - at: 6900ms
        ask: "Ann reads Anna's account at North, Walt reads Rosa's at West. Who has to wait?"
        answer: "Ann: North is in doubt. Walt is answered at once: West released its lock when it voted, for it has nothing to apply."
      - {at: 9s, say: "Why: whatever Head decided, Rosa's account stays as it was. All locks had been taken by then, so nobody can have changed it too early."}
      - {at: 16s, say: "Head is back, has no record of a decision, and answers: aborted. North and South are told; West never asks."}
      - {at: 16s, restart: Head}
      - {at: 21s, say: "Try in `step`: go to 6.5 s and crash West (c), too, after it has voted. Who notices?"}

  bank:
    title: transfers that read a third account while nodes crash, with presumed abort
    parameters: {snapshot_every: 50}
    links: {loss: 2%, duplicate: 2%, reorder: 5%}
    liveness: {within: 8s}

  bank-commit:
    title: the same with presumed commit
    parameters: {snapshot_every: 50, presume: commit, inquiry: cooperative}
    links: {loss: 2%, duplicate: 2%, reorder: 5%}
    liveness: {within: 8s}

expect:
  all:
    linearizable: holds
    conservation: holds
    happens:
      - {fault: crash}
      - {note: voted, text: read-only, phrase: a participant votes read-only}
  reader:
    in-doubt: {longest: ">= 9s", lock-time: ">= 18s", bystanders: 1}
    availability: {North: 0%, West: 100%}
    waits:
      - {side: North, longest: ">= 8s"}
      - {side: West, longest: "< 500ms"}
    happens:
      - {note: voted, text: read-only, node: West, count: 2, phrase: West votes read-only}
      - {operation: transfer, client: teller, outcome: ok, phrase: the transfer inside North commits in one phase}
      - {operation: transfer, client: clerk, outcome: ok, count: 1, phrase: a transfer that reads a third account commits}
      - {operation: read, client: ann, value: 85, count: 2, phrase: 20 have not left Anna's account}
  bank:
    happens:
      - {operation: transfer, client: teller, outcome: ok, phrase: transfers inside one branch commit in one phase}
      - {operation: transfer, outcome: ok, count: ">= 10", phrase: transfers succeed}
  bank-commit:
    happens:
      - {operation: transfer, client: teller, outcome: ok, phrase: transfers inside one branch commit in one phase}
      - {operation: transfer, outcome: ok, count: ">= 10", phrase: transfers succeed}
