# The narration of lww-clock-skew in Chinese, by the English line.
title: "最后写入者胜，但以谁的时钟为准？"
about: "两次写入冲突时，这个存储保留时间戳较晚的那次，也就是说它信任节点的时钟。如果某个时钟慢了，经过该节点的写入看起来比之前的写入还旧，所有副本都会丢弃它，尽管客户端已被告知写入成功。用计数器代替时钟（ABD），或用版本向量记录写入者见过什么，就不会丢数据。"
run lww: "时钟较晚者胜"
run logical: "计数器较大者胜"
run siblings: "写入只取代它见过的值，否则两个值都保留"
"Three replicas. The clock of n2 is ten seconds slow, and nobody knows.":
  "三个副本。n2 的时钟慢了十秒，没有人知道。"
"Watch the versions of the two writes: the replicas compare nothing else.":
  "注意两次写入的版本：副本比较的只有它。"
"Ann writes through n1, whose clock is right.":
  "Ann 通过 n1 写入，n1 的时钟是准的。"
"Three seconds later Bob writes through n2. He is told that his write is stored.":
  "三秒后 Bob 通过 n2 写入，得到的回答是：已保存。"
"Bob reads what he has just written. What does he get?":
  "Bob 读自己刚写的内容。他读到什么？"
"His own write. Its version is newer than Ann's, whatever the clock of n2 says.":
  "他自己写的。不管 n2 的时钟怎么说，它的版本比 Ann 的新。"
"Why: this version follows from what the replicas have seen, not from a clock.":
  "原因：这里的版本取决于副本见过什么，与时钟无关。"
"Try in `step`: compare the runs (R); or cut n2 off (P) before Bob writes. What is he told now?":
  "在 `step` 里试试：比较各个运行（R）；或者在 Bob 写之前用 P 隔离 n2。这时他得到什么回答？"
"What Ann wrote. To the replicas, Bob's write looks seven seconds older than hers.":
  "Ann 写的。在副本看来，Bob 的写入比她的早七秒。"
"Watch the timestamps of the two writes: the replicas compare nothing else.":
  "注意两次写入的时间戳：副本比较的只有它。"
"Why: a later timestamp does not mean a later write. A timestamp is only as good as the clock behind it.":
  "原因：某个时钟上较晚的，在现实中未必较晚。时间戳是否可靠，取决于生成它的时钟。"
