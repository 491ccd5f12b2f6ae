# The narration of transfer in Chinese, by the English line.
title: "货物出库，商店宕机"
about: "商店有两个数据库，一个统计货架上的箱子，另一个统计卡车上的。两个都可靠，但没有事务能同时跨越两者，所以商店得自己保证箱子不在途中丢失。起初它只是简单地分两步做。然后它记下已经开始的事，并撤销做不完的事。这就是 saga。Temporal 等工作流引擎，或 Seata 的 saga 模式，负责保存这份记录。"
run steps: "分两步，不作任何记录"
run saga: "分两步，每一步都可以撤销"
"Twenty boxes move from the shelf to the truck. The shop tells the stock first, and then shipping.":
  "二十箱货从货架搬上卡车。商店先通知库存，再通知配送。"
"Now ten more. The stock takes them off the shelf.":
  "现在再搬十箱。库存先把它们从货架上扣掉。"
"The shop crashes before it has told shipping. Where are the ten boxes?":
  "商店还没来得及通知配送就崩溃了。这十箱货在哪里？"
"Nowhere. The shelf has 70 and the truck has 20. Each database is consistent, and together they are wrong.":
  "哪里都不在。货架上有 70 箱，卡车上有 20 箱。两个数据库各自都没错，合起来却错了。"
"The shop is back and remembers nothing. Nobody will ever look for the ten boxes.":
  "商店恢复了，却什么也不记得。再也不会有人去找这十箱货。"
"The shop now records what it begins, and keeps the record until both steps are done.":
  "现在商店把开始的每件事都记下来，直到两步都完成才划掉。"
"It crashes at the same point as before. Ten boxes are off the shelf and not on the truck.":
  "它在同样的时刻崩溃。十箱货离开了货架，却没上卡车。"
"The shop finds the transfer on its disk. It cannot know how far it got, so it has both steps undone.":
  "商店在磁盘上找到了这笔转移。它无法知道进行到了哪一步，于是让两步都撤回。"
"It will crash as before, but in the end no box will be missing. Is the count ever wrong?":
  "它会像上次一样崩溃，但最后一箱也不会少。总数有没有不对的时候？"
"Yes, for two seconds, and briefly in the first transfer as well. A saga is all or nothing in the end, but everybody can see the states in between.":
  "错过，错了两秒钟；第一笔转移时也错了一瞬间。Saga 最终要么全做、要么全不做，但中间状态人人都看得到。"
