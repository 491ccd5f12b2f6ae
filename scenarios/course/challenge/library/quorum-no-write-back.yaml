name: quorum-no-write-back
par: 6
violate: linearizable
mutant: quorumstore-no-write-back
scenario: |
  protocol: quorumstore
  parameters: {n: 3, r: 2, w: 2, read_repair: off, sync_every: 0}
  cluster: {tick: 1m}
  clients: [{name: alice, at: n1}, {name: bob, at: n2}]
  workload:
    script:
      - {at: 2s, client: alice, write: x, value: A}
      - {at: 2s, client: bob, read: x}
      - {at: 3s, client: bob, read: x}
  check: {from: 1s}
rules:
  drops: 5
  automatic: [FetchReply, StoreReply]
text:
  en:
    title: "A read that does not write back"
    goal: "Make bob read A, and then read that x has no value."
    introduction: >-
      Three nodes hold a copy of x, and R=W=2, so any two quorums overlap. A write first asks a
      quorum for the latest version (Fetch), and then stores its value (Store). A read fetches from
      a quorum, and should store the newest value at a quorum before it answers. This store skips
      that step. Replies arrive automatically. alice wants to write x=A, and bob wants to read x
      twice.
    explanation: >-
      While alice's write was in progress, only one node had A. bob's first quorum included that
      node, and his second did not, so time seemed to run backwards. R+W>N protects only completed
      writes. The algorithm of Attiya, Bar-Noy and Dolev makes a reader write its value back to a
      quorum, so that every later read finds it.
  zh:
    title: "不回写的读取"
    goal: "让 bob 先读到 A，再读到 x 没有值。"
    introduction: "三个节点各有 x 的一个副本，R=W=2，所以任意两个法定人数都相交。写入先向法定人数询问最新版本（Fetch），再存入自己的值（Store）。读取从法定人数获取值，并且本应在答复之前把最新的值存入法定人数，而这个存储跳过了这一步。应答会自动到达。alice 想写入 x=A，bob 想读取 x 两次。"
    explanation: "alice 的写入尚未完成时，只有一个节点有 A。bob 的第一个法定人数包含这个节点，第二个不包含，于是时间仿佛倒流了。R+W>N 只保护已完成的写入。Attiya、Bar-Noy 和 Dolev 的算法要求读者把读到的值回写到法定人数，使之后的每次读取都能找到它。"
