name: async-failover
par: 3
violate: linearizable
fix: [parameters.replication=sync]
scenario: |
  protocol: primarybackup
  parameters: {replication: async, takeover: timeout, reads: confirmed}
  cluster: {nodes: 2, tick: 1m}
  clients: [{name: alice, at: n1}, {name: bob, at: n2}]
  workload:
    script:
      - {at: 2s, client: alice, write: x, value: A}
      - {at: 2s, client: bob, read: x}
  check: {from: 1s}
rules:
  crashes: 1
  no-restarts: true
  drops: 1
  timeouts: 1
  timers: {takeover: [n2]}
text:
  en:
    title: "Asynchronous replication loses a write"
    goal: "Make bob's read miss a write that alice was told had succeeded."
    introduction: >-
      n1 is the primary and n2 its backup. Replication is asynchronous: the primary answers a write
      at once, and sends it to the backup afterwards. A backup that hears nothing from the primary
      for a while takes over. alice wants to write x=A, and bob wants to read x.
    explanation: >-
      The primary acknowledged A while it had the only copy, and the backup took over without it. No
      crash was needed: to the backup, a slow network looks the same as a dead primary. With
      synchronous replication the primary answers only when the backup has the write, at the price
      of waiting for it.
    timers:
      takeover: "it takes over as primary"
  zh:
    title: "异步复制丢失写入"
    goal: "让 bob 读不到一个已经向 alice 确认成功的写入。"
    introduction: "n1 是主节点，n2 是它的备份。复制是异步的：主节点立即答复写请求，之后才把它发给备份。备份一段时间听不到主节点的消息就会接管。alice 想写入 x=A，bob 想读取 x。"
    explanation: "主节点确认 A 时，只有它自己有这个值，而备份在没有 A 的情况下接管了。这甚至不需要崩溃：在备份看来，网络慢和主节点宕机没有区别。同步复制中，主节点要等备份收到写入才答复，代价是必须等待。"
    timers:
      takeover: "它接管成为主节点"
