# The narration of called-cp in Chinese, by the English line.
title: "Redis 和 ZooKeeper 都叫 CP，但各自放弃了 C 的不同部分"
about: "人们常把 Redis、HBase 和 ZooKeeper 归为牺牲可用性换取一致性的系统。Redis 在副本收到之前就确认写入：如果主节点随后出故障，已确认的写入就会丢失。这不是 C。ZooKeeper 不丢写入，但服务器用自己的副本回答读请求，而远处观察者的副本是旧的。每个客户端按顺序看到所有写入（会话保证成立），读到的却可能是旧值（不是线性一致的）。需要最新值的客户端要先请求 sync。这些系统都还在使用。如果不做 sync 也要线性一致的读，今天的选择是 etcd。HBase 见 paused-owners：它能承诺什么，取决于谁被隔离。"
run redis: "主节点先确认，后复制"
run sentinel: "网络分区，Redis Sentinel 提升另一个主节点"
run zookeeper: "不丢写入，但观察者用自己的副本回答"
run zookeeper-sync: "观察者先问领导者再回答"
"n1 is the master. The others are its replicas, a few milliseconds behind.":
  "n1 是主节点，其他节点是它的副本，落后几毫秒。"
"n1 loses its network. A moment later the administrator, who is next to n1, turns the switch on.":
  "n1 的网络断了。片刻之后，在 n1 旁边的管理员打开开关。"
"n1 acknowledged the write: the switch is on. Now n1 crashes, and n2 will be the new master. What will the shop read?":
  "n1 已确认写入：开关打开了。现在 n1 崩溃，n2 将成为新的主节点。商店会读到什么？"
"The old value, off. The write was acknowledged, and now it is gone. A system that may do this is not CP.":
  "旧值 off。那次写入已经确认，却丢了。会发生这种事的系统不是 CP。"
"Why: n1 answered before any replica had the write, so the only copy died with n1.":
  "原因：n1 在任何副本收到写入之前就应答了，唯一的一份随 n1 一起消失。"
"n1, n2 and n3 vote. n4 is an observer in another country: it learns of each write 150 ms later.":
  "n1、n2、n3 参加投票。n4 是在另一个国家的观察者，每次写入它都晚 150 毫秒才知道。"
"The administrator turns the switch on at n1. The write is acknowledged once two of the three voters have it on disk.":
  "管理员在 n1 打开开关，三台里有两台写到磁盘后得到应答。"
"The administrator will turn the switch on at n1. As soon as that is acknowledged and safe, the shop reads the switch at n4. What does it read?":
  "管理员将在 n1 打开开关。写入刚得到确认、已经安全，商店就在 n4 读开关。它读到什么？"
"The old value, off: n4 answers from its own copy. So ZooKeeper's reads are not linearizable, though no write is ever lost.":
  "旧值 off：n4 用自己的副本来回答。所以 ZooKeeper 的读不是线性一致的，尽管写入从不丢失。"
"The leader crashes. Another one takes over, and it has every write.":
  "领导者崩溃。另一个节点接任，它拥有全部写入。"
"Why: n4 lags behind, but applies all writes in order. So a client that stays with one server sees its own writes and never goes back in time.":
  "原因：n4 虽然落后，但按顺序执行所有写入。因此始终连着同一台服务器的客户端能看到自己的写入，也不会看到时间倒流。"
"The same servers, but now a client calls sync before it reads.":
  "还是这些服务器，但客户端现在先调用 sync 再读。"
"The switch has just been turned on. What does the shop read this time, and when?":
  "开关刚刚打开。这次商店读到什么？什么时候读到？"
"The new value, on, but after a wait: n4 asks the leader for its position, and answers once it has caught up. That takes a round trip to the other country.":
  "新值 on，但要等一会儿：n4 先问领导者进展到哪里，等自己也到了那里再回答。这要到另一个国家走一个来回。"
"The leader crashes, as before.":
  "和刚才一样，领导者崩溃。"
"Why: after a sync, n4 has every write that was complete when the read began. Consistency costs a round trip.":
  "原因：sync 之后，凡是提问时已经完成的写入，n4 都已拥有。一致性的代价是一个来回。"
"n1 is the master of five servers. Five clients write to it, two hundred writes in all.":
  "n1 是五台服务器中的主节点。五个客户端向它写入，总共二百次。"
"The network splits. n1 and n2 are on one side; on the other, Sentinel takes about six seconds to promote n3 to master.":
  "网络分裂了。n1 和 n2 在一边；Sentinel 花了六秒左右，才让 n3 成为另一边的主节点。"
"Three clients have found the new master, but two still write to n1, which acknowledges their writes. What becomes of those?":
  "三个客户端已经找到新的主节点，另外两个仍然写给 n1，n1 也照常回答。它们写的数据会怎样？"
"They are lost. When the partition is healed, n1 becomes a replica of n3 and takes over its data.":
  "会丢失。网络恢复后，n1 成为 n3 的副本，接受 n3 的全部数据。"
"56% of all acknowledged writes are gone: those of two clients since the partition began, and those of the other three until n3 took over.":
  "已确认的写入中有 56% 不见了：两个客户端从分裂开始写的全部，以及其余三个在 n3 接手之前写的。"
