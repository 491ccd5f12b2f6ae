name: raft-competing-changes
title: Two leaders each remove one server
about: |
  Each of two single-server changes overlaps the configuration that it starts from, but
  they need not overlap each other. A new leader cannot know whether its predecessor left a
  change behind, so it first commits an entry of its own term, which rules that change out.
  The dissertation lacked this rule. Try --mutant raft-changes-members-early.
source: Ongaro, Bug in single-server membership changes (raft-dev mailing list, 2015)

protocol: raft
parameters: {membership: single, prevote: off, electionTimeout: 100}
cluster: {nodes: 4, tick: 100ms, disk: {latency: 1ms}}
links: {delay: 10ms}
clients:
  - {name: a, at: n1, timeout: 1s}
  - {name: b, at: n2, timeout: 1s}
initial: {x: old}
workload:
  script:
    - {at: 6500ms, client: b, write: x, value: new}
    - {at: 8500ms, client: a, read: x}
timeline:
  - {at: 100ms, fire: n1, timer: election}
  - {at: 1s, say: "n1 leads, and is cut off. It is asked to remove n3; only its own log has that change."}
  - {at: 1s, partition: [[n1], [n2, n3, n4]], for: 6s}
  - {at: 1100ms, reconfigure: {members: [n1, n2, n4]}}
  - {at: 1200ms, crash: [n2, n3, n4], keep: all}
  - {at: 2s, reconfigure: {members: [n2, n3, n4]}}
  - {at: 5300ms, restart: all}
  - {at: 5500ms, say: "n2 wins term 2 with the votes of n3 and n4, and then loses contact with n4. It is asked to remove n1."}
  - {at: 5500ms, fire: n2, timer: election}
  - {at: 5515ms, partition: {cut: [n2 -> n4]}, for: 1500ms}
  - at: 6400ms
    ask: "n2 and n3 would be a majority of n2, n3 and n4. May n2 start the change?"
    answer: "Not before three of the four have an entry of its term. Until then n1 and n4, a majority of n1's configuration, can still elect n1."
  - {at: 7s, partition: [[n1, n4], [n2, n3]], for: 2s}
  - {at: 7500ms, fire: n1, timer: election}
  - {at: 8s, say: "n1 has won term 3. That does no harm, because n2 has committed nothing."}
until: 10s

expect:
  all:
    linearizable: holds
    leader-completeness: holds
    happens:
      - {note: elected, count: ">= 3", phrase: n1 is elected again}
      - {operation: read, outcome: ok, phrase: the read is answered}
