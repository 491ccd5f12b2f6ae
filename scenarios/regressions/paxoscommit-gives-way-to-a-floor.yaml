# seed: 2150
#
# Pauses have doubled a manager's timeout twice. An acceptor then refuses its ballot because of a
# floor, which is left over from another transaction. The manager gave way to that ballot, which
# nobody leads, and stayed in doubt for another eight seconds.
name: paxoscommit-gives-way-to-a-floor
title: A manager is refused by an acceptor's floor, and leads a higher ballot at once
about: Seed 2150 of a sweep of commit-lost-disk, after shrinking.
source: sweep of the library
protocol: paxoscommit
parameters: {ranges: "h,p"}
cluster: {nodes: [North, South, Head], tick: 200ms, disk: {latency: {uniform: [1.309ms, 5.236ms]}}}
links: {client-delay: {uniform: [100µs, 500µs]}, client-loss: 25934ppm, delay: {lognormal: {median: 8.047ms, sigma: 0.238}}, duplicate: 300000ppm}
clients: [{at: North, timeout: 3s}, {at: South, timeout: 3s}, {at: Head, timeout: 3s}]
initial: {anna: 100, bert: 100, john: 100, kate: 100, paul: 100, rosa: 100}
workload:
  script:
    - {at: 1.088963778s, client: c2, transfer: {from: paul, to: kate, amount: 1}}
    - {at: 2.073567488s, client: c2, transfer: {from: anna, to: john, amount: 8}}
    - {at: 2.196470412s, client: c3, transfer: {from: rosa, to: anna, amount: 9}}
    - {at: 2.397440031s, client: c2, transfer: {from: rosa, to: bert, amount: 1}}
    - {at: 2.503949447s, client: c2, transfer: {from: paul, to: bert, amount: 6}}
    - {at: 2.595419719s, client: c2, transfer: {from: bert, to: kate, amount: 1}}
    - {at: 2.772523466s, client: c2, transfer: {from: anna, to: paul, amount: 4}}
timeline:
  - {at: 2s, pause: North, for: 1.335142s}
  - {at: 3.341289s, pause: Head, for: 2.766923s}
  - {at: 4.57304s, partition: [[South], [Head, North]], for: 2.712676s}
  - {at: 4.965224s, partition: {bridge: South}, for: 2.270846s}
  - {at: 6.209363s, pause: North, for: 2.927712s}
  - {at: 8.803816s, partition: [[South], [North, Head]], for: 1.190615s}
  - {at: 9.166347s, partition: [[North], [Head, South]], for: 417.414ms}
  - {at: 9.73738s, pause: North, for: 1.625049s}
  - {at: 9.949661s, partition: [[South, North], [Head]], for: 1.815668s}
  - {at: 10.611363s, partition: [[North], [South, Head]], for: 1.282546s}
until: 24s
expect:
  all: {ac5: holds, linearizable: holds}
