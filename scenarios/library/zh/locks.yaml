# The narration of locks in Chinese, by the English line.
title: "四种没有共识协议的锁"
about: "Ann 和 Bob 想要同一把锁，持锁期间工作，并写入一个账户。第一把锁是各自内存里的变量。其余的锁存在一个副本还不知道就先应答的数据库里，就像 MySQL 和 Redis 那样：一行不删除就一直存在的记录，一个两秒后过期的键，以及数据库发生故障转移时的同一个键。"
run late-release: "键过期之后才到达的释放"
run mutex: "锁在每个进程自己的内存里"
run row: "数据库里的一行，持有者崩溃"
run lease: "两秒后过期的键"
run fail-over: "数据库发生故障转移"
"Ann and Bob each take a mutex, as the threads of one program would. But they are two programs. The database db1 plays no part yet.":
  "Ann 和 Bob 都去拿互斥锁，就像同一个程序里的线程那样。可他们是两个程序。数据库 db1 暂时还用不上。"
"Nothing fails. Do they exclude each other?":
  "什么故障也没有。他们能互斥吗？"
"No. Each has its own lock, and both locks are free.":
  "不能。两人各有一把锁，两把锁都空着。"
"Each works half of the time, at its own pace. So for about a quarter of the time both write to the account, and neither ever notices.":
  "两人各按自己的节奏工作一半时间。所以大约有四分之一的时间两人同时写账户，而且谁也察觉不到。"
"A client that inserts the row has the lock, and deletes the row when the work is done.":
  "谁插入了那一行，谁就拿到锁；干完活再把那一行删掉。"
"Both crash. One of them held the lock.":
  "两人都崩溃了，其中一个正拿着锁。"
"Both are back. Who gets the lock next?":
  "两人都回来了。下一个拿到锁的是谁？"
"Nobody, ever. The row is still there, and its owner no longer knows that it was its own. Somebody has to delete it by hand.":
  "谁也拿不到，永远拿不到。那一行还在，而它的主人已经不记得那是自己的。只能由人动手删掉。"
"Now the lock expires when its owner sends no heartbeat for two seconds.":
  "现在，主人两秒钟没有动静，锁就失效。"
"Both have crashed again, and are back. Who gets the lock now?":
  "两人又崩溃过一次，现在都回来了。这回谁拿到锁？"
"The first to try once the two seconds are over.":
  "两秒钟过后，谁先来看，谁就拿到。"
"They take turns as before. Nobody had to repair anything.":
  "两人照旧轮流使用，不需要任何人来修复。"
"When the primary falls silent, a replica takes over. It knows only what it had received by then.":
  "主库没有声音时，由一个副本接替。它只知道到那时为止收到的内容。"
"Ann still reaches the old primary, and Bob the new one. Who has the lock?":
  "Ann 仍连着旧主库，Bob 连着新主库。锁在谁手里？"
"Both do. The new primary does not know what the old one grants, and hands out the same numbers again.":
  "两人都有。旧主库授出了什么，新主库一无所知，于是把同样的编号又发了一遍。"
"If every grant had a number of its own, the account could refuse the older one. These numbers do not help: both primaries continue from the same one.":
  "如果每次授锁的编号都不重复，账户就能拒绝较旧的那个。这里的编号帮不上忙：两边都从同一个数往下数。"
"Ann has set a key that expires after two seconds. She is done in time, but by then she cannot reach the database.":
  "Ann 设置了一个两秒后过期的键。她按时做完了工作，可那时已经连不上数据库。"
"The key has expired, and Bob has the lock. Now Ann's release arrives. What does it do?":
  "键已经过期，锁到了 Bob 手里。这时 Ann 的释放请求才到达。它会起什么作用？"
"Nothing, because the key is no longer hers. A plain DEL would free Bob's lock while he works.":
  "什么作用也没有，因为键已经不是她的了。如果直接用 DEL，就会在 Bob 工作时释放他的锁。"
"To see that happen, run this with --mutant delete-without-owner-check.":
  "想看到那种情形，请加上 --mutant delete-without-owner-check 再运行一次。"
"Bob's machine is down for the first half second, so Ann gets the lock first.":
  "Bob 的机器在最初半秒处于宕机状态，所以 Ann 先拿到锁。"
