name: raft-one-way-link
title: A Raft node that can send but not receive
about: |
  A faulty switch lets n3 send, but nothing reaches it. n1 and n2 are healthy, and they
  are a majority. A partial network failure also disrupted etcd at Cloudflare in 2020.
conclusion: >-
  A node that cannot receive can depose a healthy leader again and again. With pre-vote it
  harms only itself.
source: Lianza and Snook, A Byzantine failure in the real world (Cloudflare, November 2020); Ongaro's thesis (2014), section 9.6
code:
  - protocols/raft/node.go Node.checkTerm
  - protocols/raft/election.go Node.onElectionTimeout
  - protocols/raft/election.go Node.onPreVote

protocol: raft
# The lesson is over before the first tick, so no timer fires by itself unless the reader intervenes.
cluster: {nodes: 3, tick: 1s, disk: {latency: 1ms}}
links: {delay: 10ms, client-delay: 1ms}
clients: [{name: alice, at: n1}]
workload:
  script: [{at: 350ms, client: alice, write: x, value: A}]
until: 600ms

runs:
  basic:
    title: basic Raft
    parameters: {prevote: off}
    timeline:
      - {at: 100ms, fire: n1, timer: election}
      - {at: 240ms, partition: {one-way: {from: [n1, n2], to: n3}}}
      - {at: 250ms, fire: n1, timer: heartbeat}
      - on: {lose: AppendEntries, to: n3}
        say: "n1 leads term 1. Its heartbeats, which show that it is alive, still reach n2, but no longer n3."
        shows: [{timer: heartbeat, node: n1}, {receive: AppendEntries, node: n2, count: 3}]
        state: {n1: {role: leader, term: 1}}
      - {at: 300ms, fire: n3, timer: election}
      - on: {send: RequestVote, from: n3, to: n2, with: {Term: 2}}
        ask: "n3 times out, and sends RequestVote for term 2. It will never hear an answer. What happens to n1?"
        choices:
          - text: "It keeps leading, since n2 follows it"
            why: "n1 cannot tell that n3 is faulty. A higher term might mean that there is a newer leader."
          - text: "It steps down, and n3 leads"
            why: "n3 would have to receive a vote."
          - text: "It steps down, and nobody leads"
            correct: true
            why: "Any message with a higher term makes a leader a follower, and the votes never reach n3."
      - on: {invoke: alice}
        say: "n1 has seen term 2 and stepped down. Both votes for n3 were lost. Nobody leads, so alice's write must wait."
        shows: [{lose: Vote, to: n3, count: 2}]
        state: {n1: {role: follower, term: 2}, n2: {role: follower}, n3: {role: candidate}}
      - {at: 400ms, fire: n1, timer: election}
      - on: {return: alice, outcome: ok}
        say: "After an election timeout n1 wins term 3, and commits the write. But n3 hears nothing of that."
        state: {n1: {role: leader, term: 3}, n3: {term: 2}}
      - {at: 460ms, fire: n3, timer: election}
      - {at: 520ms, fire: n3, timer: election}
      - on: {receive: RequestVote, from: n3, node: n1, with: {Term: 4}}
        say: "n3 keeps timing out and raising its term. At term 4 it deposes n1 again. No data is lost, but one faulty node interrupts the healthy majority again and again."
        state: {n1: {role: follower, term: 4}}
  pre-vote:
    title: a node asks before it starts an election
    parameters: {prevote: on}
    timeline:
      - {at: 100ms, fire: n1, timer: election}
      - {at: 240ms, partition: {one-way: {from: [n1, n2], to: n3}}}
      - {at: 300ms, fire: n3, timer: election}
      - on: {send: PreVote, from: n3, to: n2}
        say: "The same failure, now with pre-vote. n3 times out, but stays in term 1. It first sends PreVote, which only asks: would you vote for me?"
        state: {n3: {term: 1}}
      - on: {send: PreVoteReply, from: n2, to: n3}
        say: "n1 and n2 say no, because they have a working leader. The question changes nobody's term. n3 may start an election only when it hears yes from a majority."
        shows: [{send: PreVoteReply, to: n3, count: 2}]
        never: [{send: PreVoteReply, to: n3, with: {Granted: true}}]
        state: {n1: {role: leader, term: 1}, n2: {term: 1}}
      - on: {return: alice, outcome: ok}
        say: "n1 still leads term 1, and commits alice's write with n2 at once. The faulty node harms only itself."
        never: [{send: RequestVote}]
        state: {n1: {role: leader, term: 1, log: [no-op, A], committed: 2}}

expect:
  all:
    linearizable: any # nobody reads
    election-safety: holds
    happens:
      - {operation: write, during: partition, outcome: ok}
  basic:
    happens: [{note: elected, count: 2}]
  pre-vote:
    happens: [{note: elected, count: 1}]
