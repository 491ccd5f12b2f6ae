name: paxos-stale-evidence
title: An old answer, an old vote or half a promise must not stand in for the real one
about: |
  A node of Paxos often has something at hand that looks like the evidence it needs. It
  may be a read index that it asked for before it crashed, a vote of an earlier ballot in
  the place of a damaged one, or the first part of a promise that is too large for one
  message. In each case it has to wait for the real thing.
source: Ongaro, Consensus, 2014, section 6.4; Alagappan et al., Protocol-Aware Recovery for Consensus-Based Storage, FAST 2018

protocol: paxos
cluster: {nodes: 3, tick: 100ms}
links: {delay: {uniform: [1ms, 4ms]}}
clients: [{name: a, at: n1, timeout: 1s}, {name: b, at: n2, timeout: 1s}, {name: c, at: n3, timeout: 1s}]
until: 10s

runs:
  read-index:
    title: a read index arrives after the node that asked for it has restarted
    parameters: {electionTimeout: 15}
    workload:
      script:
        - {at: 2s, client: a, write: x, value: old}
        - {at: 3100ms, client: b, read: x}
        - {at: 3300ms, client: a, write: x, value: new}
        - {at: 3600ms, client: b, read: x}
        - {at: 9s, client: b, read: x}
    timeline:
      - {at: 3s, say: "Messages to n2 take a second. It asks for a read index, and restarts before the answer arrives."}
      - {at: 3s, links: {delay: 1s}, between: [n1 -> n2, n3 -> n2], for: 2s}
      - {at: 3200ms, crash: n2}
      - {at: 3220ms, restart: n2}
      - at: 4s
        ask: "The index arrives, and a new read is waiting. May n2 use it?"
        answer: "No. It is older than a write that was acknowledged before the new read began."
      - {at: 4s, say: "A read index counts only in the incarnation of the node that asked for it."}
    swarm: {faults: [crash, links], from: 2s, until: 7s, every: [50ms, 400ms], last: [10ms, 1s]}
  damaged-vote:
    title: the only readable vote is of an earlier ballot
    parameters: {electionTimeout: 3}
    workload:
      script:
        - {at: 2010ms, client: a, write: x, value: abandoned}
        - {at: 4s, client: b, write: x, value: chosen}
        - {at: 7s, client: c, read: x}
        - {at: 9900ms, client: c, read: x}
    timeline:
      - {at: 2s, say: "n1 is cut off. If it leads, it votes for a value alone, and the others choose another one."}
      - {at: 2s, partition: {isolate: n1}, for: 3s}
      - {at: 5s, crash: all, keep: all}
      - {at: 5s, disk: n3, rot: 20}
      - {at: 5100ms, restart: [n1, n3]}
      - at: 5500ms
        ask: "n3 cannot read its vote, but n1 has one for the same slot. May they use that?"
        answer: "No. The damaged vote was of a later ballot, so another value may have been chosen. They wait for n2."
      - {at: 5500ms, say: "A damaged vote is replaced only by one whose ballot is at least as high."}
      - {at: 8s, restart: n2}
  large-promise:
    title: a promise has more votes than fit into a message
    workload:
      random: {from: 2s, until: 2400ms, rate: 3/s, keys: [x], mix: {write: 1}, size: 270000}
      script: [{at: 8s, client: c, write: y, value: small}, {at: 9s, client: b, read: y}]
    timeline:
      - {at: 2s, say: "The leader's messages reach only one follower, whose answers are slow. Then the leader crashes."}
      - {at: 2s, partition: {cut: [n1 -> n2]}, for: 1s}
      - {at: 2s, links: {delay: 400ms}, between: [n3 -> n1], for: 600ms}
      - {at: 2600ms, crash: n1}
      - at: 2700ms
        ask: "n3 sends its votes in several parts. When does its promise count?"
        answer: "Only with the last part. Otherwise the new leader would treat the remaining slots as free."
      - {at: 2700ms, say: "A promise is worth nothing without all the votes that come with it."}
      - {at: 6s, restart: n1}

expect:
  all:
    linearizable: holds
    happens:
      - {fault: crash}
      - {note: leading}
