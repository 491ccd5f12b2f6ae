name: zab-stale-read
par: 4
violate: linearizable
fix: [parameters.reads=sync]
scenario: |
  protocol: zab
  parameters: {reads: local}
  clients: [{name: alice, at: n3}, {name: bob, at: n1}]
  workload:
    script:
      - {at: 9s, client: alice, write: x, value: A}
      - {at: 9s, client: bob, read: x}
  check: {from: 5100ms}
rules: {}
text:
  en:
    title: "Zab answers reads locally"
    goal: "Make bob's read miss a write that alice was told had succeeded."
    introduction: >-
      n3 leads. It sends each write to its followers in a PROPOSAL, commits it when a majority has
      it, and then sends COMMIT. As in ZooKeeper by default, a node answers a read from its own
      copy, without asking the leader. alice wants to write x=A at n3, and bob wants to read x at
      n1.
    explanation: >-
      The leader answers alice as soon as a majority has logged A, but a follower applies A only
      when the COMMIT reaches it. Until then its reads are stale, even if it has acknowledged A
      itself. ZooKeeper accepts this to make reads fast. A linearizable read needs a round trip to
      the leader, confirmed by a quorum.
  zh:
    title: "Zab 在本地答复读请求"
    goal: "让 bob 读不到一个已经向 alice 确认成功的写入。"
    introduction: "n3 是领导者。它用 PROPOSAL 把每个写入发给跟随者，多数派节点拥有之后就提交，再发出 COMMIT。与 ZooKeeper 的默认行为一样，节点直接用自己的副本答复读请求，不询问领导者。alice 想在 n3 写入 x=A，bob 想在 n1 读取 x。"
    explanation: "多数派节点记下 A 之后，领导者就答复 alice；但跟随者要等 COMMIT 到达才应用 A。在此之前它读到的是过时的值，即使它自己已经确认过 A。ZooKeeper 为了读得快而接受这一点。线性一致的读取需要与领导者往返一次，并由法定人数确认。"
