name: paxos-duelling-proposers
title: Duelling proposers depose each other forever, until each waits for a random time
about: |
  Every node that receives a request starts its own ballot, as in the Synod protocol. It
  prepares a ballot, but before its value is accepted the other proposer has prepared a
  higher one; the acceptors refuse, and the first starts again. Nothing unsafe happens,
  but there is no progress either, for as long as both keep trying. FLP says that no
  protocol can rule this out. A random back-off that grows with each failure ends the
  duel all the same.
source: Lamport, Paxos Made Simple (2001), section 2.4; Fischer, Lynch and Paterson (JACM 1985)

protocol: paxos
cluster: {nodes: 3, disk: {latency: {constant: 500us}}}
links:
  delay: {constant: 2ms}
  client-delay: {constant: 200us}
clients:
  - {name: c1, at: n1, timeout: 2500ms, retry: n1}
  - {name: c2, at: n2, timeout: 2500ms, retry: n2}
workload:
  script:
    - {at: 2s, client: c1, write: x, value: from n1}
    - {at: 2001ms, client: c2, write: x, value: from n2}
    - {at: 7100ms, client: c1, write: y, value: from n1}
    - {at: 7101ms, client: c2, write: y, value: from n2}
until: 12s
deadline: 5s
liveness: {within: 18s} # a dead leader is missed after 12 s
swarm: {faults: [partition, crash, pause], from: 100ms, until: 1800ms, every: [50ms, 300ms], last: [50ms, 500ms]}

runs:
  without-backoff:
    title: each starts again at once when it is refused
    parameters: {proposers: all, prevote: off, backoff: off, electionTimeout: 60}
    liveness: {within: 10s}
    timeline:
      - {at: 1s, say: "There is no leader. Two clients ask two nodes at nearly the same time."}
      - {at: 1500ms, say: "Watch the ballots: each refusal makes the next one higher."}
      - at: 1900ms
        ask: "Each node prepares a ballot of its own. When will one of the two values be chosen?"
        answer: "Never, in this run. By the time the acceptors would vote in one ballot, they have already promised the next."
      - {at: 8s, say: "Both clients have given up, and have sent other requests. Thousands of promises were given, and no value got its votes."}
      - {at: 9s, say: "Why: a proposer needs two undisturbed round trips, and here the other one always interferes."}
      - {at: 10s, say: "Try in `step`: go back and crash n2 (c) in the middle of the duel. How soon is a value chosen?"}
  with-backoff:
    title: each waits for a random time, longer after each failure
    parameters: {proposers: all, prevote: off, backoff: on, electionTimeout: 60}
    timeline:
      - {at: 1s, say: "The same two clients ask the same two nodes."}
      - {at: 1500ms, say: "Watch how long each waits after a refusal, and who succeeds first."}
      - at: 1900ms
        ask: "A proposer that is refused now waits for a random time before it tries again, up to twice as long after each failure. Does the duel end?"
        answer: "Almost certainly, though nobody can say when: sooner or later one of them waits longer than the two round trips that the other needs."
      - {at: 8s, say: "All values are chosen, one after the other."}
      - {at: 9s, say: "Why: chance makes the waits differ, and longer waits soon leave room for two round trips."}
      - {at: 10s, say: "Try in `step`: go back and delay a message of the winner (W). Does the duel start again?"}
  one-leader:
    title: the others forward their requests to the leader
    parameters: {proposers: leader}
    timeline:
      - {at: 1s, say: "A leader was elected before any client asked."}
      - {at: 1500ms, say: "Watch the three nodes: only one of them proposes."}
      - at: 1900ms
        ask: "Nodes that do not lead hand what they are asked to the leader. How many ballots will the two writes need?"
        answer: "None: the leader has already prepared its ballot for all future slots. Each write takes one round trip."
      - {at: 8s, say: "With a stable leader there is nothing to duel about. This is Multi-Paxos."}
      - {at: 9s, say: "Why: a single proposer is never refused, and phase 1 is done once for all slots."}
      - {at: 10s, say: "Try in `step`: crash the leader (c) before 2 s. What must happen before the writes can succeed?"}

expect:
  all:
    linearizable: any # nobody reads
  without-backoff:
    liveness: violated
    happens:
      - {note: promised, count: ">= 300", phrase: one ballot after another is promised}
      - {note: deposed, count: ">= 100", phrase: the proposers keep deposing each other}
      - {operation: write, outcome: ok, count: 0, phrase: nothing is chosen}
  with-backoff:
    agreement: holds
    liveness: holds
    happens:
      - {note: deposed, count: ">= 1", phrase: the proposers collide}
      - {operation: write, outcome: ok, count: 4, phrase: all values are chosen in the end}
  one-leader:
    agreement: holds
    liveness: holds
    happens:
      - {operation: write, outcome: ok, count: 4, phrase: all are chosen at once}
