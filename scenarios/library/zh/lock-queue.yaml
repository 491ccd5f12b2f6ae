# The narration of lock-queue in Chinese, by the English line.
title: "十个客户端等一把锁，释放时只唤醒下一个"
about: "如果所有等锁的客户端都监听同一个节点，每次释放都会唤醒所有人，而除了一个之外都是白醒：这就是惊群效应。在 ZooKeeper 的方案中，每个客户端有一个带编号的节点，只监听紧排在自己前面的那个。所以锁按到达顺序授予，不论十个还是一千个客户端，释放一次的代价都一样。"
"Ten clients want the lock. Each holds it for half a second, and does not want it again.":
  "十个客户端要同一把锁。每个拿到后干半秒活，之后就不再要了。"
"One releases the lock, and the others wait. How many of them are notified?":
  "一个放了锁，其他人在等。有几个会收到通知？"
"One: the client whose node comes next. The only other notification goes to the client that released the lock, because it watches its own node in case somebody deletes it.":
  "一个，就是节点排在下一位的那个。此外只有放锁的人自己收到一条：它盯着自己的节点，以防被人删掉。"
"All ten have held the lock, with 19 notifications. If all had watched the same node, there would have been 55.":
  "十个都拿到过锁，总共 19 条通知。要是大家盯着同一个节点，就会是 55 条。"
