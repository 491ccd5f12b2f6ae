# The narration of one-application in Chinese, by the English line.
title: "同一个应用：先放一台服务器，再放三台"
about: "系统往往从一台服务器上的一个应用起步，最终变成多台服务器上的多个服务。第二步带来了什么？这里，同样的客户端做同样的工作，同一台服务器宕机六秒。只有一台服务器时，它宕机多久，服务就中断多久。有三台复制数据的服务器时，客户端转向下一台，几乎察觉不到。今天这叫单体和微服务。光是服务多并没有用：只跑在一台服务器上的服务，仍然是单点故障。"
run one-server: "一台服务器运行应用并保存数据"
run three-servers: "三台服务器运行应用，每台都保存数据"
"n1 runs the whole application. Two clients read and write the keys k1 and k2. The table shows their values: labels such as 2.0.5, a new one for each write. Whenever a word is new to you, i explains it.":
  "整个应用都在 n1 上运行。两个客户端在读写键 k1 和 k2，表格里是它们的值：像 2.0.5 这样的标签，每次写入换一个。遇到不认识的词，按 i 查看解释。"
"n1 is about to crash. It restarts six seconds later. For how long do the clients get no answer?":
  "n1 马上要崩溃，六秒后重启。客户端有多久得不到应答？"
"For the whole six seconds. Nobody else has the data, so nobody else can answer.":
  "整整六秒。数据只在它那里，别的机器无法代答。"
"Why: with one server, the service is down for as long as the server is. Nothing is lost, because the data is on n1's disk.":
  "原因：只有一台服务器时，它停多久，服务就停多久。数据没有丢，因为在 n1 的磁盘上。"
"Three servers run the same service. A write is acknowledged once two of them have it on disk. Watch the rows role, k1 and k2; later lessons explain the others.":
  "三台服务器运行同一个服务。一次写入要有两台写到磁盘才应答。留意角色、k1 和 k2 这几行，其余的在后面的课里讲。"
"The leader, which orders all writes, is about to crash for six seconds. What do the clients notice?":
  "领导者负责给所有写入排序，它马上要崩溃六秒。客户端会察觉到什么？"
"A pause of about half a second. Then the other two have elected a new leader, and go on with all the data.":
  "大约半秒的停顿。随后另外两台选出新领导者，带着全部数据继续服务。"
"Why: the service is down only while no majority of its servers is up. The server that failed is back, and has caught up.":
  "原因：只有当多数服务器都停了，服务才会停。崩溃的那台已经回来，并补齐了数据。"
