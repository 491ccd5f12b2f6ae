# The narration of ca-without-p in Chinese, by the English line.
title: "既一致又可用，直到网络断开"
about: "“要 CA 不要 P”说的是一对数据库，每次写入先复制到对方再应答：它是一致的，只要链路正常也是可用的。但没有人能选择不发生分区。链路断开时，这对数据库要么停下来，失去 A；要么各自继续，失去 C。这就是经典的同步复制关系数据库：今天的 MySQL 半同步复制，或开启 synchronous_commit 的 PostgreSQL。两者都用一项设置决定备库不应答时主库怎么办。"
run no-cut: "链路正常，无需选择"
run stalls: "链路断开，两边都停下"
run diverges: "链路断开，两边各自继续"
"A and B are a pair of databases. Each write is on both before it is acknowledged. One seat is left on a flight.":
  "A 和 B 是一对数据库，每次写入都要两边都有了才应答。某个航班只剩一个座位。"
"Anna at A and Ben at B are about to book the same seat. The link works. Who gets it?":
  "在 A 的 Anna 和在 B 的 Ben 马上要订同一个座位。链路正常。谁会订到？"
"Anna, who came first. Ben is told at once that the seat is taken. The pair is consistent and available.":
  "先来的 Anna。Ben 立刻得知座位已被订走。这对数据库既一致又可用。"
"Why: A and B could talk to each other. CA is what every system offers as long as nothing fails.":
  "原因：A 和 B 能互相通信。只要没有故障，任何系统都能做到 CA。"
"The link between A and B is cut for seven seconds. A write must still be on both sides before it is acknowledged.":
  "A 和 B 之间的链路断开七秒。写入仍然要两边都有了才应答。"
"Anna and Ben book the seat, each on their own side. What are they told?":
  "Anna 和 Ben 各在自己这一边订这个座位。他们得到什么答复？"
"Nothing. Neither side can reach the other, so both wait until Anna and Ben give up. Nobody is told anything false, but the pair is not available: this is CP.":
  "没有答复。两边互相联系不上，只能等，直到 Anna 和 Ben 放弃。没有人得到错误的答复，但系统不可用：这就是 CP。"
"Why: the pair prefers no answer to a wrong one. Once the link is healed, both sides agree on who has the seat.":
  "原因：这对数据库宁可不答，也不答错。链路恢复后，两边对座位归谁的看法一致。"
"The link is cut again. But now each side declares the other dead after a second, and goes on alone.":
  "链路又断了。但这次每一边过一秒就认为对方已死，各自继续工作。"
"Both are told that they have it. Each side is available, and the seat is sold twice: this is AP.":
  "两个人都被告知订到了。每一边都可用，座位却卖了两次：这就是 AP。"
"The link is healed. One side must discard what it did alone, and with it a booking that was confirmed.":
  "链路恢复。其中一边必须放弃它独自做的事，一个已经确认的预订也随之作废。"
"Why: partitions are not optional. If you do not choose between C and A beforehand, your configuration has chosen for you.":
  "原因：没有人能选择不发生分区。如果事先没有在 C 和 A 之间做决定，你的配置就已经替你决定了。"
