# The narration of zab-damaged-log in Chinese, by the English line.
title: "epoch 最高的服务器丢了日志"
about: "应当由参与过最新纪元的服务器来领导，其中又以日志最长者优先。只要磁盘上的纪元能为随之而来的历史作保，这就是对的。这里 n1 开始了一个没有别人加入的纪元，随后它的日志变得无法读取。它不能用这个纪元参选：否则 n1 会获胜，其他节点会截断自己的日志来与它一致。"
"n2 is down. n3 leads, and a is told that x is \"new\": n1 and n3 have it.":
  "n2 宕机。n3 是领导者，a 得知 x 是 new：n1 和 n3 都存了它。"
"n3 crashes, and n2 is back. n1 leads n2 in epoch 2. It has that on its disk, and crashes before n2 has.":
  "n3 宕机，n2 回来了。n1 在 epoch 2 领导它们。它把这个 epoch 写进了磁盘，但在 n2 写入之前就宕机了。"
"n1's log becomes unreadable.":
  "n1 的日志已经完全读不出来。"
"All are back. n3 leads, and n1 discards what it cannot read, to get everything from n3. Then the power fails.":
  "大家都回来了。n3 是领导者，n1 放弃读不出来的内容，准备从 n3 取回全部数据。然后断电了。"
"n1 was in epoch 2, and its log is empty. n2 and n3 were in epoch 1, and n3 has \"new\". All come back. Who should lead?":
  "n1 到过 epoch 2，日志是空的。n2 和 n3 在 epoch 1，n3 有 new。三台都回来了。该由谁领导？"
"n3. n1 knows that the end of its log is lost, and stands for election with the epoch of what is left.":
  "n3。n1 知道自己日志的末尾丢了，只凭剩下内容的 epoch 参选。"
"Why: n1 knew that its log was lost, so it did not stand for election with its epoch. n3 won, and every node has \"new\" again.":
  "原因：n1 知道自己的日志丢了，所以没有凭它的 epoch 参选。n3 获胜，每个节点又都有了 new。"
