name: audit
title: A nightly job finds what was lost, and repairs it
about: |
  Boxes move from the stock to shipping in two plain steps, and the shop crashes between
  the two steps three times. A job compares the books of both databases. If one database
  has booked its half of a transfer and the other still has not by the next comparison,
  the job books the missing half. Every company that moves money has such a job,
  whatever else it does: it is called reconciliation. When GitHub's databases diverged
  for 43 seconds in 2018, the repair took more than 24 hours.
source: GitHub, October 21 post-incident analysis (2018); Pat Helland, Dave Campbell, Building on quicksand (CIDR 2009)

topics:
  compensation: "A nightly comparison of the books finds every difference and repairs it, hours later. After 43 seconds without a link GitHub needed a day for it."
protocol: none
applications: {teller: shop, bank: [stock, shipping], auditor: job}
parameters: {transfers: steps, audit: 10}
cluster: {tick: 200ms}
links: {delay: 100ms, client-delay: 1ms}
clients: [{name: clerk, at: shop}]
initial: {shelf: 100, truck: 0}
workload:
  script:
    - {at: 1s, client: clerk, transfer: {from: shelf, to: truck, amount: 1}}
    - {at: 3s, client: clerk, transfer: {from: shelf, to: truck, amount: 2}}
    - {at: 5s, client: clerk, transfer: {from: shelf, to: truck, amount: 3}}
    - {at: 7s, client: clerk, transfer: {from: shelf, to: truck, amount: 4}}
    - {at: 9s, client: clerk, transfer: {from: shelf, to: truck, amount: 5}}
timeline:
  - {at: 1s, say: "Five transfers, two seconds apart. The shop crashes in the middle of three of them."}
  - {at: 3150ms, crash: shop}
  - {at: 4s, restart: shop}
  - {at: 5150ms, crash: shop}
  - {at: 6s, restart: shop}
  - {at: 9150ms, crash: shop}
  - {at: 10s, restart: shop}
  - at: 10s
    ask: "Transfers of 2, 3 and 5 boxes have left the shelf and are not on the truck. The shop has forgotten all three. How can anybody find out?"
    answer: "By comparing the books. Each half of a transfer names the other, so a half without its counterpart is easy to spot."
  - {at: 15s, say: "The job acts only when it has seen the same gap twice, because a transfer may still be in progress. So a repair takes between two and four seconds here."}
until: 25s
check: {from: 8900ms}
swarm: {faults: [crash], from: 1s, until: 12s, down: 1, every: [50ms, 500ms], last: [100ms, 1s]}

expect:
  main:
    linearizable: any
    conservation: violated
    booked-once: holds
    settled: holds
    happens: [{note: found-missing, count: 3, phrase: the job finds a lost half}]
