# The narration of ca-without-p in Chinese, by the English line.
title: "一对数据库能做到 CA 吗？"
about: "CAP 常被说成“三选二”。那为什么不选一致性和可用性呢？这里的两个数据库先把每次写入复制给对方，然后才回答。航班只剩一个座位，anna 和 ben 都想要。"
conclusion: "分区无法排除，所以号称 CA 的系统在分区到来时仍然要放弃 C 或 A。"
run no-cut: "链路正常"
run stalls: "链路断开，双方都等待"
run diverges: "各自独立继续"
"anna books with a compare-and-set (cas): \"if the seat is free, make it mine\". The primary, A, confirms once B has stored the booking.":
  "anna 用比较并设置（cas）订座：“如果座位空着，就归我”。B 存下订单之后，主节点 A 才确认。"
"B forwards ben's request to A, and ben learns that the seat is taken. So far the pair is consistent and available.":
  "B 把 ben 的请求转给 A，ben 得知座位已被订走。到目前为止，这对数据库既一致又可用。"
"Start again, with the link cut. Both databases are running. Who gets a confirmation?":
  "重新开始，这次链路断了。两个数据库都在运行。谁会得到确认？"
"anna, who asks the primary":
  "anna，她问的是主节点"
"A must first store the booking on B.":
  "A 必须先把订单存到 B 上。"
"Both":
  "两人都会"
"Neither database may confirm alone.":
  "哪个数据库都不能独自确认。"
"Nobody":
  "谁都不会"
"Every write needs both databases.":
  "每次写入都需要两个数据库。"
"Neither booking is confirmed. The pair has given up availability. A crash of either database would stop it, too.":
  "两个订单都没有得到确认。这对数据库放弃了可用性。任何一个数据库崩溃，同样会让它停下来。"
"To survive a crash, each database on the right goes on alone if the other is silent for about a second. The link is cut again. Who gets a confirmation there?":
  "为了挺过崩溃，右边的每个数据库在对方沉默约一秒后就独自继续。链路再次断开。那里谁会得到确认？"
"Only anna, who is first":
  "只有先来的 anna"
"B never hears of her booking.":
  "B 根本不知道她订了座。"
"A cut link looks exactly like a crash of the other side.":
  "链路断开和对方崩溃看起来一模一样。"
"Neither database waits for the other any longer.":
  "两个数据库都不再等对方了。"
"B takes A for dead, and becomes primary. A is still primary, too. This is called split brain.":
  "B 以为 A 已经死了，自己成为主节点。而 A 也仍是主节点。这叫脑裂。"
"On the right, A confirms the seat to anna, and B to ben. That pair has given up consistency, and the other availability.":
  "在右边，A 把座位确认给 anna，B 确认给 ben。这一对放弃了一致性，另一对放弃了可用性。"
"The link is healed, and A has discarded anna's confirmed booking. Nobody can choose to have no partitions. \"CA\" only means that you have not looked at what happens in one.":
  "链路恢复，A 丢弃了 anna 已确认的订单。没有人能选择不发生分区。“CA”只不过意味着还没有考虑分区时会发生什么。"
