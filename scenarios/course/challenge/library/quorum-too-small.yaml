name: quorum-too-small
par: 4
violate: linearizable
fix: [parameters.r=2]
scenario: |
  protocol: quorumstore
  parameters: {n: 3, r: 1, w: 2, writeback: off, read_repair: off, sync_every: 0}
  cluster: {tick: 1m}
  clients: [{name: alice, at: n1}, {name: bob, at: n3}]
  workload:
    script:
      - {at: 2s, client: alice, write: x, value: A}
      - {at: 2s, client: bob, read: x}
  check: {from: 1s}
rules:
  drops: 5
  automatic: [Fetch, FetchReply]
text:
  en:
    title: "Quorums that need not overlap"
    goal: "Make bob's read miss a write that alice was told had succeeded."
    introduction: >-
      Three nodes hold a copy of x. The node that receives a request coordinates it, and counts as
      one of the copies. A write succeeds when W=2 copies have stored it, and a read returns the
      newest value among R=1 copies. alice wants to write x=A at n1, and bob wants to read x at n3.
    explanation: >-
      The write reached n1 and n2, and the read asked only n3. A read is sure to meet the latest
      completed write only if R+W is greater than N, the number of copies. Here 1+2 is not greater
      than 3. With R=2, every read includes one of the two nodes that have A.
  zh:
    title: "不一定相交的法定人数"
    goal: "让 bob 读不到一个已经向 alice 确认成功的写入。"
    introduction: "三个节点各有 x 的一个副本。收到请求的节点负责协调，它自己也算一个副本。W=2 个副本存下之后写入即成功；读取返回 R=1 个副本中最新的值。alice 想在 n1 写入 x=A，bob 想在 n3 读取 x。"
    explanation: "写入到达了 n1 和 n2，而读取只问了 n3。只有当 R+W 大于副本数 N 时，读取才一定能遇到最近完成的写入。这里 1+2 并不大于 3。若 R=2，每次读取都至少包含一个存有 A 的节点。"
