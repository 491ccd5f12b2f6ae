name: paxos-reconfigure
title: The members of a Paxos cluster are replaced, one by one or all at once
about: |
  The log itself determines who votes. A command in slot i that changes the members
  takes effect from slot i+alpha on; until then the old members decide, and no slot
  further ahead is proposed before it is known who decides it. So each slot has one set
  of members, quorums of different sets need not overlap, and a whole cluster can be
  replaced in one step. The leader fills the slots up to that point with no-ops, and
  gets the new members to promise its ballot before it proposes to them.
source: Lamport, Malkhi and Zhou, Reconfiguring a State Machine (SIGACT News 2010); Lamport, Paxos Made Simple (2001), section 3

protocol: paxos
parameters: {alpha: 5}
cluster: {nodes: 6, members: 3}
clients:
  - {name: c1, at: n1, timeout: 1s, retry: all}
  - {name: c2, at: n4, timeout: 1s, retry: all}
  - {name: c3, at: n6, timeout: 1s, retry: all}
workload:
  random: {from: 2s, until: 28s, rate: 5/s, keys: 3, mix: {read: 40, write: 50, cas: 10}}
until: 34s
deadline: 2s
liveness: {within: 10s}
swarm: {faults: [membership, crash, partition, pause, links, disk], from: 4s, until: 22s}

runs:
  one-by-one:
    title: three changes of one member each
    timeline:
      - {at: 1s, say: "n1, n2 and n3 vote. n4, n5 and n6 follow along without a vote."}
      - {at: 5s, reconfigure: {add: n4, remove: n1}}
      - at: 5500ms
        ask: "n1 is no longer a member. From which slot on may it be switched off?"
        answer: "From alpha slots after the command. Until the slots before that are chosen, n1's vote may still be needed."
      - {at: 9s, reconfigure: {add: n5, remove: n2}}
      - {at: 13s, reconfigure: {add: n6, remove: n3}}
      - {at: 17s, say: "n4, n5 and n6 vote now. The others are switched off."}
      - {at: 17s, crash: [n1, n2, n3]}
  at-once:
    title: all three are replaced by one command
    timeline:
      - {at: 1s, say: "n1, n2 and n3 vote. n4, n5 and n6 follow along without a vote."}
      - at: 7900ms
        ask: "The new members have nobody in common with the old ones. Can two leaders with disjoint quorums choose two values?"
        answer: "Not in one slot: each slot is decided by one set of members. And to propose in the first slot of the new members, a leader must have learned all earlier slots, including the change."
      - {at: 8s, reconfigure: {members: [n4, n5, n6]}}
      - {at: 14s, say: "The old members are switched off."}
      - {at: 14s, crash: [n1, n2, n3]}
  crash-during:
    title: the leader crashes during a change
    parameters: {alpha: 20}
    timeline:
      - {at: 1s, say: "n1, n2 and n3 vote. n4, n5 and n6 follow along without a vote."}
      - {at: 8s, reconfigure: {members: [n3, n4, n5, n6]}}
      - at: 8010ms
        ask: "The leader has just received the request to change the members, and crashes. Which members will there be?"
        answer: "Either the old or the new ones. If a quorum of the old members has the command on disk, it may have been chosen, so the next leader chooses it; otherwise the operator has to ask again."
      - {at: 8012ms, crash: leader, keep: random}
      - {at: 14s, restart: all}
      - {at: 20s, say: "Either way the operator asked until the change was done, and all nodes have the same members."}

expect:
  all:
    linearizable: holds
    configuration: holds
    agreement: holds
    durability: holds
    liveness: holds
    happens:
      - {note: configured, count: ">= 7", phrase: every node has the new members in the end}
      - {operation: write, during: before, outcome: ok, phrase: writes succeed before}
  one-by-one:
    happens:
      - {operation: write, during: crash, outcome: ok, count: ">= 20", phrase: writes succeed with the new members alone}
  at-once:
    happens:
      - {operation: write, during: crash, outcome: ok, count: ">= 20", phrase: writes succeed with the new members alone}
  crash-during:
    happens:
      - {fault: crash, phrase: the leader crashes}
      - {operation: write, during: after, outcome: ok, count: ">= 20", phrase: writes succeed with the new members}
