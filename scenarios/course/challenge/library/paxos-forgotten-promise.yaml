name: paxos-forgotten-promise
par: 8
violate: agreement
mutant: paxos-promise-not-persisted
scenario: |
  protocol: paxos
  parameters: {proposers: all, slots: 1}
  cluster: {tick: 1m}
  clients: [{name: alice, at: n1}, {name: bob, at: n3}]
  workload:
    script:
      - {at: 2s, client: alice, write: x, value: A}
      - {at: 2s, client: bob, write: x, value: B}
  check: {from: 1s}
rules:
  crashes: 1
  crashable: [n2]
  drops: 5
  disconnected: [n1, n3]
  automatic: [Promise, Accepted]
  withheld: [Reject, Heartbeat, Commit, LearnRequest]
text:
  en:
    title: "This Paxos forgets its promise"
    goal: "Make Paxos choose two different values."
    introduction: >-
      An acceptor that answers a Prepare promises never to accept a lower ballot. These acceptors
      keep that promise in memory only, and never write it to disk. alice wants n1 to propose A, and
      bob wants n3 to propose B. n1 and n3 cannot reach each other, so each needs n2 for a majority.
      A message waits while its receiver is down. Replies arrive automatically.
    explanation: >-
      n2 promised the higher ballot, and reported that it had accepted nothing. That left the second
      proposer free to propose its own value. After the restart n2 no longer knew of its promise,
      and accepted the delayed Accept of the lower ballot. An acceptor must write a promise to disk
      before it sends it.
  zh:
    title: "这个 Paxos 会忘记承诺"
    goal: "让 Paxos 选定两个不同的值。"
    introduction: "接受者应答 Prepare，就是承诺不再接受更低的轮次。这里的接受者只把承诺记在内存里，从不写入磁盘。alice 想让 n1 提议 A，bob 想让 n3 提议 B。n1 和 n3 互不相通，所以它们都需要 n2 才能凑成多数派。接收者宕机期间，消息会一直等待。应答会自动到达。"
    explanation: "n2 对更高的轮次作了承诺，并报告自己没有接受过任何值，于是第二个提议者可以提议自己的值。重启之后 n2 不记得这个承诺，又接受了较低轮次迟到的 Accept。接受者必须先把承诺写入磁盘，再发出它。"
