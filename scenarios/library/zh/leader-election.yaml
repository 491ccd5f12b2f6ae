# The narration of leader-election in Chinese, by the English line.
title: "三台机器通过 ZooKeeper 选出领导者"
about: "Ann、Bob 和 Kim 都能运行某个服务，但同一时间只允许一个运行。每个人在 ZooKeeper 里创建一个带编号的临时节点，最老节点的属主就是领导者，直到它的会话结束（Curator 的 LeaderLatch；今天常用 Kubernetes 的 Lease）。只要机器只是崩溃或被隔离，就绝不会有两个领导者。暂停会造成什么，见 paused-owners。"
"Ann came first and is the leader: she holds the lock, and keeps it. Bob is next in line, and then Kim.":
  "Ann 最先到，成为领导者：她拿到锁并一直持有。Bob 排在第二，Kim 第三。"
"Ann crashes. When does Bob take over?":
  "Ann 崩溃了。Bob 什么时候接手？"
"After three seconds, when her session has expired. Until then nobody can know that she is gone.":
  "三秒之后，等她的会话过期。在此之前，谁也无法确定她已经不在了。"
"Now Bob loses ZooKeeper, but keeps running. Are there two leaders when Kim takes over?":
  "现在 Bob 连不上 ZooKeeper，但仍在运行。Kim 接手时会有两个领导者吗？"
"No. Bob steps down after two seconds without an answer, one second before his session can expire.":
  "不会。Bob 两秒没有收到回答就主动退位，比他的会话最早可能过期的时刻还早一秒。"
"There was a leader most of the time, and never two.":
  "大部分时间都有领导者，而且从未同时有两个。"
