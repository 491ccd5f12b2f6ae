# The narration of paxos-leader-lease-skew in Chinese, by the English line.
title: "租约只和度量它的时钟一样可靠"
about: "有了租约，领导者不必询问别人，就按自己的状态回答读请求。它可以这样做，是因为其他节点承诺一段时间内不选别人，而领导者在承诺到期之前就不再依赖它。但“之前”是由两个时钟量出来的。它们的偏差可以达到漂移上限；如果领导者的时钟比这还慢，新领导者已经写入之后，旧领导者仍在回答读请求。用一轮心跳确认的读不需要时钟，但要多一次往返。"
run beyond-the-bound: "领导者的时钟以一半速度运行，远超漂移上限"
run within-the-bound: "领导者的时钟误差恰好等于漂移上限"
run read-index: "时钟仍然很慢，但读请求询问法定人数"
"A leader is elected. It holds a lease, and answers reads at once.":
  "选出了领导者。它持有租约，立刻回答读取。"
"The leader's clock runs too slowly from now on.":
  "从现在起，领导者的时钟走得太慢。"
"The leader is about to be cut off. The others wait until the lease has expired before they elect a new leader. Will every read see what the new leader writes?":
  "领导者就要被切断。其他节点等租约到期才选新领导者。每次读取都能看到新领导者写的内容吗？"
"No. By the old leader's clock only half the time has passed. It believes that it still holds the lease, and answers from an outdated state.":
  "不能。按旧领导者的时钟只过了一半时间。它以为自己还持有租约，读到的却已不是最新状态。"
"The same again: the clock of the current leader is slow, too.":
  "再来一次：现任领导者的时钟也走得慢。"
"The leader's clock is now a tenth too slow.":
  "它的时钟慢了十分之一。"
"The same partition, and the drift bound is a tenth, too. Will every read see what the next leader writes?":
  "同样的切断。允许的漂移上限也是十分之一。每次读取都能看到下一任领导者写的内容吗？"
"Yes. The leader relies on a lease for a fifth less than the time granted, so it stops before anybody else can be elected.":
  "能。领导者只按租期的五分之四使用租约，所以在别人可能当选之前它就停下了。"
"A leader is elected. Before each read it asks the others whether it still leads.":
  "选出了领导者。每次读取它都先问其他节点自己是否还是领导者。"
"The leader's clock runs at half speed, and it is about to be cut off. Will every read see what the next leader writes?":
  "领导者的时钟只有一半速度，而且它就要被切断。每次读取都能看到下一任领导者写的内容吗？"
"Yes. The old leader gets no answer from a quorum, so it answers no reads, whatever its clock says.":
  "能。旧领导者得不到多数派的回应，所以无论它的时钟显示什么，它都不回答读取。"
"The old leader has not noticed yet. Its readers wait, and are refused.":
  "旧领导者还没有察觉。向它读取的客户端先等待，然后被拒绝。"
