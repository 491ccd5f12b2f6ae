name: always-available
title: What "always available" means, and who decides it
about: |
  Operators call a system available if it always answers, and within normal
  time. Gilbert and Lynch, who proved the CAP theorem, ask for something else: every
  node that has not crashed must answer each request, however late. The two definitions
  disagree. For the proof a late answer is as good as any; for a user who has given up
  it is worthless. And if a single live node cannot answer, the system is not available
  in the sense of the proof, even if its operator sees that almost everybody is served.

  Today such a promise is called a service level objective, such as "99.9% within
  500 ms". It counts requests, and includes the deadline.
source: Gilbert and Lynch (2002); Kleppmann, A Critique of the CAP Theorem (2015)

protocol: zab
cluster: {nodes: 3}
clients:
  - {name: ann, at: n1, timeout: 5s}
  - {name: bob, at: n2, timeout: 5s}
  - {name: cho, at: n3, timeout: 5s}
initial: {headline: old}
workload:
  random: {from: 3s, until: 14s, rate: 1/s, keys: 2}
  script:
    - {at: 9s, client: ann, write: headline, value: new}
    - {at: 11s, client: bob, read: headline}
until: 20s
deadline: 500ms

runs:
  too-late:
    title: every node answers, one of them too late
    topics:
      availability: "Every request is answered, as the CAP proof demands, but too late for those who asked."
    timeline:
      - {at: 1s, say: "Three users each ask the node next to them. An answer counts if it comes within half a second."}
      - {at: 5s, say: "The links of n1 become slow: a message now takes 300 ms."}
      - {at: 5s, links: {delay: 300ms}, between: [n1 -> n2, n1 -> n3, n2 -> n1, n3 -> n1], for: 7s}
      - at: 6s
        ask: "n1 must ask the leader before it answers. Is n1 still available?"
        answer: "For the proof, yes: every request is answered. For Ann, no: each answer takes 600 ms or more, and she gives up after 500."
      - {at: 15s, say: "Why: the proof has no clock, so a late answer is as good as an early one. Users have a deadline."}
  cut-off:
    title: almost everybody is answered, but not everybody
    topics:
      availability: "Two thirds of the requests are answered, which is how an operator counts. The CAP proof asks for every node."
    timeline:
      - {at: 1s, say: "The same three nodes and users. Two of three nodes are a majority."}
      - {at: 5s, say: "n1 is cut off from the other two. It is up, and Ann still reaches it."}
      - {at: 5s, partition: [[n1], [n2, n3]], for: 7s}
      - at: 6s
        ask: "Bob and Cho are served as before. Is the system available?"
        answer: "An operator would say two thirds: that share of requests is answered in time. For the proof the answer is no: n1 is up and answers nothing."
      - {at: 15s, say: "Why: the proof demands an answer from every live node. Most services need less: a majority that serves, and users who can reach it."}
  every-node:
    title: every node answers in time, but not always correctly
    topics:
      availability: "Every node answers at once, but not always correctly."
      AP without C: "Each side answers from its own copy, as Cassandra does at consistency level ONE: always available, not linearizable."
    protocol: quorumstore
    parameters: {n: 3, r: 1, w: 1}
    check: {from: 2900ms} # the first requests after this time can show the stale read; later ones cannot
    timeline:
      - {at: 1s, say: "Now each node answers from its own copy and tells the others afterwards."}
      - {at: 5s, say: "n1 is cut off from the other two, as before."}
      - {at: 5s, partition: [[n1], [n2, n3]], for: 7s}
      - at: 6s
        ask: "All three users are answered at once. What is the price?"
        answer: "Consistency: n1 does not see the others' writes, nor they its own. Ann changes the headline at n1, and Bob still reads the old one at n2."
      - {at: 15s, say: "Why: a node that must answer alone can only say what it knows. This is what the CAP theorem says."}

expect:
  all:
    availability: {n2: ">= 90%", n3: ">= 90%"}
  too-late:
    linearizable: holds
    availability: {n1: "< 20%"}
    waits:
      - {side: n1, longest: ">= 600ms"}
    happens:
      - {operation: any, outcome: fail, count: 0, phrase: no request is refused}
      - {operation: any, outcome: info, count: 0, phrase: no request stays without an answer}
  cut-off:
    linearizable: holds
    availability: {n1: 0%}
    happens:
      - {operation: any, side: n1, during: partition, outcome: ok, count: 0, phrase: n1 is up and answers nothing}
  every-node:
    linearizable: violated
    availability: {n1: 100%}
    happens:
      - {operation: any, side: n1, during: partition, outcome: ok, phrase: n1 answers alone}
      - {operation: read, side: n2, value: old, outcome: ok, phrase: Bob reads the old headline}
