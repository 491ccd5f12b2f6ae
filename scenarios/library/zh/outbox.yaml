# The narration of outbox in Chinese, by the English line.
title: "一个数据库、一条消息，中间发生了宕机"
about: "商店在自己的数据库里从顾客钱包扣款，并通过队列发消息给积分服务，由它记入同样多的积分。商店要写两个系统，可能在两次写入之间崩溃：这叫双写。使用发件箱时，消息和变更一起写入数据库，由数据库保证送达。RocketMQ 的事务消息，以及从数据库日志读取发件箱的 Debezium，都是这样工作的。这样的消息可能到达不止一次，所以接收方必须识别重复。"
run redelivered: "同上，接收方宕机一段时间"
run lost: "先写数据库，再发消息"
run invented: "先发消息，再写数据库"
run repeated: "发件箱，服务接受所有消息"
run once: "发件箱，服务识别重复的消息"
"The shop writes once, to the database: the new balance, and the message to be sent.":
  "商店只写一次数据库：新的余额，连同要发送的消息。"
"The queue has the message. The database crashes before it receives the acknowledgement.":
  "消息队列已经收到消息。数据库还没得知就崩溃了。"
"The message is still in the outbox. What does the database do?":
  "消息还在发件箱里。数据库会怎么做？"
"It sends the message again, because it cannot know that it arrived. The loyalty service recognizes the duplicate, and credits nothing.":
  "它无从知道消息已经送到，所以再发一遍。积分服务认出这是重复的，不再记积分。"
"The shop writes to the database, and then sends the message.":
  "商店先写数据库，写完再发消息。"
"The customer has paid 10, and the shop crashes. What becomes of the points?":
  "顾客付了 10 元，商店崩溃了。积分会怎样？"
"The message was never sent, and nobody knows that it should have been. The customer has paid for nothing.":
  "消息没有发出，也没有人知道本该发出。顾客白付了钱。"
"Ten seconds after the restart the points are still missing.":
  "重启十秒之后，积分仍然没有到。"
"Now the shop sends the message first, so that no points can be missing.":
  "现在商店先发消息，这样积分就不会少了。"
"The shop crashes at the same point. Is that better?":
  "它在同样的时刻崩溃。这样更好吗？"
"It is the opposite mistake. The customer has 10 points and has not paid. Neither order of the two writes is safe.":
  "错误正好相反：顾客得到了 10 分，却没有付钱。两次写入无论哪个在先都不安全。"
"Ten points too many, and nobody knows.":
  "多出了 10 分，而没有人知道。"
"It sends the message again, because it cannot know that it arrived. The loyalty service credits the points twice.":
  "它无从知道消息已经送到，所以再发一遍。积分服务又记了一次积分。"
"The loyalty service is down. The customer pays all the same, and the queue stores the message.":
  "积分服务宕机了。顾客照样付款，消息由队列保存。"
"The queue has crashed, too, and is back. The database no longer has the message in its outbox. Is it lost?":
  "队列也崩溃了一次，现已恢复。数据库的发件箱里已经没有这条消息了。它丢了吗？"
"No. The queue had it on its disk before it acknowledged it, and delivers it until the loyalty service answers.":
  "没有。队列先把消息写入磁盘，然后才确认；它会反复投递，直到积分服务回答为止。"
"The points arrived four seconds late, and once.":
  "积分晚了四秒到账，而且只记了一次。"
