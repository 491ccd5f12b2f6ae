name: paxos-late-ballots
title: An acceptor is asked to vote in a ballot that it has never seen
about: |
  Five impatient nodes all want to lead, on links that lose every fourth message and
  delay many others. An acceptor may be asked to accept a value in a ballot whose
  prepare message was lost. It may accept if it has promised nothing higher; but
  accepting also counts as a promise. An acceptor that forgets this will later answer an
  older ballot.
source: Lamport, Paxos Made Simple (2001), section 2.2

protocol: paxos
parameters: {electionTimeout: 1, prevote: off}
cluster: {nodes: 5, tick: 100ms}
links: {delay: {uniform: [1ms, 70ms]}, loss: 25%, reorder: {chance: 40%, delay: {uniform: [50ms, 400ms]}}}
clients:
  - {name: a, at: n1, timeout: 500ms, retry: all}
  - {name: b, at: n3, timeout: 500ms, retry: all}
workload:
  script:
    - {at: 2s, client: a, write: x, value: 1}
    - {at: 3s, client: b, write: x, value: 2}
    - {at: 4s, client: a, write: y, value: 1}
    - {at: 5s, client: b, write: y, value: 2}
    - {at: 6s, client: a, read: x}
    - {at: 8s, client: a, write: y, value: 3}
    - {at: 10s, client: b, write: x, value: 3}
    - {at: 16s, client: a, read: x}
    - {at: 17s, client: b, read: x}
timeline:
  - {at: 1s, say: "Nodes declare each other dead before an answer can arrive, and many messages belong to ballots that are already over."}
  - at: 1900ms
    ask: "An acceptor that missed the prepare message of a ballot is asked to accept a value in it. May it, and what must it remember?"
    answer: "It may, if it has promised nothing higher. From then on it has promised that ballot: it must refuse any older one that arrives later."
  - {at: 12s, links: {loss: 0%, reorder: 0%, delay: {uniform: [1ms, 10ms]}}, for: 8s}
  - {at: 12s, say: "The network calms down, and a leader is established at last."}
until: 20s
check: {from: 15999ms} # earlier, too many delayed messages are in flight to explore all their orders
swarm: {faults: [partition, crash], from: 1s, until: 12s, every: [200ms, 2s], last: [200ms, 2s]}

expect:
  all:
    agreement: holds
    promise: holds
    linearizable: holds
    happens:
      - {note: leading, phrase: a leader is established}
      - {note: deposed, count: ">= 1", phrase: some are deposed}
