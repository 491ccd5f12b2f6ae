# The narration of always-available in Chinese, by the English line.
title: "“可用”的两种含义"
about: "对 CAP 定理来说，每个正在运行的节点都回答每个请求，系统才算可用。对运维人员来说，大多数请求能按时（比如半秒内）得到回答，系统就算可用。这两种说法一致吗？"
conclusion: "CAP 的可用性要求每个节点都回答。运维人员的可用性只要求用户得到服务，这一点 CP 系统几乎总能做到。"
run too-late: "很慢的链路"
run cut-off: "一个节点被隔开"
"ann writes at n1, which passes her request to the leader, n3. A message between these two takes 400 ms. For whom is n1 available?":
  "ann 在 n1 写入，n1 把请求转给领导者 n3。这两个节点之间的消息要走 400 毫秒。对谁来说 n1 是可用的？"
"For both":
  "对两者都是"
"The round trip alone misses the operator's deadline.":
  "光是一个来回就超过了运维人员的时限。"
"Only for the theorem":
  "只对定理而言"
"The theorem sets no deadline.":
  "定理没有规定时限。"
"For neither":
  "对两者都不是"
"An answer will come, and the theorem asks no more.":
  "回答总会到来，而定理只要求这一点。"
"ann gets her answer after more than 800 ms. That satisfies the theorem, as an answer after an hour would. The operator counts it as a failure.":
  "800 多毫秒后 ann 得到了回答。这满足定理的要求，哪怕一小时后才回答也一样。运维人员却把它算作一次失败。"
"n1 is running, but cut off from the majority, so it cannot serve ann. She can also reach n2, and will try there next. For whom is the system available?":
  "n1 在运行，但与多数派隔开了，无法为 ann 服务。她也能连到 n2，接下来会去那里试。对谁来说系统是可用的？"
"Only for the operator":
  "只对运维人员而言"
"The operator counts requests, not nodes.":
  "运维人员数的是请求，不是节点。"
"The theorem demands that n1 itself serves her.":
  "定理要求 n1 自己为她服务。"
"n2 and n3 are a majority, and answer quickly.":
  "n2 和 n3 构成多数派，很快就能回答。"
"n1 could not serve ann, so she has turned to n2, which has answered in time. She has noticed nothing, yet for the theorem this system is not available.":
  "n1 无法为 ann 服务，于是她转向 n2，并及时得到了回答。她什么也没察觉，但按定理的标准，这个系统是不可用的。"
"So a CP system can be highly available. Google's Spanner is CP and offers 99.999%: partitions in its network are rare, and most users still reach a majority.":
  "所以 CP 系统也可以是高可用的。Google 的 Spanner 是 CP 系统，却提供 99.999% 的可用性：它的网络很少分区，即使分区，多数用户仍能连到多数派。"
