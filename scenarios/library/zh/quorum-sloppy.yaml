# The narration of quorum-sloppy in Chinese, by the English line.
title: "宽松的法定人数：总能写，但不再是法定人数"
about: "有五个节点，其中三个是这个键的属主。分区后，一边有两个属主，另一边有一个属主和两个替身。Dynamo 让替身也算数：它们替属主保存提示，以后再移交。于是两边都接受写入、回答读取，却互不知情。按严格的规则，只有两个属主的那一边能继续，尽管它的节点更少：法定人数是该键属主的多数。"
run sloppy: "替身算数，两边各自继续"
run strict: "只有属主算数，一边等待"
"Key x belongs to n1, n2 and n3. n4 and n5 are the fallback nodes. Two of three make a quorum.":
  "键 x 属于 n1、n2 和 n3。n4 和 n5 是替补。三个中有两个就构成法定人数。"
"A partition: n1 and n2 on the left, n3 with both fallback nodes on the right.":
  "网络分区：n1 和 n2 在左边，n3 和两个替补在右边。"
"A client writes on each side. Which side can accept the write?":
  "两边各有一个客户端写入。哪一边能接受写入？"
"Both: the left has two owners; on the right the fallback nodes keep hints for n1 and n2, and a hint counts. The two sides know nothing of each other.":
  "两边都能：左边有两个所有者；右边由替补为 n1 和 n2 保存提示，而提示也算数。两边互不知情。"
"The partition is healed. Hints are handed over to their owners, and the replicas compare and exchange what differs.":
  "链路恢复。提示移交给所有者；副本互相比较，并补上有差异的数据。"
"Key x belongs to n1, n2 and n3. n4 and n5 are the fallback nodes. Two owners of three make a quorum.":
  "键 x 属于 n1、n2 和 n3。n4 和 n5 是替补。三个所有者中有两个才构成法定人数。"
"The client on the right writes \"eggs\". n4 has read the current version, and sends the value to the owners.":
  "右边的客户端写入 eggs。n4 已问过现有的值，正把新值发给所有者。"
"A partition begins before the value reaches n1 and n2: those two are on the left, n3 and both fallback nodes on the right.":
  "新值还没到达 n1 和 n2，网络就分区了：它们俩在左边，n3 和两个替补在右边。"
"n3 has \"eggs\", and n5 keeps it as a hint for an owner that is cut off. Is that two of three? And which side can accept the next write?":
  "n3 有 eggs，n5 也为一个被隔离的所有者保存了提示。这算三个中的两个吗？下一次写入哪一边能接受？"
"A hint is not an owner's copy: the two owners on the left do not know of the write and will go on without it. So the client gets no answer, which is honest. Only the left goes on: two nodes of five, but two owners of three.":
  "提示不是所有者的副本：左边的两个所有者不知道它，会撇开它继续。所以客户端得不到答复，这正是实情。只有左边能继续：五个节点中它虽然只有两个，却占了三个所有者中的两个。"
"The partition is healed and the hints are handed over: \"eggs\" appears after all.":
  "链路恢复。提示移交给所有者：eggs 终究出现了。"
