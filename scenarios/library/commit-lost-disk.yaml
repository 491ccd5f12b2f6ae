name: commit-lost-disk
title: Atomic commitment goes on without the node that lost its disk
about: |
  A disk is lost, and with it balances, votes and whatever an acceptor had accepted.
  Nobody has a copy of the balances, so the node halts and reports the loss. The others
  go on with the accounts they own. With three-phase commit and Paxos Commit they also
  decide the transactions that the lost node coordinated, as if it were dead; it counts
  in no quorum whose promises it has forgotten.
source: Gray and Lamport, Consensus on Transaction Commit, 2006; Chandra, Griesemer and Redstone, Paxos Made Live, 2007, section 5.1

# North owns the keys below h, South those from h, Head those from p.
parameters: {ranges: "h,p"}
cluster:
  nodes: [North, South, Head]
  tick: 200ms
  disk: {latency: {constant: 1ms}}
links: {delay: {uniform: [1ms, 10ms]}}
clients: [{at: North, timeout: 3s}, {at: South, timeout: 3s}, {at: Head, timeout: 3s}]
initial: {anna: 100, bert: 100, john: 100, kate: 100, paul: 100, rosa: 100}
workload:
  random: {from: 1s, until: 16s, rate: 10/s, keys: [anna, bert, john, kate, paul, rosa], mix: {transfer: 2, read: 1}}
timeline:
  - {at: 1s, say: "Six accounts, two at each of North, South and Head. Money moves between them."}
  - {at: 6s, disk: South, lost: true}
  - at: 6500ms
    ask: "South has lost its disk, with two accounts and everything it had promised. What may South do with an empty disk?"
    answer: "Nothing. It would vote again on transactions it has already voted on, and report that john has no money."
  - {at: 7s, restart: South}
  - {at: 12s, say: "North and Head go on. Transactions that involve South are refused, or wait."}
swarm: {faults: [crash, pause, links, partition], from: 2s, until: 12s, down: 1}
until: 24s
liveness: {within: 8s}

runs:
  2pc: {protocol: twopc}
  3pc: {protocol: threepc, parameters: {termination: e3pc}}
  paxoscommit: {protocol: paxoscommit}

expect:
  all:
    linearizable: holds
    ac1: holds
    in-doubt-locks: holds
    liveness: holds
    happens:
      - {note: halted, node: South, phrase: South reports that its disk is lost}
