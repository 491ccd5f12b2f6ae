# The narration of mysql-ab in Chinese, by the English line.
title: "弱一致性、最终一致性和强一致性"
about: "数据库 A 是主节点，接受所有写入。数据库 B 是它的备份，像 MySQL 从库一样提供读取。两边都存着 x=1。一个客户端在 A 上写入 2，另一个在 B 上读。一致性模型规定哪些回答是允许的。"
conclusion: "一致性越强，请求等待副本之间消息的时间就越长。"
run weak: "A 不做复制"
run eventual: "异步复制"
run fast: "同步复制"
run strong: "B 先问 A 再回答"
"A stores x=2 and answers ok. It sends nothing to B.":
  "A 存下 x=2，回答 ok。它什么也没有发给 B。"
"Fifteen seconds later B still answers 1. A read that misses a completed write is stale. Weak consistency allows that forever.":
  "十五秒后，B 仍然回答 1。没有看到已完成写入的读取叫过时读。弱一致性允许一直这样下去。"
"A answers ok at once, and sends x=2 to B. That message takes two seconds. What does B answer half a second from now?":
  "A 立刻回答 ok，并把 x=2 发给 B。这条消息要走两秒。半秒之后 B 会回答什么？"
"The write is complete, but only A knows.":
  "写入确实完成了，但只有 A 知道。"
"B answers from its own copy.":
  "B 用自己的副本回答。"
"Nothing until the message arrives":
  "消息到达之前不回答"
"B does not know that one is coming.":
  "B 并不知道有消息正在路上。"
"B answers 1, another stale read. The new value is still on its way.":
  "B 回答 1，又是一次过时的读取。新值还在路上。"
"The message has arrived, and B answers 2. This is eventual consistency: if writes stop, all copies become equal in the end.":
  "消息已经到达，B 回答 2。这就是最终一致性：只要写入停止，所有副本最终都会相同。"
"Now the link is fast, and A waits for B. B has saved x=2 on its disk and told A so. It will show the new value when A reports the write committed, that is, final.":
  "现在链路很快，而且 A 会等 B。B 已把 x=2 存盘并告诉了 A。等 A 通知这次写入已提交（即成为定局），B 才会显示新值。"
"A commits and answers ok. x=2 is on both disks. Can a read on B still be stale?":
  "A 提交并回答 ok。x=2 已在两块磁盘上。在 B 上还会读到过时的值吗？"
"Yes":
  "会"
"B has not yet heard of the commit.":
  "B 还没有得知提交的消息。"
"No":
  "不会"
"B has saved the write, but does not show it yet.":
  "B 已把写入存盘，但还没有显示它。"
"B answers 1. A fast link shortens the time in which reads are stale, but never to zero.":
  "B 回答 1。快速的链路能缩短出现过时读的时间，却永远不能把它缩短到零。"
"The link is slow again, and the write is complete. B does not answer this read yet. It first asks A which writes are committed.":
  "链路又变慢了，写入已经完成。B 暂不回答这次读取，而是先问 A 哪些写入已经提交。"
"A has replied, B has all those writes, and it answers 2. The read took a round trip: four seconds.":
  "A 已经回复，B 有了所有这些写入，于是回答 2。这次读取花了一个来回：四秒。"
"This is strong consistency, or linearizability: the system behaves like a single copy. Each read sees every write that completed before the read began. The price is waiting for messages.":
  "这就是强一致性，也叫线性一致性：系统表现得就像只有一份数据。每次读取都能看到在它开始之前完成的所有写入。代价是要等消息。"
"The new value, 2":
  "新值 2"
"The old value, 1":
  "旧值 1"
