# The narration of 2pc-coordinator-crash in Chinese, by the English line.
title: "协调者宕机时，两阶段提交会阻塞"
about: "银行的两家分行各管自己的账户，总行用两阶段提交在它们之间转账。分行一旦投了 YES，就既不能自行提交，也不能自行中止。这时总行崩溃了。两家分行都没有问题，两个账户却一直锁着，直到总行恢复：这就是两阶段提交发生阻塞的窗口。"
run no-crash: "Head 不崩溃，没有人等待"
run undecided: "Head 在作出决定前崩溃，十秒后恢复"
run decided: "Head 已把决定写入磁盘，还没通知任何人就崩溃"
run never-back: "Head 不再恢复，账户一直锁着"
run heuristic: "分行不再等待而中止，但 Head 已经提交"
run takes-part: "Head 自己也参与，在作出决定后、执行决定前崩溃"
run bank: "大量转账和读取，Head 反复崩溃"
"Anna's account is at North, John's at South; each holds 100. Head moves money between them.":
  "Anna 的账户在 North，John 的在 South，各有 100。Head 负责在两者之间转账。"
"Head moves 20 from Anna to John. Both branches are in doubt only for one round trip and two forced writes.":
  "Head 从 Anna 转 20 给 John。双方只在一次消息往返和两次刷盘之间处于未决状态。"
"Ann reads her account at North a second later. Does she have to wait?":
  "一秒后 Ann 到 North 读自己的账户。她要等吗？"
"No. North has learned the decision and released the locks.":
  "不用。North 已经得知决定，释放了锁。"
"Why: locks are held from the YES vote until the decision arrives. Here that is short; a crash of Head makes it long.":
  "原因：从投 YES 到得知决定，锁一直被持有。这里时间很短；Head 一崩溃就变长。"
"Try in `step`: crash Head (c) just after North has voted YES. What is Ann told?":
  "在 `step` 里试试：在 North 刚投 YES 之后让 Head 崩溃（c）。Ann 得到什么回答？"
"Head moves 10 from Anna to John: it asks both branches to vote, both say YES, Head forces its decision to disk and tells both.":
  "Head 从 Anna 转 10 给 John：它请双方投票，双方都投 YES，Head 把决定刷盘，再通知双方。"
"Head will crash during its next forced write, which is its next decision. The decision is lost.":
  "Head 将在下一次刷盘时崩溃，那正是它的下一个决定。这个决定会丢失。"
"Head moves 20 from Anna to John. North and South vote YES.":
  "Head 从 Anna 转 20 给 John。North 和 South 都投了 YES。"
"Ann wants to read her account at North, which has voted YES. What can North answer?":
  "Ann 想在已投 YES 的 North 读自己的账户。North 能怎么回答？"
"Nothing. The balance is either 90 or 70, and only Head knows which. The account stays locked.":
  "无法回答。100 减 10 还是减 30，取决于 North 不知道的决定。账户一直锁着。"
"Why: North has promised to follow Head's decision. If it decided alone, it might contradict Head.":
  "原因：North 承诺过服从 Head 的决定。North 擅自做什么，Head 都可能已经决定了相反的。"
"Head is back. It finds no decision on its disk, so it answers every inquiry with: aborted.":
  "Head 回来了。它在磁盘上找不到决定，于是对来问的一律回答：已中止。"
"Try in `step`: restart Head (c) soon after its crash. How long are the accounts locked now?":
  "在 `step` 里试试：Head 崩溃后马上重启它（c）。现在账户锁了多久？"
"Head will crash as soon as its next decision is on disk.":
  "Head 将在下一个决定落盘之后崩溃。"
"The transfer is committed: Head's disk says so. Do North and South know?":
  "转账已经提交：Head 的磁盘上就是这么写的。North 和 South 知道吗？"
"No. To them it looks exactly as if Head had crashed before deciding. They wait.":
  "不知道。在它们看来，这与 Head 还没决定就崩溃没有任何区别。只能等。"
"Head is back, finds its decision, and repeats it until both have acknowledged it.":
  "Head 回来了，找到自己的决定，反复通知，直到双方都确认。"
"Why: the decision survived the crash on disk. Only the message was missing, and the two had to wait for it.":
  "原因：磁盘上的决定不怕崩溃。缺的只是消息，所以双方只好等。"
"Try in `step`: restart Head (c) sooner. Does that change the decision, or only the wait?":
  "在 `step` 里试试：早一点重启 Head（c）。变的是决定，还是只有等待的时间？"
"Head moves 20 from Anna to John. Both vote YES, and Head crashes before it tells anybody.":
  "Head 从 Anna 转 20 给 John。双方都投 YES，Head 还没通知任何人就崩溃了。"
"Could North and South agree to abort, now that they have waited so long?":
  "已经等了这么久，North 和 South 能不能商量好一起中止？"
"Not safely. Head may have decided to commit, and told the clerk, before it crashed.":
  "不安全。Head 崩溃之前可能已经决定提交，并告诉了柜员。"
"Why: only Head knows what it decided. North and South have been up all the time, yet they can do nothing.":
  "原因：决定了什么，只有 Head 知道。North 和 South 一直正常运行，却什么也做不了。"
"Try in `step`: restart Head (c) now. Nothing else releases the accounts: that is what blocking means.":
  "在 `step` 里试试：现在重启 Head（c）。除此之外账户无法解锁：这就是阻塞的含义。"
"North and South have waited long enough and abort on their own. What can go wrong?":
  "North 和 South 等得够久了，自行中止。会出什么问题？"
"Head had decided to commit. When it is back and says so, it learns that neither branch did: heuristic damage, which people must repair.":
  "Head 其实已经决定提交。它回来后通知大家，却发现没人照做：启发式损害，只能由人来修复。"
"Why: a branch that decides on its own is free again, but the transfer is no longer all or nothing.":
  "原因：擅自决定的一方恢复了可用，但转账不再是要么全做、要么全不做。"
"Try in `step`: restart Head (c) before the branches give up waiting. Is there any damage then?":
  "在 `step` 里试试：在分行失去耐心之前重启 Head（c）。这时还有损害吗？"
"Anna's account is at North, Rosa's at Head; each holds 100. Head moves money between them.":
  "Anna 的账户在 North，Rosa 的在 Head，各有 100。Head 负责在两者之间转账。"
"Head forces its own YES vote to disk, and then its decision. It will crash as soon as the decision is there.":
  "Head 先把自己的 YES 刷盘，再把决定刷盘。决定落盘后它就会崩溃。"
"The 10 have neither left Rosa's account nor reached Anna's. What must Head do when it is back?":
  "这 10 块既没离开 Rosa 的账户，也没到 Anna 的账户。Head 回来后必须做什么？"
"It finds two records on its disk: its own YES, with the change to make, and its decision. It applies the change and tells North.":
  "在磁盘上找到两样东西：自己的 YES（连同要做的修改）和自己的决定。然后照做，并通知 North。"
"Why: a decision takes effect when it is forced to disk, not when the message about it arrives.":
  "原因：决定从刷盘那一刻起生效，而不是从通知的消息起。"
"Try in `step`: crash North (c) just before Head is back. Who waits for whom now?":
  "在 `step` 里试试：在 Head 回来之前让 North 崩溃（c）。现在谁在等谁？"
"Eight accounts: three each at North and South, two at Head. Every node coordinates the transactions of its own clients.":
  "八个账户：North 和 South 各三个，Head 两个。每个节点都协调自己客户端的请求。"
"Watch the balances: their sum is 800, whatever crashes.":
  "注意余额：不管谁崩溃，总和都是 800。"
"Head's disk is slow. The clerk moves 10 from Greg to Mary; Head crashes while its decision is still being written.":
  "Head 的磁盘很慢。柜员从 Greg 转 10 给 Mary；Head 的决定还没落盘，Head 就崩溃了。"
"Which transfers are held up while Head is down?":
  "Head 停机期间，哪些转账会被拖住？"
"Those that touch Head's accounts, and those that touch an account locked by one of Head's transactions, such as Greg's and Mary's.":
  "涉及 Head 账户的，以及涉及被 Head 协调的转账锁住的账户的：Greg 和 Mary 的肯定在内。"
"Head will crash again when its fourth forced write from now is done.":
  "Head 再次崩溃：在此后第四次刷盘完成的时候。"
"Why: locks outlive the coordinator's crash, so unrelated transfers wait too. Nothing is lost, but not everybody is served.":
  "原因：协调者崩溃，锁还在，于是不相干的人也要等。什么也没丢，但不是人人都得到服务。"
"Try in `step`: crash South (c) as well while Head is down. Which transfers still go through?":
  "在 `step` 里试试：Head 停机时让 South 也崩溃（c）。还有哪些转账能完成？"
