# The narration of cap-partition in Chinese, by the English line.
title: "CAP 的证明，逐图讲解"
about: "两个节点 N1 和 N2 各存一份 V，值为 V0。N1 的客户端写入 V1，N1 用消息 M 通知 N2。然后 N2 的客户端读 V。如果 M 到达，一切正常。如果链路断开，M 到不了，N2 就只有两个选择：用自己手里的副本回答，或者等到知道为止。"
run figure-1-2: "没有故障：M 到达，两个节点一致"
run figure-3-answer: "链路断开，N2 用自己的副本回答"
run figure-3-block: "链路断开，N2 等到链路恢复"
"N1 and N2 both hold V = V0. Client A talks to N1, client B to N2.":
  "N1 和 N2 各存一份 V，都是 V0。客户端 A 连 N1，客户端 B 连 N2。"
"A writes V1 at N1. N1 changes its copy and sends N2 the message M.":
  "A 在 N1 写入 V1。N1 改掉自己的副本，并向 N2 发送消息 M。"
"M has arrived. What will B read at N2?":
  "M 已经到达。B 在 N2 会读到什么？"
"V1. The two copies are equal again; no client can tell that there are two.":
  "V1。两份副本又相同了，谁也看不出它们不是同一份。"
"Why: M arrived before anybody asked N2. The proof asks what happens if it does not: see the next run (R).":
  "原因：N1 赶在有人来读之前通知了 N2。证明要问的是：通知不到怎么办？请看下一个运行（R）。"
"Try in `step`: go back to 1.9 s and cut N1 from N2 with P. What is B told now?":
  "在 `step` 里试试：退回 1.9 秒，用 P 切断 N1 和 N2。这时 B 得到什么回答？"
"Watch V on both nodes, and what each client is told.":
  "注意两个节点上的 V，以及每个客户端得到的回答。"
"The link between N1 and N2 is cut, both ways. Neither node can tell.":
  "N1 和 N2 之间的链路双向断开，两个节点都察觉不到。"
"A writes V1 at N1. N1 answers at once; its message M to N2 is held up by the cut.":
  "A 在 N1 写入 V1。N1 立刻应答；发给 N2 的消息 M 被断开的链路挡住。"
"B now reads V at N2, which has not heard of V1. What can N2 do?":
  "B 现在到 N2 读 V，而 N2 还没听说 V1。N2 能怎么办？"
"Either answer the old V0, or wait until the link is healed; there is no third way. Here N2 waits.":
  "要么回答旧的 V0，要么等到链路恢复再回答，没有第三条路。这里 N2 选择等待。"
"Why: to N2 a late M looks the same as a write that never happened. Answering may be wrong; waiting means being unavailable.":
  "原因：N2 分不清是 M 迟到了，还是根本没有写过。回答可能出错，等待就不可用。"
"The link is healed. The delayed message reaches N2 at last.":
  "链路恢复，被挡住的消息终于到达 N2。"
"Try in `step`: go back to 6 s and press X, which prevents the cut.":
  "在 `step` 里试试：退回 6 秒按 X，链路就不会断开。"
"Either answer the old V0, or wait until the link is healed; there is no third way. Here N2 answers V0.":
  "要么回答旧的 V0，要么等到链路恢复再回答，没有第三条路。这里 N2 回答 V0。"
