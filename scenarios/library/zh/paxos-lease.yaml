# The narration of paxos-lease in Chinese, by the English line.
title: "凭领导者租约读取"
about: "领导者可能已被取代而不自知，所以它自己的副本可能已经过时。租约让它仍然可以独自回答读取：每收到一次心跳，其他节点就承诺在接下来的 4 秒内不支持别的领导者。"
run exact-clock: "时钟准确"
"n1 leads, and has written A. It holds the lease, so it answers alice's read at once, without asking anybody.":
  "n1 是领导者，已写入 A。它持有租约，所以不问任何节点，立即回答 alice 的读取。"
"n1 was cut off just after its heartbeat at 1 s. At 5 s the promises ran out. Now n2 has become the leader, and has written bob's B.":
  "n1 在第 1 秒的心跳之后被隔离。到第 5 秒，承诺到期。现在 n2 已成为领导者，并写入了 bob 的 B。"
"alice reads at n1 again, and gets no answer. n1 has timed the lease on its own clock, and gave it up slightly early. It is unavailable, but not wrong.":
  "alice 再次在 n1 读取，没有得到回答。n1 用自己的时钟给租约计时，并稍稍提前放弃了它。它不可用，但没有答错。"
run slow-clock: "领导者的时钟只有一半快"
"Start again. n1 is cut off at the same moment, but from now on its clock runs at half speed.":
  "从头再来。n1 在同一时刻被隔离，但从现在起它的时钟只有一半快。"
"Again n2 has waited for the lease to end, and has written B. What will alice read at n1?":
  "n2 同样等到租约结束，并写入了 B。alice 在 n1 会读到什么？"
"By n1's clock, fewer than 3 of the 4 seconds have passed.":
  "按 n1 的时钟，4 秒才过去不到 3 秒。"
"n1 is cut off, and has never heard of B.":
  "n1 被隔离了，从未听说过 B。"
"Nothing, as before":
  "和刚才一样，读不到"
"The lease has ended for n2 and n3, but n1 can consult only its own clock.":
  "对 n2 和 n3 来说租约已经结束，但 n1 只能看自己的时钟。"
"n1 believes that it still holds the lease, and answers A after the write of B has finished: a stale read. A lease is safe only while clocks run at nearly the same speed.":
  "n1 以为自己仍持有租约，在 B 写完之后还回答 A：这是一次过时的读取。只有各时钟的快慢几乎相同，租约才安全。"
run no-lease: "时钟同样慢，但不用租约"
"Without a lease, n1 sends a Heartbeat before each read, and answers once a majority confirms that it still leads. That costs a round trip.":
  "不用租约时，n1 在每次读取之前发出 Heartbeat，等多数确认它仍是领导者才回答。这要花一次往返。"
"n1 is cut off, its clock is slow, and n2 has written B. No majority confirms n1, so alice gets no answer instead of a stale one. This way needs no trust in clocks.":
  "n1 被隔离，时钟变慢，n2 已写入 B。没有多数来确认 n1，所以 alice 得不到回答，而不是得到过时的回答。这种做法不必信任时钟。"
