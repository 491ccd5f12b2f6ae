name: paxos-lost-prepares
title: Acceptors vote in ballots whose first message they never received
about: |
  Seven impatient nodes all want to lead, and clients keep them busy, on links that lose
  every fourth message and delay many others. So now and then an acceptor is asked to
  vote in a ballot before it has heard of it, and then to promise an older one. Voting
  in a ballot counts as promising it.
source: Lamport, Paxos Made Simple (2001), section 2.2

protocol: paxos
parameters: {electionTimeout: 1, prevote: off, backoff: off}
cluster: {nodes: 7, tick: 100ms}
links: {delay: {uniform: [1ms, 40ms]}, loss: 25%, reorder: {chance: 40%, delay: {uniform: [50ms, 400ms]}}}
clients:
  - {name: a, count: 3, at: n1, timeout: 500ms, retry: all}
  - {name: b, count: 3, at: n3, timeout: 500ms, retry: all}
  - {name: c, count: 3, at: n5, timeout: 500ms, retry: all}
workload:
  random: {from: 1s, until: 57s, rate: 5/s, keys: 10, mix: {read: 1, write: 3}}
timeline:
  - {at: 1s, say: "Nodes declare each other dead before an answer can arrive, and one leader follows another."}
  - at: 2s
    ask: "An acceptor has voted in ballot 9, although it never received that ballot's first message. Now it is asked to promise ballot 8. May it?"
    answer: "No. The leader of ballot 8 would not hear of the vote in ballot 9, and might get another value chosen."
  - {at: 56s, links: {loss: 0%, reorder: 0%, delay: {uniform: [1ms, 10ms]}}, for: 4s}
  - {at: 56s, say: "The network calms down."}
until: 60s
deadline: 1s
check: {from: 300ms} # after the first election; later, open client requests slow the search
swarm: {faults: [crash], from: 1s, until: 55s, every: [1s, 5s], last: [200ms, 2s]}

expect:
  all:
    agreement: holds
    promise: holds
    linearizable: holds
    happens:
      - {note: leading, count: ">= 10", phrase: one leader follows another}
      - {operation: write, outcome: ok, count: ">= 20", phrase: writes succeed all the same}
