name: payments
title: Payments between three regions, each with its own accounts
regions: {east: 1, west: 1, europe: 1}
round-trips: {east <-> west: 64ms, east <-> europe: 80ms, west <-> europe: 140ms}
parameters: {ranges: "h,p"}
initial: {ann: 900, bob: 900, ivy: 900, joe: 900, pia: 900, sam: 900}
workload: {random: {from: 2s, rate: 1/s, keys: [ann, bob, ivy, joe, pia, sam], mix: {transfer: 1}}}
runs:
  xa: {title: Two-phase commit, protocol: twopc}
  three: {title: Classic 3PC, protocol: threepc}
  paxos: {title: Paxos Commit, protocol: paxoscommit}
  saga: {title: Saga, protocol: bank, parameters: {transfers: saga}}
failures:
  east-down: {at: 10s, crash: east, for: 10s}
  europe-cut-off: {at: 10s, partition: {isolate: europe}, for: 10s}
targets: {transfer-latency: 300ms, all-or-nothing: true, isolation: serializable}
