# A lesson is a scenario with narration. `on` says when a line is shown. `state`, `shows` and `never` are claims,
# which `quorumlab course` checks. To see which events there are to wait for: quorumlab step lonely-leader.yaml | cat
name: lonely-leader
title: A Raft leader without a majority
about: |
  n1 leads, and is then cut off from the others. It does not know that yet when alice
  asks it to write.
conclusion: A leader can append to its log alone, but it needs a majority to commit.

protocol: raft
parameters: {prevote: off}
# The lesson is over before the first tick, so no timer fires by itself unless the reader intervenes.
cluster: {nodes: 3, tick: 1s, disk: {latency: 1ms}}
links: {delay: 10ms, client-delay: 1ms}
clients: [{name: alice, at: n1}]
workload:
  script: [{at: 300ms, client: alice, write: x, value: A}]
until: 700ms

timeline:
  - {at: 100ms, fire: n1, timer: election}
  - on: {note: elected, node: n1}
    say: "n1 wins the election for term 1."
    state: {n1: {role: leader, term: 1}}
  - {at: 250ms, partition: {isolate: n1}}
  - on: {send: AppendEntries, from: n1, with: {Entries: A}}
    ask: "n1 is cut off, and appends A to its log. Will it tell alice that the write has succeeded?"
    state: {n1: {log: [no-op, A]}}
    choices:
      - text: "Yes, since it is the leader"
        why: "Another leader might be elected without A."
      - text: "Not while it is cut off"
        correct: true
        why: "It answers only when a majority has the entry."
  - at: 450ms
    say: "A has reached nobody, so it is not committed, and alice waits."
    state: {n1: {committed: 1}, n2: {log: [no-op]}}
    never: [{return: alice}]
  - {at: 500ms, heal: all}
  - {at: 500ms, fire: n1, timer: heartbeat}
  - on: {return: alice, outcome: ok}
    say: "The links heal. n1 copies A to the others, commits it, and answers alice."
    state: {n1: {committed: 2}}

expect:
  all:
    linearizable: any # nobody reads
