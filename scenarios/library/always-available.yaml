name: always-available
title: Two meanings of "available"
about: |
  For the CAP theorem, a system is available if every running node answers every request.
  For an operator, it is available if most requests are answered in time, say within half
  a second. Do the two agree?
conclusion: >-
  CAP's availability asks every node to answer. An operator's asks only that users are
  served, which a CP system can nearly always do.
source: Kleppmann, A Critique of the CAP Theorem (2015); Brewer, Spanner, TrueTime and the CAP Theorem (2017)
code:
  - protocols/zab/broadcast.go Node.commit
  - protocols/zab/role.go Node.followerOnTick
  - protocols/zab/client.go Node.onRequested

level: values
protocol: zab
parameters: {finalizeWait: 20ms}
cluster: {nodes: 3, tick: 500ms, disk: {latency: {constant: 1ms}}}
links: {delay: 10ms, client-delay: 1ms, dial-timeout: 10ms}
workload:
  script:
    - {at: 6s, client: ann, write: x, value: A}
    - {at: 8s, client: bob, read: x}
until: 10s
deadline: 500ms

runs:
  too-late:
    title: a slow link
    topics:
      availability: "Every request is answered, as the CAP proof demands, but too late for those who asked."
    clients: [{name: ann, at: n1, timeout: 5s}, {name: bob, at: n2}]
    timeline:
      - {at: 1s, links: {delay: 400ms}, between: [n1 -> n3, n3 -> n1]}
      - on: {send: Request, from: n1}
        ask: "ann writes at n1, which passes her request to the leader, n3. A message between these two takes 400 ms. For whom is n1 available?"
        state: {n3: {role: leader}}
        choices:
          - text: "For both"
            why: "The round trip alone misses the operator's deadline."
          - text: "Only for the theorem"
            correct: true
            why: "The theorem sets no deadline."
          - text: "For neither"
            why: "An answer will come, and the theorem asks no more."
      - on: {return: ann, outcome: ok}
        say: "ann gets her answer after more than 800 ms. That satisfies the theorem, as an answer after an hour would. The operator counts it as a failure."
  cut-off:
    title: a node is cut off
    topics:
      availability: "Every user is served, which is what an operator counts. The CAP proof asks for an answer from every node."
      Spanner: "Spanner is CP, and highly available because partitions are rare and users reach the majority. The scenario spanner-cuts measures what partitions cost."
    clients: [{name: ann, at: outside, retry: [n1, n2], side: users}, {name: bob, at: n2}]
    timeline:
      - {at: 1s, partition: {isolate: n1}}
      - on: {invoke: ann}
        ask: "n1 is running, but cut off from the majority, so it cannot serve ann. She can also reach n2, and will try there next. For whom is the system available?"
        state: {n1: {status: up, role: looking}}
        choices:
          - text: "Only for the operator"
            correct: true
            why: "The operator counts requests, not nodes."
          - text: "For both"
            why: "The theorem demands that n1 itself serves her."
          - text: "For neither"
            why: "n2 and n3 are a majority, and answer quickly."
      - on: {return: ann, outcome: ok}
        say: "n1 could not serve ann, so she has turned to n2, which has answered in time. She has noticed nothing, yet for the theorem this system is not available."
        shows: [{send: Request, from: n2}]
        state: {n1: {log: []}, n2: {log: [A]}}
      - say: "So a CP system can be highly available. Google's Spanner is CP and offers 99.999%: partitions in its network are rare, and most users still reach a majority."
        explains: true

expect:
  all:
    linearizable: holds
  too-late:
    availability: {n1: 0%, n2: 100%}
    waits: [{side: n1, longest: "> 800ms"}]
  cut-off:
    availability: {users: 100%, n2: 100%}
