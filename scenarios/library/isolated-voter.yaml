name: isolated-voter
title: A voter that can send but not receive deposes every leader, unless it must ask the others first
about: |
  Node n5 can send to everybody but receives nothing: a switch port is broken in one
  direction. It concludes that the leader is dead, and prepares a ballot above all
  others. The other nodes see only a higher ballot and promise it, and so their leader
  is deposed. n5 never receives the promises and tries again. The nodes that could take
  over wait for n5, in vain.

  This does not depend on luck. n5 is not the leader when it is cut off (until then its
  clock is slow, and it is paused for a while), and afterwards its clock is fast. It
  asks for promises at least every 0.8 s, while the others try to lead only after at
  least 0.9 s of silence.

  With pre-vote, n5 first asks whether the others have lost the leader, too. They do not
  say yes; and if they did, n5 would not hear it.
source: Lianza and Snook, A Byzantine failure in the real world (Cloudflare, November 2020); Ongaro's thesis (2014), section 9.6

protocol: paxos
cluster: {nodes: 5, clocks: {n5: {drift: -50%}}}
clients:
  - {name: c1, at: n1, timeout: 2s, retry: [n2]}
  - {name: c2, at: n2, timeout: 2s, retry: [n3]}
  - {name: c3, at: n3, timeout: 2s, retry: [n1]}
workload:
  random:
    - {from: 2s, until: 7s, rate: 3/s, keys: 2, mix: {read: 40, write: 60}}
    - {from: 12s, until: 38s, rate: 3/s, keys: 2, mix: {read: 40, write: 60}}
until: 40s
deadline: 1s
liveness: {within: 20s}
swarm: {faults: [partition, crash, pause, links], from: 4s, until: 15s}

runs:
  without-cure:
    title: n5 tries to lead whenever it hears nothing
    parameters: {prevote: off, backoff: off}
    timeline:
      - {at: 1s, say: "Five nodes elect a leader, and clients read and write."}
      - {at: 4s, say: "n5 is paused for a while, so that another node leads."}
      - {at: 4s, pause: n5, for: 3s}
      - at: 8s
        ask: "From now on n5 can still send, but hears nobody. Four of the five nodes are healthy. Do they go on?"
        answer: "No. Each attempt by n5 deposes the leader, and keeps the others from trying, because they believe that n5 is about to lead."
      - {at: 8s, clock: n5, drift: 50%}
      - {at: 8s, partition: {one-way: {from: [n1, n2, n3, n4], to: n5}}}
      - {at: 11s, say: "Watch the ballots that the others promise: n5 goes higher with each attempt."}
      - {at: 20s, say: "A majority of the nodes can reach each other, and yet there is no leader."}
      - {at: 25s, say: "Why: an acceptor promises any higher ballot. It cannot see that n5 hears nothing."}
      - {at: 30s, say: "Try in `step`: heal the link (h), or crash n5 (c). How soon do the others have a leader?"}
  with-prevote:
    title: n5 first asks whether a quorum has lost its leader
    parameters: {prevote: on}
    timeline:
      - {at: 1s, say: "The same five nodes, but now a node asks the others before it prepares a ballot."}
      - {at: 4s, pause: n5, for: 3s}
      - at: 8s
        ask: "n5 hears nobody, so it must conclude that there is no leader. What happens to the others' leader?"
        answer: "Nothing. The others heard from it a moment ago, so they do not support n5, and without the support of a quorum n5 does not prepare a ballot."
      - {at: 8s, clock: n5, drift: 50%}
      - {at: 8s, partition: {one-way: {from: [n1, n2, n3, n4], to: n5}}}
      - {at: 10s, say: "Watch n5: it keeps asking, and its ballot does not change."}
      - {at: 12s, say: "n5 asks the others whether they have lost the leader, too. They have not, and go on."}
      - {at: 25s, say: "Why: answering the question changes nothing in the others. An election needs a quorum that has lost its leader."}
      - {at: 30s, say: "Try in `step`: crash the leader (c). Do the others elect a new one in spite of n5?"}

expect:
  all:
    linearizable: holds
    happens:
      - {fault: partition, phrase: n5 no longer hears anybody}
      - {operation: write, during: before, outcome: ok, phrase: writes succeed before}
  without-cure:
    liveness: violated
    happens:
      - {note: promised, during: partition, count: ">= 20", phrase: the others promise it one ballot after another}
      - {operation: write, during: partition, outcome: ok, count: 0, phrase: nothing is written any more}
  with-prevote:
    liveness: holds
    availability: {n1: ">= 95%", n2: ">= 95%", n3: ">= 95%"}
    happens:
      - {note: leading, during: partition, count: 0, phrase: the leader stays}
      - {operation: write, during: partition, outcome: ok, count: ">= 50", phrase: the others keep writing}
