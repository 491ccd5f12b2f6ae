name: 2pc-coordinator-crash
title: Two-phase commit blocks while its coordinator is down
about: |
  Two branches of a bank keep their own accounts, and a head office moves money between
  them by two-phase commit. Once a branch has voted YES it may neither commit nor abort
  on its own. Then the head office crashes. Nothing is wrong with either branch, yet
  both accounts stay locked until the head office is back: this is the window in which
  two-phase commit blocks.
source: Gray, Notes on Data Base Operating Systems, 1978; Skeen, Nonblocking Commit Protocols, 1981

protocol: twopc
# North owns the keys below h, South those from h, Head those from p: none here.
parameters: {ranges: "h,p"}

cluster:
  nodes: [North, South, Head]
  tick: 200ms
links:
  delay: {uniform: [5ms, 20ms]}
clients:
  - {name: ann, at: North, timeout: 20s}
  - {name: bob, at: South, timeout: 20s}
  - {name: clerk, at: Head, timeout: 20s}
initial: {anna: 100, john: 100}
until: 30s
deadline: 1s
swarm: {faults: [partition, crash, pause, slow, clock, disk, links], from: 1s, until: 15s, down: 2}

workload:
  script:
    - {at: 2s, client: clerk, transfer: {from: anna, to: john, amount: 10}}
    - {at: 3s, client: ann, read: anna}
    - {at: 6s, client: clerk, transfer: {from: anna, to: john, amount: 20}}
    - {at: 7s, client: ann, read: anna}
    - {at: 8s, client: bob, read: john}
    - {at: 20s, client: ann, read: anna}
    - {at: 20s, client: bob, read: john}
timeline:
  - {at: 0s, say: "Anna's account is at North, John's at South; each holds 100. Head moves money between them."}
  - {at: 1900ms, say: "Head moves 10 from Anna to John: it asks both branches to vote, both say YES, Head forces its decision to disk and tells both."}
  - {at: 5s, say: "Head will crash during its next forced write, which is its next decision. The decision is lost."}
  - {at: 5s, crash: Head, on-fsync: 1, keep: none}
  - {at: 5900ms, say: "Head moves 20 from Anna to John. North and South vote YES."}
  - at: 6900ms
    ask: "Ann wants to read her account at North, which has voted YES. What can North answer?"
    answer: "Nothing. The balance is either 90 or 70, and only Head knows which. The account stays locked."
  - {at: 9s, say: "Why: North has promised to follow Head's decision. If it decided alone, it might contradict Head."}
  - {at: 16s, say: "Head is back. It finds no decision on its disk, so it answers every inquiry with: aborted."}
  - {at: 16s, restart: Head}
  - {at: 21s, say: "Try in `step`: restart Head (c) soon after its crash. How long are the accounts locked now?"}

runs:
  no-crash:
    title: Head does not crash, and nobody waits
    timeline:
      - {at: 0s, say: "Anna's account is at North, John's at South; each holds 100. Head moves money between them."}
      - {at: 5900ms, say: "Head moves 20 from Anna to John. Both branches are in doubt only for one round trip and two forced writes."}
      - at: 6900ms
        ask: "Ann reads her account at North a second later. Does she have to wait?"
        answer: "No. North has learned the decision and released the locks."
      - {at: 8s, say: "Why: locks are held from the YES vote until the decision arrives. Here that is short; a crash of Head makes it long."}
      - {at: 9s, say: "Try in `step`: crash Head (c) just after North has voted YES. What is Ann told?"}

  undecided:
    title: Head crashes before it has decided, and is back ten seconds later
    check: {clients: 3}

  decided:
    title: Head crashes with its decision on disk, before it has told anybody
    timeline:
      - {at: 0s, say: "Anna's account is at North, John's at South; each holds 100. Head moves money between them."}
      - {at: 5s, say: "Head will crash as soon as its next decision is on disk."}
      - {at: 5s, crash: Head, on-fsync: 1, when: after, keep: all}
      - at: 6900ms
        ask: "The transfer is committed: Head's disk says so. Do North and South know?"
        answer: "No. To them it looks exactly as if Head had crashed before deciding. They wait."
      - {at: 16s, say: "Head is back, finds its decision, and repeats it until both have acknowledged it."}
      - {at: 16s, restart: Head}
      - {at: 17s, say: "Why: the decision survived the crash on disk. Only the message was missing, and the two had to wait for it."}
      - {at: 21s, say: "Try in `step`: restart Head (c) sooner. Does that change the decision, or only the wait?"}

  never-back:
    title: Head does not come back, and the accounts stay locked
    timeline:
      - {at: 0s, say: "Anna's account is at North, John's at South; each holds 100. Head moves money between them."}
      - {at: 5s, crash: Head, on-fsync: 1, keep: none}
      - {at: 5900ms, say: "Head moves 20 from Anna to John. Both vote YES, and Head crashes before it tells anybody."}
      - at: 15s
        ask: "Could North and South agree to abort, now that they have waited so long?"
        answer: "Not safely. Head may have decided to commit, and told the clerk, before it crashed."
      - {at: 16s, say: "Why: only Head knows what it decided. North and South have been up all the time, yet they can do nothing."}
      - {at: 21s, say: "Try in `step`: restart Head (c) now. Nothing else releases the accounts: that is what blocking means."}

  heuristic:
    title: the branches give up waiting and abort, but Head had committed
    parameters: {heuristic: abort, heuristic_after: 15}
    check: {clients: 3, idle: 2}
    timeline:
      - {at: 0s, say: "Anna's account is at North, John's at South; each holds 100. Head moves money between them."}
      - {at: 5s, say: "Head will crash as soon as its next decision is on disk."}
      - {at: 5s, crash: Head, on-fsync: 1, when: after, keep: all}
      - at: 6900ms
        ask: "North and South have waited long enough and abort on their own. What can go wrong?"
        answer: "Head had decided to commit. When it is back and says so, it learns that neither branch did: heuristic damage, which people must repair."
      - {at: 16s, restart: Head}
      - {at: 17s, say: "Why: a branch that decides on its own is free again, but the transfer is no longer all or nothing."}
      - {at: 21s, say: "Try in `step`: restart Head (c) before the branches give up waiting. Is there any damage then?"}

  takes-part:
    title: Head takes part itself, and crashes after deciding but before applying the decision
    initial: {anna: 100, rosa: 100}
    workload:
      script:
        - {at: 6s, client: clerk, transfer: {from: rosa, to: anna, amount: 10}}
        - {at: 17s, client: ann, read: anna}
        - {at: 18s, client: clerk, read: rosa}
    timeline:
      - {at: 0s, say: "Anna's account is at North, Rosa's at Head; each holds 100. Head moves money between them."}
      - {at: 5s, say: "Head forces its own YES vote to disk, and then its decision. It will crash as soon as the decision is there."}
      - {at: 5s, crash: Head, on-fsync: 2, when: after, keep: all}
      - at: 10s
        ask: "The 10 have neither left Rosa's account nor reached Anna's. What must Head do when it is back?"
        answer: "It finds two records on its disk: its own YES, with the change to make, and its decision. It applies the change and tells North."
      - {at: 16s, restart: Head}
      - {at: 16500ms, say: "Why: a decision takes effect when it is forced to disk, not when the message about it arrives."}
      - {at: 19s, say: "Try in `step`: crash North (c) just before Head is back. Who waits for whom now?"}

  bank:
    title: many transfers and reads while Head crashes repeatedly
    parameters: {snapshot_every: 50}
    initial: {anna: 100, bert: 100, greg: 100, john: 100, kate: 100, mary: 100, paul: 100, rosa: 100}
    clients:
      - {name: a, at: North, retry: all}
      - {name: b, at: South, retry: all}
      - {name: c, at: Head}
      - {name: ann, at: North, timeout: 20s}
      - {name: clerk, at: Head, timeout: 20s}
    workload:
      script:
        - {at: 3600ms, client: clerk, transfer: {from: greg, to: mary, amount: 10}}
        - {at: 6s, client: ann, read: greg}
        # Four decisions to commit: Head crashes at the fourth write of its disk.
        - {at: 11100ms, client: clerk, transfer: {from: greg, to: mary, amount: 1}}
        - {at: 11800ms, client: clerk, transfer: {from: mary, to: greg, amount: 1}}
        - {at: 12500ms, client: clerk, transfer: {from: greg, to: mary, amount: 1}}
        - {at: 13200ms, client: clerk, transfer: {from: mary, to: greg, amount: 1}}
      random: {from: 1s, until: 25s, rate: 2/s, clients: [a, b, c], keys: [anna, bert, john, kate, paul, rosa], mix: {transfer: 2, read: 1}}
    timeline:
      - {at: 0s, say: "Eight accounts: three each at North and South, two at Head. Every node coordinates the transactions of its own clients."}
      - {at: 2s, say: "Watch the balances: their sum is 800, whatever crashes."}
      - {at: 3500ms, say: "Head's disk is slow. The clerk moves 10 from Greg to Mary; Head crashes while its decision is still being written."}
      - {at: 3500ms, disk: Head, slow: 3s, for: 1s}
      - {at: 4500ms, crash: Head, keep: none}
      - at: 6s
        ask: "Which transfers are held up while Head is down?"
        answer: "Those that touch Head's accounts, and those that touch an account locked by one of Head's transactions, such as Greg's and Mary's."
      - {at: 8s, restart: Head}
      - {at: 10900ms, say: "Head will crash again when its fourth forced write from now is done."}
      - {at: 11s, crash: Head, on-fsync: 4, when: after, keep: all}
      - {at: 15s, restart: Head}
      - {at: 16s, say: "Why: locks outlive the coordinator's crash, so unrelated transfers wait too. Nothing is lost, but not everybody is served."}
      - {at: 20s, say: "Try in `step`: crash South (c) as well while Head is down. Which transfers still go through?"}
    liveness: {within: 8s}

expect:
  all:
    linearizable: holds
  no-crash:
    in-doubt: {longest: "< 500ms", bystanders: 0}
    availability: {North: 100%, South: 100%, Head: 100%}
    happens:
      - {operation: transfer, outcome: ok, count: 2, phrase: both transfers succeed}
  undecided:
    in-doubt: {longest: ">= 9s", lock-time: ">= 18s", bystanders: 2}
    availability: {North: 0%, South: 0%}
    waits:
      - {side: North, longest: ">= 8s"}
      - {side: South, longest: ">= 8s"}
    happens:
      - {fault: crash, phrase: the coordinator crashes}
      - {operation: transfer, outcome: info, phrase: the clerk never learns the outcome}
      - {note: decided, text: abort, node: North, phrase: North is told to abort once Head is back}
      - {operation: read, value: 90, count: 3, phrase: "10, not 30, have left Anna's account"}
      - {operation: read, value: 110, count: 2, phrase: and 10 have arrived}
  decided:
    in-doubt: {longest: ">= 9s", lock-time: ">= 18s", bystanders: 2}
    availability: {North: 0%, South: 0%}
    happens:
      - {fault: crash}
      - {operation: read, client: ann, value: 70, count: 2, phrase: 30 have left Anna's account}
      - {operation: read, client: bob, value: 130, count: 2}
  never-back:
    in-doubt: {longest: ">= 20s", lock-time: ">= 40s", bystanders: ">= 2"}
    availability: {North: 0%, South: 0%}
    happens:
      - {fault: crash}
      - {note: decided, node: North, count: 1, phrase: North decides only the first transfer}
  heuristic:
    ac1: violated
    # A branch that crashes before the decision it was told is on its disk is in doubt
    # again, and may decide otherwise on its own.
    ac2: any
    # What a branch aborted on its own was read, and other transfers may build on it.
    linearizable: any
    conservation: any
    in-doubt: {longest: "< 8s", bystanders: 2}
    happens:
      - {note: heuristic, text: abort, count: 2, phrase: both participants abort on their own}
      - {note: heuristic-damage, node: North, phrase: North learns that it was wrong}
      - {note: heuristic-damage, node: Head, phrase: the coordinator learns of the damage}
  takes-part:
    in-doubt: {longest: ">= 9s"}
    happens:
      - {fault: crash}
      - {operation: read, client: ann, value: 110, phrase: 10 have reached Anna's account}
      - {operation: read, client: clerk, value: 90, phrase: and have left Rosa's}
  bank:
    in-doubt: {longest: ">= 4s", lock-time: ">= 8s", bystanders: ">= 1"}
    happens:
      - {fault: crash, count: 2}
      - {operation: transfer, outcome: ok, count: ">= 20"}
      - {operation: read, client: ann, value: 100, phrase: 10 have not left Greg's account}
