# The narration of primarybackup-failover in Chinese, by the English line.
title: "已经确认，却丢了"
about: "主节点确认了一次写入，还没传送出去就崩溃了；备节点在没有这次写入的情况下接管。异步复制就是这样丢失已确认的写入的，而且客户端毫不知情。同步复制为每次写入付出一次往返，但一次也不丢。"
run async: "先确认，后传送"
run sync: "先传送，全部收到后再确认"
run cut-off: "旧的主节点没有死，只是被隔离，后来又回来了"
"n1 is the primary; n2 and n3 are its backups, 50 ms away.":
  "n1 是主节点；n2 和 n3 是它的备份，相距 50 毫秒。"
"The writer writes 200. n1 forces it to its own disk and answers: done.":
  "写入者写入 200。n1 写入自己的磁盘后答复：完成。"
"n1 is cut off before its message to the backups has arrived, and then its machine burns down.":
  "n1 发出的数据还没送达，它就被隔离，随后整台机器烧毁。"
"A backup has taken over. The writer was told that 200 is stored. What does the reader see?":
  "一个备份已经接管。写入者得到的答复是 200 已保存。读取者会看到什么？"
"100. The new primary never heard of 200, and a reader cannot know that it is missing.":
  "100。新的主节点从未收到 200，读取者也无从知道它丢了。"
"n1 is the primary; it acknowledges a write only once n2 and n3 have it on disk, too.":
  "n1 是主节点；只有 n2 和 n3 也已落盘，它才答复。"
"The writer writes 200. n1 ships it and waits.":
  "写入者写入 200。n1 把它发出去，然后等待。"
"The writer got no answer. What may the reader see?":
  "写入者没有得到答复。读取者可能看到什么？"
"100. No acknowledged write is missing: the writer was never told that 200 is stored, and must treat the outcome as unknown.":
  "100。已确认的写入一个都没丢：没有人告诉写入者 200 已保存，它只能当作结果未知。"
"n1 is cut off. It does not notice, goes on, and tells the writer that 200 is stored.":
  "n1 被隔离。它并不知情，继续工作，并答复写入者：200 已保存。"
"n2 has taken over. Now two nodes believe that they are the primary. What becomes of what n1 has done alone?":
  "n2 已经接管。两个节点都以为自己是主节点。n1 独自完成的写入会怎样？"
"n1 discards it when it hears of the later term: it truncates its log, and rolls its state back to the last entry that both have.":
  "它得知有更新的任期后就放弃这些写入：截断日志，把状态回滚到双方都有的最后一条。"
"The link is healed, and n1 learns that it is no longer the primary.":
  "链路恢复，n1 得知自己已不是主节点。"
