# The narration of doozer in Chinese, by the English line.
title: "共识只在内存里，然后断电了"
about: "Doozer 是早期的配置存储。它的服务器对每次写入达成一致，但一切都只放在内存里。只要多数服务器不宕机，这就够了：重启的服务器从其他服务器取回数据。如果全部同时重启，就谁都没有数据了。集群从头开始，已确认的写入全部丢失。Doozer 已不再开发。它的后继者 etcd 和 Consul 先写磁盘再应答，就像最后一次运行那样。"
run one-restarts: "一台服务器丢了内存，但其他服务器还记得"
run all-restart: "断电，谁都不记得了"
run on-disk: "断电，但每次写入都在磁盘上"
"Three servers agree on every write, but keep it only in memory.":
  "三台服务器对每次写入达成一致，但只存在内存里。"
"The administrator turns a switch on. All three servers have it, and the administrator is told so.":
  "管理员打开一个开关。三台服务器都记下了，管理员也得到了确认。"
"n3 has crashed, and its memory is empty when it restarts. Is the switch still on?":
  "n3 崩溃了，重启时内存是空的。开关还开着吗？"
"Yes. n1 and n2 remember it, and n3 gets everything back from them.":
  "还开着。n1 和 n2 都记得，n3 从它们那里取回全部数据。"
"Why: only one server failed at a time. As long as the others remember, memory is enough.":
  "原因：每次只有一台出故障。只要其他服务器还记得，放在内存里就够了。"
"The same three servers, in one building.":
  "还是那三台服务器，放在同一栋楼里。"
"The power fails. All three servers go down at once.":
  "停电了，三台服务器同时停机。"
"Two seconds later the power is back, and all three restart. The write had been on three servers. Is the switch still on?":
  "两秒后来电，三台都重启。那次写入曾在三台服务器上。开关还开着吗？"
"No. It was only in the memory of three servers, and all three are empty. The cluster starts afresh, with the switch off, and does not know that anything is missing.":
  "关着。它只在三份内存里，而三份都空了。集群从头开始，开关是关的，而且没有谁知道少了东西。"
"Why: replication protects against failures that hit one server at a time. A power failure hits them all.":
  "原因：复制能防住一次只打中一台服务器的故障。停电则打中所有服务器。"
"Now a server writes to its disk before it confirms a write, as etcd and Consul do.":
  "现在服务器先写磁盘，再说自己收到了写入，就像 etcd 和 Consul 那样。"
"The power fails, as before.":
  "和刚才一样，停电了。"
"What is different when the power is back?":
  "来电之后有什么不同？"
"The switch is on: each server reads from its disk what it had acknowledged.":
  "开关是开着的：每台服务器都从磁盘读回它确认过的内容。"
"Why: what is on disk survives a power failure. The price is that every write waits for the disk.":
  "原因：磁盘上的数据不怕停电。代价是每次写入都要等磁盘。"
