# seed: 1
#
# The time-out is 40 ms, and a round trip takes 40 to 70 ms. Each backup
# coordinator abandoned its ballot before a reply could arrive, and retried with a higher
# ballot that timed out just as soon. A transaction stayed in doubt for ever and kept its
# locks, although all nodes were up and connected. Now the timeout doubles with each answer
# that comes too late. (With quorums three-phase commit had the same error.)
name: commit-round-trips-longer-than-time-outs
title: Time-outs that are too short delay a decision and do not prevent it
source: odd parameters, tried by hand; Dwork, Lynch and Stockmeyer, Consensus in the presence of partial synchrony (JACM 1988)

cluster: {nodes: 3, tick: 20ms}
links: {delay: {uniform: [20ms, 35ms]}}
clients:
  - {name: t1, at: n1, timeout: 3s}
  - {name: t2, at: n2, timeout: 3s}
initial: {ann: 30, kim: 30, zoe: 30}
workload:
  script:
    - {at: 1s, client: t2, transfer: {from: ann, to: kim, amount: 1}}
    - {at: 5s, client: t1, read: ann}
    - {at: 5s, client: t2, read: kim}
until: 20s
liveness: {within: 10s}

runs:
  paxos-commit:
    protocol: paxoscommit
    parameters: {ranges: "h,p", timeout: 2}
    timeline: [{at: 1090ms, crash: n2, keep: all}, {at: 1500ms, restart: n2}]
  e3pc:
    protocol: threepc
    parameters: {ranges: "h,p", timeout: 2, termination: e3pc}
    timeline: [{at: 1040ms, crash: n2, keep: all}, {at: 1500ms, restart: n2}]

expect:
  all:
    linearizable: holds
    ac5: holds
    happens:
      - {operation: read, outcome: ok, count: 2, phrase: the locks are free again}
