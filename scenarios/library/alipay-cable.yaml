name: alipay-cable
title: The cable between two data centres is cut, with and without a third site
about: |
  In May 2015 road works in Hangzhou cut a cable used by Alipay, and for about two hours
  many users could not pay. This is often cited as an example of CP: where
  money is concerned, it is better to stop than to be wrong.

  With two data centres of equal weight, neither has a majority after the cut, and both
  stop. A witness at a third site breaks the tie: with one more vote, one side goes on
  after a short election. Nothing is lost either way.

  Today's payment systems are built like this. Alipay's own database, OceanBase, keeps
  its copies at three or more sites and agrees by Paxos.
source: the Alipay outage of 27 May 2015

protocol: zab
cluster: {nodes: [east1, east2, west1, west2]}
clients:
  - {name: eva, at: east1, side: east, timeout: 500ms, retry: [east2]}
  - {name: wei, at: west1, side: west, timeout: 500ms, retry: [west2]}
workload:
  random: {from: 2s, until: 19s, rate: 5/s, keys: 2}
until: 20s
deadline: 1s

runs:
  two-centres:
    title: two data centres with two servers each
    topics:
      CP without A: "Two data centres and a severed cable: nobody can pay, and no payment is lost."
    timeline:
      - {at: 1s, say: "Two data centres, east and west, have two servers each. A payment counts once three of the four servers have it."}
      - {at: 6s, say: "The cable between them is cut for eight seconds."}
      - {at: 6s, partition: [[east1, east2], [west1, west2]], for: 8s}
      - at: 7s
        ask: "All four servers are up, and each side has two. Which side goes on?"
        answer: "Neither. Two of four servers are not a majority, and each side must assume that the other may go on."
      - {at: 16s, say: "Why: an even split leaves no majority. Nobody could pay for eight seconds, and no payment was lost or made twice."}
  witness:
    title: the same two data centres, and a witness at a third site
    topics:
      CP without A: "With a witness at a third site, as in OceanBase today, one side goes on after an election."
    cluster: {nodes: [witness, east1, east2, west1, west2]}
    timeline:
      - {at: 1s, say: "There is a fifth server now, the witness, at a third site. Three of five are a majority."}
      - {at: 6s, say: "The same cable is cut. The witness still reaches the east."}
      - {at: 6s, partition: [[east1, east2, witness], [west1, west2]], for: 8s}
      - at: 7s
        ask: "Which side goes on now, and what does a user in the east notice?"
        answer: "The east, with the witness: three of five. If the leader was in the west, users in the east wait a second or two for an election."
      - {at: 16s, say: "Why: a single cut cannot split an odd number of sites evenly. In the west nobody could pay; its users have to be sent to the east."}

expect:
  all:
    linearizable: holds
    happens:
      - {operation: write, during: before, outcome: ok, phrase: both sides are served before the cut}
      - {lost: 0, phrase: no acknowledged payment is lost}
      - {operation: write, side: west, during: after, outcome: ok, phrase: the west is served again after the cut}
  two-centres:
    availability: {east: 0%, west: 0%}
  witness:
    availability: {east: ">= 60%", west: 0%}
    happens:
      - {note: leading, during: partition, phrase: the east elects a leader}
