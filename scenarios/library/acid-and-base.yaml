name: acid-and-base
title: ACID and BASE
about: |
  A teller at n1 moves 30 from kim to zoe. kim asks n2 for her balance, and zoe asks n3.
  The network fails in the middle. A transaction waits, so that nobody sees half a
  transfer. The other way is to go on, and to finish later.
conclusion: >-
  ACID waits rather than show half a transfer. BASE answers, shows it for a while, and
  completes it later.
source: Härder and Reuter, Principles of Transaction-Oriented Database Recovery (1983); Pritchett, BASE, An Acid Alternative (2008)
code:
  - protocols/commit/twopc/termination.go Node.onDoubtTimeout
  - protocols/recipes/bank.go Bank.sendOutbox
  - protocols/recipes/database.go Database.onRequested

level: values
cluster: {nodes: 3, tick: 100ms, disk: {latency: {constant: 1ms}}}
links: {delay: 10ms, client-delay: 1ms}
initial: {kim: 100, zoe: 100}
clients: [{name: teller, at: n1}, {name: kim, at: n2}, {name: zoe, at: n3, timeout: 10s}]
workload:
  script:
    - {at: 1s, client: teller, transfer: {from: kim, to: zoe, amount: 30}}
    - {at: 2s, client: kim, read: kim}
    - {at: 3s, client: zoe, read: zoe}
    - {at: 7s, client: zoe, read: zoe}
until: 8s

runs:
  acid:
    title: "ACID: one transaction"
    protocol: twopc
    # n2 owns the keys from h, and n3 those from p.
    parameters: {ranges: "h,p"}
    timeline:
      - on: {send: Vote, count: 2}
        say: "Both databases have locked their account, and promise to obey n1. ACID means atomic (all or nothing), consistent, isolated (nobody sees half of it) and durable."
        state: {n2: {facts: {locks: kim}}, n3: {facts: {locks: zoe}}}
      - {on: {receive: Vote, count: 2}, partition: {isolate: n3}}
      - on: {return: kim, value: 70}
        ask: "n1 has committed, and kim reads 70. But n3 is cut off, and has not heard of it. What will zoe read?"
        choices:
          - text: "100"
            why: "Then 30 would be missing, and everybody could see it."
          - text: "130"
            why: "For all that n3 knows, n1 may have aborted."
          - text: "Nothing yet"
            correct: true
            why: "Her account stays locked until n3 learns the outcome."
      - at: 4500ms
        say: "zoe waits. That is the price of ACID in a partition."
        shows: [{invoke: zoe}]
        never: [{return: zoe}]
        state: {n3: {facts: {locks: zoe}}}
      - {at: 5s, heal: all}
      - on: {return: zoe, value: 130}
        say: "The network is back, and zoe reads 130. Any two balances that could be read added up to 200. To keep such a rule is the C of ACID."
  base:
    title: "BASE: two steps and an outbox"
    protocol: bank
    parameters: {ranges: "h,p", transfers: outbox}
    timeline:
      - {at: 900ms, partition: {isolate: n3}}
      - on: {return: teller, outcome: ok}
        say: "n3 is cut off again. n2 takes 30 from kim, and in the same write notes in its outbox that zoe is to get them. The teller is done. BA: basically available."
        state: {n2: {facts: {outbox: zoe+30}}}
      - on: {return: kim, value: 70}
        ask: "kim reads 70, and nothing is locked. What will zoe read?"
        choices:
          - text: "100"
            correct: true
            why: "n3 knows of no transfer, and answers at once."
          - text: "Nothing yet"
            why: "No lock makes her wait."
      - on: {return: zoe, value: 100}
        say: "70 and 100 make 170: half a transfer is visible. zoe's balance is provisional, and will change without any new request. S: soft state."
        state: {n2: {facts: {outbox: zoe+30}}}
      - {at: 5s, heal: all}
      - on: {return: zoe, value: 130}
        say: "n2 has repeated its message until it arrived, and zoe reads 130. The sum is 200 again. E: eventually consistent."
  two-cs:
    title: "The C of ACID and the C of CAP"
    protocol: primarybackup
    parameters: {replication: async, reads: local}
    timeline:
      - {at: 900ms, partition: {isolate: n3}}
      - on: {return: teller, outcome: ok}
        say: "Now one database has both accounts, and three copies. n1 makes the transfer in one transaction. The copy at n3 is cut off."
      - on: {return: kim, value: 70}
        ask: "n3 still holds 100 and 100, and zoe will read there. Which kind of consistency will that break?"
        choices:
          - text: "That of ACID"
            why: "Every copy keeps the rule: its two accounts add up to 200."
          - text: "That of CAP"
            correct: true
            why: "Her read will miss a transfer that was confirmed before."
      - on: {return: zoe, value: 100}
        say: "zoe reads 100. That is out of date, but n3 would say 100 for kim too. No copy holds half a transfer."
      - {at: 5s, heal: all}
      - on: {return: zoe, value: 130}
        say: "So one word has two meanings. The C of ACID: the data obey their rules. The C of CAP: all copies act as one, and every read is up to date."

expect:
  acid: {linearizable: holds}
  base: {linearizable: violated}
  two-cs: {linearizable: violated}
