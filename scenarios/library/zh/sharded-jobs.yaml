# The narration of sharded-jobs in Chinese, by the English line.
title: "四个分片、三个工作者，其中一个与服务断开了"
about: "ElasticJob 把任务分成若干分片，由 ZooKeeper 记录哪个工作节点负责哪个分片。常有人说，ZooKeeper 解决了数据一致性问题。对 ZooKeeper 里的数据确实如此：与它断开的工作节点在那里失去自己的分片。但工作节点并未察觉，它做完手头的分片，写入一个它仍然连得上的数据库。"
run repeated: "数据库接受所有写入"
run fenced: "每次运行的每个分片，数据库只接受一次"
"Every two seconds four shards are due. Each free worker takes the next one.":
  "每两秒有四个分片到期，谁有空谁就领下一个。"
"One worker after another loses ZooKeeper, but not the database. What becomes of the shard it is working on?":
  "工作者先后断开了与 ZooKeeper 的连接，但仍连着数据库。他手上的分片会怎样？"
"It is processed twice: by that worker, because nobody can tell it to stop, and by the one that takes over after two seconds.":
  "会做两遍：他自己做一遍，因为没人能通知他停下；两秒后接手的人又做一遍。"
"What ZooKeeper stores is always consistent. It has no control over what the workers do elsewhere.":
  "ZooKeeper 里保存的内容始终一致。工作者在别处做了什么，它管不着。"
