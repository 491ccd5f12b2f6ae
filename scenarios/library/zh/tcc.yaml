# The narration of tcc in Chinese, by the English line.
title: "Try、Confirm、Cancel，以及缺了就会出错的防护"
about: "商店请两个数据库各自预留转账中自己的那部分（try）。如果两边都可以，就让两边执行（confirm），否则让它们放弃预留（cancel）。商店记下自己的决定，并重发所有未获应答的请求，所以请求可能重复到达、迟到，或针对从未开始的事。这就是 TCC，过去在每个服务里手写，现在是 Seata 的一种模式。它能否正确工作，取决于每个数据库里的三道防护：重复的请求只算一次；cancel 可以先于 try 到达；在 cancel 之后到达的 try 要拒绝。"
run unguarded: "数据库接受所有请求"
run guarded: "数据库对照已知情况检查每个请求"
"The shop has both sides reserve 20 boxes, and then has both sides confirm.":
  "商店先让两边各预留 20 箱，再让两边确认。"
"The stock has confirmed, but its answer is slow. The shop asks again. What does the stock do?":
  "库存已经确认，但回答来得慢。商店又问了一遍。库存会怎么做？"
"It sees that this transfer is already done, and only repeats its answer.":
  "它看到这笔转移已经完成，只再回答一次。"
"The next try takes three seconds to reach the stock. The shop does not wait that long, and cancels.":
  "下一次 Try 要三秒钟才能到达库存。商店等不了这么久，于是取消。"
"Now the try arrives, after the cancel. The stock refuses it, because nobody would ever confirm or cancel it.":
  "Try 现在才到，比 Cancel 还晚。库存拒绝它，因为再也不会有人来确认或取消它。"
"It takes another 20 boxes off the shelf.":
  "它又从货架上扣掉 20 箱。"
"Now the try arrives, after the cancel. The stock reserves the boxes, and nobody will ever confirm or cancel that.":
  "Try 现在才到，比 Cancel 还晚。库存照样预留，却再也不会有人来确认或取消。"
