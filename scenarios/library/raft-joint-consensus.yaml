name: raft-joint-consensus
title: Raft changes its members
about: |
  n1, n2 and n3 vote. n4 and n5 are learners: they get the log, but their votes do not
  count. An operator wants n1, n4 and n5 to be the voters. The nodes cannot all switch at
  the same moment.
conclusion: >-
  A joint configuration needs a majority of the old voters and one of the new, so the two
  groups can never decide separately.
source: Ongaro and Ousterhout, In Search of an Understandable Consensus Algorithm (USENIX ATC 2014), section 6
code:
  - protocols/raft/membership.go Node.proposeConfiguration
  - protocols/raft/membership.go Node.hasQuorum
  - protocols/raft/membership.go Node.advanceMembership

protocol: raft
parameters: {prevote: off}
# The lesson is over before the first tick, so no timer fires by itself unless the reader intervenes.
cluster: {nodes: 5, members: 3, tick: 2s, disk: {latency: 1ms}}
links: {delay: 10ms, client-delay: 1ms}
clients: [{name: alice, at: n1}]
workload:
  script: [{at: 900ms, client: alice, write: x, value: A}]
until: 1s

timeline:
  - {at: 100ms, fire: n1, timer: election}
  - at: 200ms
    ask: "n1 leads term 1. Suppose that it simply announced the new voters, and each node switched on hearing of them. What could go wrong?"
    state: {n1: {role: leader, term: 1}}
    choices:
      - text: "Nothing, since n1 is in both groups"
        why: "Neither majority needs n1: n2 and n3 are one, and n4 and n5 are the other."
      - text: "Two leaders in one term"
        correct: true
        why: "n2 and n3 might not have switched yet, and elect one leader. n4 and n5 might have, and elect another."
  - {at: 280ms, links: {delay: 300ms}, between: [n1 -> n4, n1 -> n5], for: 100ms}
  - {at: 300ms, reconfigure: {members: [n1, n4, n5]}}
  - on: {send: AppendEntries, from: n1, to: n2, with: {Prev.Index: 1, Commit: 1}}
    say: "So n1 first appends a joint configuration, which names both groups. A node obeys the last configuration in its log, even before it is committed. The links to n4 and n5 are slow just now."
    state: {n1: {log: [no-op, joint], committed: 1}}
  - on: {receive: AppendReply, node: n1, from: n3, with: {Match.Index: 2}}
    ask: "n1, n2 and n3 have stored the entry. That is all the old voters, and three of the five nodes. When does n1 commit it?"
    state: {n2: {log: [no-op, joint]}, n3: {log: [no-op, joint]}, n4: {log: [no-op]}, n5: {log: [no-op]}}
    choices:
      - text: "Now"
        why: "Of the new voters n1, n4 and n5, only n1 has it."
      - text: "When n4 or n5 has it"
        correct: true
        why: "A joint configuration needs a majority of each group, for commits and for elections."
      - text: "When n4 and n5 both have it"
        why: "With n1, one of them is a majority of the new voters."
  - at: 550ms
    say: "n1 is still waiting. Had it committed the entry now, nothing would force a majority of the new voters to know of it."
    state: {n1: {committed: 1}}
  - on: {receive: AppendReply, node: n1, with: {Match.Index: 2}}
    say: "Now both majorities have the joint configuration, so it is committed. The old voters can no longer elect a leader by themselves. n1 at once appends a second entry, with only the new voters."
    state: {n1: {log: [no-op, joint, members], committed: 2}}
  - on: {send: AppendEntries, from: n1, with: {Commit: 3}}
    say: "The second entry is committed too, and the change is complete. n2 and n3 have no vote any more, and may be switched off."
    state: {n1: {committed: 3}}
  - {on: {receive: AppendEntries, node: n5, from: n1, with: {Commit: 3}}, crash: [n2, n3]}
  - on: {return: alice, outcome: ok}
    say: "Two of the three original voters are down, yet alice's write is committed: n1, n4 and n5 are the cluster now."
    state: {n1: {log: [no-op, joint, members, A], committed: 4}, n2: {status: down}, n3: {status: down}}

expect:
  all:
    linearizable: any # nobody reads
    election-safety: holds
