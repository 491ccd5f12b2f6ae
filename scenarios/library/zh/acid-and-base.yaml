# The narration of acid-and-base in Chinese, by the English line.
title: "ACID 与 BASE"
about: "n1 处的柜员把 30 从 kim 转给 zoe。kim 向 n2 查余额，zoe 向 n3 查。网络中途出了故障。事务会等待，不让任何人看到半笔转账。另一种办法是继续服务，事后再做完。"
conclusion: "ACID 宁可等待，也不露出半笔转账。BASE 照常应答，让它暂时可见，事后再完成。"
run acid: "ACID：一个事务"
run base: "BASE：两步加一个发件箱"
run two-cs: "ACID 的 C 与 CAP 的 C"
"Both databases have locked their account, and promise to obey n1. ACID means atomic (all or nothing), consistent, isolated (nobody sees half of it) and durable.":
  "两个数据库都锁住了各自的账户，并承诺听从 n1。ACID 指原子性（全做或全不做）、一致性、隔离性（没人看到一半）和持久性。"
"n1 has committed, and kim reads 70. But n3 is cut off, and has not heard of it. What will zoe read?":
  "n1 已经提交，kim 读到 70。但 n3 被隔离了，还不知道。zoe 会读到什么？"
"100":
  "读到 100"
"Then 30 would be missing, and everybody could see it.":
  "那样就少了 30，而且人人都看得到。"
"130":
  "读到 130"
"For all that n3 knows, n1 may have aborted.":
  "就 n3 所知，n1 也可能已经中止。"
"Nothing yet":
  "暂时什么也读不到"
"Her account stays locked until n3 learns the outcome.":
  "在 n3 得知结果之前，她的账户一直锁着。"
"zoe waits. That is the price of ACID in a partition.":
  "zoe 在等待。这就是 ACID 在分区时的代价。"
"The network is back, and zoe reads 130. Any two balances that could be read added up to 200. To keep such a rule is the C of ACID.":
  "网络恢复了，zoe 读到 130。任何时刻能读到的两个余额之和都是 200。守住这样的规则，就是 ACID 的 C。"
"n3 is cut off again. n2 takes 30 from kim, and in the same write notes in its outbox that zoe is to get them. The teller is done. BA: basically available.":
  "n3 又被隔离了。n2 从 kim 扣掉 30，并在同一次写入中往发件箱记下：这笔钱要给 zoe。柜员的事办完了。BA：基本可用。"
"kim reads 70, and nothing is locked. What will zoe read?":
  "kim 读到 70，什么都没有锁。zoe 会读到什么？"
"n3 knows of no transfer, and answers at once.":
  "n3 不知道有转账，立刻就应答。"
"No lock makes her wait.":
  "没有锁让她等待。"
"70 and 100 make 170: half a transfer is visible. zoe's balance is provisional, and will change without any new request. S: soft state.":
  "70 加 100 是 170：半笔转账可见。zoe 的余额只是暂时的，即使没有新的请求也会改变。S：软状态。"
"n2 has repeated its message until it arrived, and zoe reads 130. The sum is 200 again. E: eventually consistent.":
  "n2 不断重发消息，直到送达，zoe 读到 130。总额又是 200 了。E：最终一致。"
"Now one database has both accounts, and three copies. n1 makes the transfer in one transaction. The copy at n3 is cut off.":
  "现在两个账户都在同一个数据库里，它有三个副本。n1 用一个事务完成转账。n3 上的副本被隔离了。"
"n3 still holds 100 and 100, and zoe will read there. Which kind of consistency will that break?":
  "n3 存的仍是 100 和 100，zoe 将在那里读。这会破坏哪一种一致性？"
"That of ACID":
  "ACID 的一致性"
"Every copy keeps the rule: its two accounts add up to 200.":
  "每个副本都守住了规则：两个账户之和是 200。"
"That of CAP":
  "CAP 的一致性"
"Her read will miss a transfer that was confirmed before.":
  "她的读会错过此前已经确认的转账。"
"zoe reads 100. That is out of date, but n3 would say 100 for kim too. No copy holds half a transfer.":
  "zoe 读到 100。这个值过时了，但 n3 上 kim 的余额也是 100。没有哪个副本存着半笔转账。"
"So one word has two meanings. The C of ACID: the data obey their rules. The C of CAP: all copies act as one, and every read is up to date.":
  "所以同一个词有两个意思。ACID 的 C：数据遵守自己的规则。CAP 的 C：所有副本如同一个，每次读都是最新的。"
