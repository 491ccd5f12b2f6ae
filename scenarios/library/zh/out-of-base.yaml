# The narration of out-of-base in Chinese, by the English line.
title: "2PC、3PC、Paxos 和 Zab 来自 BASE 吗？"
about: "有些入门材料是这么说的。BASE 指基本可用、软状态、最终一致。要检验这个说法，就把一个节点与另外两个隔开，看每种协议在那里怎么做。如果是 BASE，这个节点会尽力回答，差异以后再解决。没有一种协议这样做。2PC（1978）比 BASE 这个词（1997）早二十年，而且四种协议都宁可放弃可用性，也不放弃一致性。真正源于 BASE 的是 Dynamo 和 Cassandra（见 quorum-sloppy），在事务方面则是 TCC 和 saga（见 tcc 和 transfer）。"
run two-phase: "两阶段提交"
run three-phase: "三阶段提交，由法定人数替沉默的节点作决定"
run paxos: "每笔转账占 Multi-Paxos 的一个槽位"
run zab: "每笔转账由 Zab 广播"
"Three nodes, and money that moves between accounts. Zoe, at n3, moves money between Ann's account and her own.":
  "三个节点，钱在账户之间转来转去。Zoe 在 n3 旁边，在 Ann 的账户和自己的账户之间转账。"
"n3 is cut off from the others. If the protocol were basically available, what would Zoe be told?":
  "n3 与其他节点断开了。假如协议是“基本可用”的，Zoe 会得到什么回答？"
"That it is done. The node would record it, and settle it with the others later. Here she gets no answer, or a refusal.":
  "“已经办好了。”节点先记下来，以后再与其他节点对账。可在这里，她得不到回答，或者被告知不行。"
"All accounts are correct at all times: consistency was kept, and availability given up. That is the opposite of BASE.":
  "所有账户自始至终都是对的：保住了一致性，放弃了可用性。这正好与 BASE 相反。"
