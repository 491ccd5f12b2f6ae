name: ca-without-p
title: Can a pair of databases be CA?
about: |
  CAP is often told as "pick two of three". So why not pick consistency and availability?
  Here two databases copy every write to each other before they answer. One seat is left
  on a flight, and anna and ben both want it.
conclusion: >-
  Partitions cannot be ruled out, so a system that is called CA still gives up C or A when
  one comes.
source: Brewer, CAP Twelve Years Later (2012)
code:
  - protocols/primarybackup/replication.go Node.advanceCommit
  - protocols/primarybackup/takeover.go Node.onPrimarySilent
  - protocols/primarybackup/takeover.go Node.onBackupSilent
  - protocols/primarybackup/replication.go Sync.handle

level: values
protocol: primarybackup
parameters: {replication: sync, reads: confirmed, takeover_after: 5}
cluster: {nodes: [A, B]}
links: {delay: 10ms, client-delay: 1ms}
clients:
  - {name: anna, at: A, timeout: 1s}
  - {name: ben, at: B, timeout: 1s}
initial: {seat: free}
workload:
  script:
    - {at: 3s, client: anna, cas: seat, from: free, to: anna}
    - {at: 3500ms, client: ben, cas: seat, from: free, to: ben}
    - {at: 7s, client: anna, read: seat}
until: 8s
deadline: 500ms

runs:
  no-cut:
    title: the link works
    topics:
      CA without P: "CA is what every system offers as long as its network works."
    parameters: {wait: all}
    timeline:
      - at: 3400ms
        say: "anna books with a compare-and-set (cas): \"if the seat is free, make it mine\". The primary, A, confirms once B has stored the booking."
        shows: [{receive: Ack, node: A}, {return: anna, outcome: ok}]
        state: {A: {data: {seat: anna}}, B: {data: {seat: anna}}}
      - on: {return: ben}
        say: "B forwards ben's request to A, and ben learns that the seat is taken. So far the pair is consistent and available."
        shows: [{send: Forward, from: B}]
        state: {A: {data: {seat: anna}}}
  stalls:
    title: the link is cut, and both wait
    topics:
      CA without P: "The link is cut, and a pair that insists on both copies stops."
    parameters: {wait: all}
    timeline:
      - {at: 1s, partition: [[A], [B]]}
      - ask: "Start again, with the link cut. Both databases are running. Who gets a confirmation?"
        choices:
          - text: "anna, who asks the primary"
            why: "A must first store the booking on B."
          - text: "Both"
            why: "Neither database may confirm alone."
          - text: "Nobody"
            correct: true
            why: "Every write needs both databases."
      - on: {return: ben}
        say: "Neither booking is confirmed. The pair has given up availability. A crash of either database would stop it, too."
        shows: [{return: anna, outcome: info}]
        never: [{return: any, outcome: ok}]
      - {at: 5s, heal: all}
  diverges:
    title: each goes on alone
    beside: stalls
    topics:
      CA without P: "Or each side assumes that the other is dead, and the seat is sold twice. The choice cannot be avoided."
    parameters: {wait: alive, takeover: timeout}
    check: {idle: 3}
    timeline:
      - {at: 1s, partition: [[A], [B]]}
      - ask: "To survive a crash, each database on the right goes on alone if the other is silent for about a second. The link is cut again. Who gets a confirmation there?"
        choices:
          - text: "Only anna, who is first"
            why: "B never hears of her booking."
          - text: "Both"
            correct: true
            why: "A cut link looks exactly like a crash of the other side."
          - text: "Nobody"
            why: "Neither database waits for the other any longer."
      - on: {note: leading, node: B}
        say: "B takes A for dead, and becomes primary. A is still primary, too. This is called split brain."
        state: {A: {role: primary}, B: {role: primary}}
      - on: {return: ben, outcome: ok}
        say: "On the right, A confirms the seat to anna, and B to ben. That pair has given up consistency, and the other availability."
        shows: [{return: anna, outcome: ok}]
        state: {A: {data: {seat: anna}}, B: {data: {seat: ben}}}
      - {at: 5s, heal: all}
      - on: {return: anna, value: ben}
        say: "The link is healed, and A has discarded anna's confirmed booking. Nobody can choose to have no partitions. \"CA\" only means that you have not looked at what happens in one."
        shows: [{truncate: A}]

expect:
  no-cut:
    linearizable: holds
    availability: {A: 100%, B: 100%}
    happens: [{operation: cas, outcome: ok, count: 2}]
  stalls:
    linearizable: holds
    availability: {A: 0%, B: 0%}
  diverges:
    linearizable: violated
    availability: {A: 100%, B: 100%}
    happens: [{operation: cas, during: partition, outcome: ok, count: 2}]
