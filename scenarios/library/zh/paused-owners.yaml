# The narration of paused-owners in Chinese, by the English line.
title: "持有者停顿太久，又回来了"
about: "垃圾回收或虚拟机迁移能让进程暂停许多秒。其间它的锁过期，被别人拿走。Curator 在一篇技术说明中警告过这一点；HBase 曾有一台服务器睡了 79 秒，醒来后继续写入已经属于另一台服务器的数据。这里有 ZooKeeper 的锁、HBase 的 region 和 Redis 的键，时间取自现实，每种都分资源检查和不检查防护令牌两种情况。"
run curator: "ZooKeeper 锁，会话超时 3 秒，暂停 10 秒"
run curator-fenced: "同上，账户检查令牌"
run hbase: "HBase 的 region 服务器睡了 79 秒"
run hbase-fenced: "同上，文件系统隔离沉睡的服务器"
run redis: "3 秒后过期的 Redis 键，暂停 10 秒"
run redis-fenced: "同上，键旁边加一个计数器"
run redis-deleted: "持有者删除了已不属于自己的键"
"Ann has the lock, and Bob waits for it. She keeps it until she has been silent for three seconds.":
  "Ann 拿着锁，Bob 在等。只要三秒内听得到 Ann 的消息，锁就一直归她。"
"Ann's process is paused, and Bob will get the lock. What does she do first when she resumes?":
  "Ann 的进程被暂停，Bob 将拿到锁。她恢复后做的第一件事是什么？"
"She writes, as she was about to. Only then does she learn that her session has expired.":
  "接着写，她本来就正要写。写完她才听说自己的会话已经结束。"
"So two owners have written. The service did nothing wrong: it cannot stop Ann's process.":
  "于是两个持有者都写了。服务没有做错任何事：它管不到 Ann 的进程里面。"
"Now Ann and Bob send a number with each write, which they received with the lock.":
  "现在 Ann 和 Bob 每次写都带上一个号码，那是服务随锁一起发给他们的。"
"Ann will write once more when she resumes. Who can prevent it?":
  "Ann 恢复之后还会再写一次。谁能拦住她？"
"The account. It has seen Bob's number, which is higher than hers, and refuses the write.":
  "账户。它见过 Bob 更大的号码，就拒绝她的。"
"There still were two owners, but only one at a time could write.":
  "持有者仍然有过两个，但同一时刻只有一个写得进去。"
"server1 serves a region, and server2 is on standby. ZooKeeper grants sessions of at most 40 s.":
  "server1 管着一个 region，server2 随时可以接手。ZooKeeper 给的会话最长 40 秒。"
"server1 spends 79 seconds on garbage collection. Whose region is it after that?":
  "server1 做垃圾回收用了 79 秒。之后这个 region 归谁？"
"server2's, since about 40 seconds after the pause began. server1 still believes that it owns the region.":
  "归 server2，它在停顿开始大约 40 秒后拿到。server1 还以为是自己的。"
"When server1 woke up, it wrote to a region that it no longer owned. That is not what CP promises.":
  "server1 醒来后写进了一个已经不属于它的 region。这不是 CP 所承诺的。"
"Before HBase reassigns a region, it has HDFS close the old server's log. Here the region refuses old tokens, which has the same effect.":
  "HBase 把 region 交给别人之前，先让 HDFS 关掉旧服务器的日志。这里由 region 拒绝旧号码，效果相同。"
"server1 will wake up and write. What happens?":
  "server1 会醒来接着写。它得到什么？"
"It gets an error. An HBase server then shuts itself down.":
  "一个错误。HBase 的服务器这时会自己停掉。"
"The region has had only one writer at a time.":
  "这个 region 同一时刻只有一个写入者。"
"Ann has set a key that expires after three seconds, and keeps renewing it.":
  "Ann 设了一个能活三秒的键，并且不停地续期。"
"Is a Redis key any better or worse here than a ZooKeeper lock?":
  "在这里，Redis 的键比 ZooKeeper 的锁更好还是更差？"
"Neither. Both expire when they are not renewed, and nobody can tell a paused process from a dead one.":
  "都一样。不续期就到期，而谁也没法通知一个停住的进程。"
"They differ in the failover (see locks), and Redis has no growing number to send along.":
  "不同的是故障切换（见 locks），还有 Redis 没有随锁递增的号码可带。"
"A client that sets the key also increments a counter, and sends its value with each write.":
  "谁设了键，也把一个计数器加一，并在每次写时带上它。"
"Does that make the lock safe?":
  "这样锁就安全了吗？"
"It makes the account safe, as long as the counter is never lost.":
  "账户是安全的，只要计数器永远不丢。"
"Ann's late write is refused.":
  "Ann 迟到的写被拒绝了。"
"Three clients want the same key. It expires after 3 s, nobody renews it, and the work takes 3.5 s. Nothing fails.":
  "三个人要同一个键。键能活 3 秒，没人续期，活要干 3.5 秒。什么故障也没有。"
"The first client overruns by half a second, and deletes the key when its work is done. Whose key is it?":
  "第一个人晚了半秒，干完活把键删掉。那是谁的键？"
"It belongs to the second client, which has just begun. So the third client finds the lock free.":
  "是第二个人的，他才刚开始。于是第三个人发现锁空着。"
"From then on each client releases the next one's lock, and two of them work at the same time nearly always.":
  "从此每个人都放掉下一个人的锁，几乎一直有两个人同时在干活。"
