# The narration of quorum-overlap in Chinese, by the English line.
title: "读写法定人数"
about: "这个存储有 N = 3 个副本，没有领导者。W 个副本存下一次写入，它就算完成。读取时询问所有副本，等到其中 R 个，返回最新的值。这样的副本集合称为法定人数。R 和 W 取多少，存储才表现得像只有一份数据？"
conclusion: "读写法定人数相交，读就能找到最近完成的写入。要达到线性一致，读还必须把它返回的值写回去。"
run one-and-one: "R = 1、W = 1 的情形"
run two-and-two: "R = 2、W = 2 的情形"
run write-back: "R = 2、W = 2，读取增加第二阶段"
"ann writes x=new. With W = 1, the write is complete as soon as n1 has it. The messages that carry it to n2 and n3 are slow.":
  "ann 写入 x=new。W = 1 时，n1 一存下它，写入就完成了。把它送往 n2 和 n3 的消息很慢。"
"With R = 1, n3 answers cho alone: old. The read has missed a completed write, because their quorums share no replica.":
  "R = 1，所以 n3 独自回答 cho：old。这次读取漏掉了一次已完成的写入，因为两者的法定人数没有共同的副本。"
"Now R + W > N, so every read quorum shares a replica with every write quorum. ann's write is not complete yet: only n1 has it, and its messages are slow.":
  "现在 R + W > N，所以每个读法定人数都与每个写法定人数有共同的副本。ann 的写入还没完成：只有 n1 有它，而它的消息很慢。"
"bob has read at n1, which asked the others. Its quorum held new and old, so bob got new. Next cho reads at n3. Can she get old?":
  "bob 在 n1 读取，n1 询问了其他节点。它的法定人数里有 new 也有 old，所以 bob 得到 new。接下来 cho 在 n3 读取。她可能得到 old 吗？"
"No, because R + W > N":
  "不会，因为 R + W > N"
"That covers only completed writes.":
  "那只对已完成的写入成立。"
"Yes":
  "会"
"n2 and n3 are a quorum, and neither has new.":
  "n2 和 n3 构成法定人数，而它们都没有 new。"
"n2 replies first, and cho gets old, after bob got new. A single copy never goes back in time, so R + W > N is not enough for linearizability.":
  "n2 最先答复，于是在 bob 得到 new 之后，cho 得到了 old。只有一份数据时绝不会出现这种倒退，所以 R + W > N 还不足以保证线性一致性。"
"Again only n1 has new, and bob's read is about to find it. What should n1 do before it answers bob?":
  "又是只有 n1 存有 new，bob 的读取即将发现它。n1 在回答 bob 之前应该做什么？"
"Store new on a write quorum":
  "把 new 存到一个写法定人数上"
"Then every later read meets it.":
  "这样以后的每次读取都会遇到它。"
"Wait for all three replicas":
  "等齐三个副本"
"That changes no copy, and one crash would block reads.":
  "这不会改变任何副本，而且一个节点崩溃就会阻塞读取。"
"n1 sends new to the others again, and answers bob only when a second replica has it. This is called write-back.":
  "n1 再次把 new 发给其他节点，等第二个副本也有了它才回答 bob。这叫回写。"
"cho gets new, too. Overlapping quorums and write-back together make reads and writes linearizable.":
  "cho 也得到了 new。相交的法定人数加上回写，就使读写成为线性一致的。"
