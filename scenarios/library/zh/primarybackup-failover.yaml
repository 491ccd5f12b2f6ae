# The narration of primarybackup-failover in Chinese, by the English line.
title: "主节点在写入时崩溃"
about: "主节点 n1 接受所有写入，并把它们发给两个备份节点。如果它沉默太久，就由一个备份节点接管。账户里有 100，客户端写入 200 时，n1 恰好出了故障。"
conclusion: "已确认的写入要想在故障切换后仍然存在，备节点必须在客户端得到答复之前就保存了它。"
run async: "异步复制"
run sync: "同步复制"
run cut-off: "旧的主节点回来了"
"n1 has just lost its network. It stores 200, sends it to the backups, and answers ok without waiting for them. Redis and MySQL do so by default.":
  "n1 刚刚断网。它存下 200，发给各个备份，不等它们就回答 ok。Redis 和 MySQL 默认就是这样。"
"n1 has crashed for good, and a backup takes over. The writer was told ok. What will a reader get?":
  "n1 彻底崩溃了，一个备份节点接管。写入方已经得到了 ok。读取方会读到什么？"
"The only copy of 200 is on n1's disk.":
  "200 仅有的一份在 n1 的磁盘上。"
"An error":
  "一个错误"
"The new primary cannot know that something is missing.":
  "新的主节点无从知道少了东西。"
"The write never reached a backup.":
  "这次写入从未到达任何备份。"
"The reader gets 100. An acknowledged write is lost, and nobody is told.":
  "读取方得到 100。一次已确认的写入丢失了，而且没有人得到通知。"
"The same failure, side by side. On the right, n1 answers only when both backups have the write on disk. It sends them 200 and waits.":
  "同样的故障，并排来看。在右边，只有两个备份都把写入存盘后 n1 才回答。它把 200 发给它们，然后等待。"
"n1 crashes. On the right, the writer gets no answer. What can it conclude about its write?":
  "n1 崩溃了。在右边，写入方没有得到回答。关于这次写入，它能得出什么结论？"
"It failed":
  "写入失败了"
"Had the write reached the backups just before the crash, the writer would have seen the same.":
  "假如写入恰好在崩溃前到达了备份，写入方看到的也一样。"
"Nothing":
  "得不出结论"
"The write may or may not have reached the backups.":
  "写入可能到达了备份节点，也可能没有。"
"Both readers get 100, but on the right no promise is broken: the writer was never told ok. That safety costs a round trip for every write.":
  "两边的读取方都得到 100，但右边没有违背任何承诺：写入方从未收到 ok。这份安全的代价是每次写入多一个来回。"
"Replication is asynchronous again. n1 has acknowledged 200, and is only cut off. A backup takes over in a new term, or period of office. What happens to 200 when n1 returns?":
  "又回到异步复制。n1 已经确认了 200，这次它只是被隔开了。一个备份节点在新的任期接管。n1 回来以后，200 会怎样？"
"n1 deletes it":
  "n1 把它删掉"
"The log of the later term wins.":
  "以较新任期的日志为准。"
"The others adopt it":
  "其他节点采纳它"
"They may have accepted conflicting writes since.":
  "它们此后可能已经接受了与之冲突的写入。"
"n1 learns of the later term, becomes a backup, and removes 200 from its log. The write is lost although no node crashed.":
  "n1 得知有了更新的任期，变成备份节点，并从日志中删掉 200。没有任何节点崩溃，写入却丢了。"
"The new value, 200":
  "新值 200"
"The old value, 100":
  "旧值 100"
