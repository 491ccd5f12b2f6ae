# The narration of last-writer-wins in Chinese, by the English line.
title: "哪次写入才是最后一次？"
about: "各个副本收到两次写入的顺序可能不同，却必须留下同一个。所以每次写入都带一个时间戳，最大的胜出。这里 n2 的时钟慢了十秒。读写的法定人数都是两个。"
conclusion: "时钟不一致时，较早的写入可能胜出。逻辑时钟不依赖真实时钟也能给写入排序。"
run clock: "时间戳来自时钟"
run counter: "时间戳来自计数器"
"ann writes x=A through n1, which stamps it with the time on its clock: 12 s. All three replicas store A.":
  "ann 通过 n1 写入 x=A，n1 用自己时钟上的时间给它打上时间戳：12 秒。三个副本都存下了 A。"
"Three seconds later bob writes x=B through n2, whose clock says 5 s. n2 sends B to the replicas with that timestamp. What happens to the write?":
  "三秒后 bob 通过 n2 写入 x=B，而 n2 的时钟显示 5 秒。n2 把 B 连同这个时间戳发给各副本。这次写入会怎样？"
"It replaces A":
  "它取代 A"
"Replicas compare timestamps, not the order of arrival.":
  "副本比较的是时间戳，不是到达的先后。"
"bob gets an error":
  "bob 得到一个错误"
"To a replica it is just a delayed old write, which is no error.":
  "在副本看来，这只是一次迟到的旧写入，算不上错误。"
"It is confirmed, but discarded":
  "得到确认，却被丢弃"
"It looks as if A had already overwritten it.":
  "看起来就像它早已被 A 覆盖了。"
"The replicas acknowledge the write, but keep A: its timestamp of 12 s beats the 5 s that B has from the slow clock of n2. bob is told ok.":
  "副本确认了这次写入，却保留 A：它的时间戳是 12 秒，而 B 从 n2 的慢时钟得到的只有 5 秒。bob 得到了 ok。"
"bob reads A. His write is lost without any crash or partition. This rule, \"last writer wins\", is only as good as the clocks.":
  "bob 读到 A。没有崩溃，也没有分区，他的写入却丢了。这条“最后写入者胜”的规则是否可靠，全看时钟准不准。"
"On the right, the timestamp is a counter, and A has number 1. Before it writes B, n2 asks a quorum for the highest number.":
  "在右边，时间戳是一个计数器，A 的编号是 1。写入 B 之前，n2 先向法定人数询问最大的编号。"
"n2 adds one, and sends B with number 2. Quorums overlap, so this is higher than the number of every completed write.":
  "n2 把编号加一，发出编号为 2 的 B。法定人数相互重叠，所以它比任何已完成写入的编号都大。"
"On the right, bob reads B. Such a counter is called a logical clock. It costs a round trip for each write, and needs no real clock.":
  "在右边，bob 读到 B。这样的计数器叫逻辑时钟。它让每次写入多一个来回，但不需要真实的时钟。"
