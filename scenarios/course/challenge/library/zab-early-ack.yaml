name: zab-early-ack
par: 8
violate: durability
mutant: zab-ack-before-durable
scenario: |
  protocol: zab
  clients: [{name: alice, at: n3}]
  workload:
    script: [{at: 9s, client: alice, write: x, value: A}]
  check: {from: 5100ms}
rules:
  crashes: 2
  crashable: [n2, n3]
  timeouts: 2
  timers: {finalize: [n1, n2]}
  manual-fsync: [n2]
  automatic: [Diff, Trunc, Commit, Notification, FollowerInfo, LeaderInfo, AckEpoch, NewLeader, AckNewLeader, UpToDate, Close]
text:
  en:
    title: "This Zab acknowledges before it writes"
    goal: "Elect a leader that lacks a write that alice was told had succeeded."
    introduction: >-
      n3 leads, and commits a write when two of the three nodes have acknowledged it. A follower
      must have a proposal on disk before it sends ACK. These followers answer at once. Nodes
      without a leader vote for the most recent log automatically, but each must time out to end its
      election. A crash also loses the node's messages in flight. alice wants to write x=A.
    explanation: >-
      The leader counted n2's ACK as a durable copy, but n2 had A only in memory and lost it in the
      crash. n1 and n2 then formed a majority in which nobody had A. Majorities overlap, but that
      helps only if the shared node remembers what it has acknowledged.
    timers:
      finalize: "it ends its election"
  zh:
    title: "这个 Zab 先确认后写盘"
    goal: "选出一个领导者，它缺少已经向 alice 确认成功的写入。"
    introduction: "n3 是领导者。三个节点中有两个确认了某个写入，领导者就提交它。跟随者必须先把提案写入磁盘再发出 ACK，而这里的跟随者立即应答。没有领导者的节点会自动投票给最新的日志，但每个节点都要超时才能结束选举。节点崩溃时，它发出而尚未到达的消息也会丢失。alice 想写入 x=A。"
    explanation: "领导者把 n2 的 ACK 当作一份持久的副本，但 n2 只在内存里有 A，崩溃时就丢了。随后 n1 和 n2 组成了一个谁都没有 A 的多数派。多数派总是相交，但只有当共同的节点记得自己确认过什么，相交才有用。"
    timers:
      finalize: "它结束选举"
