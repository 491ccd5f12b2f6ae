# The narration of alipay-cable in Chinese, by the English line.
title: "两个数据中心之间的光缆断了：有没有第三个站点"
about: "2015 年 5 月，杭州的道路施工挖断了支付宝使用的光缆，许多用户约两小时无法付款。人们常把它当作 CP 的例子：涉及钱的时候，宁可停下也不能出错。两个数据中心分量相同时，断开后哪边都没有多数派，两边都停下。第三个地点的见证者可以打破平局：多一票的一边经过短暂选举后继续服务。两种情况都不丢数据。今天的支付系统就是这样建的。支付宝自己的数据库 OceanBase 把副本放在三个或更多地点，用 Paxos 达成一致。"
run two-centres: "两个数据中心，各有两台服务器"
run witness: "同样的两个数据中心，加上第三个地点的见证者"
"Two data centres, east and west, have two servers each. A payment counts once three of the four servers have it.":
  "东西两个数据中心各有两台服务器。一笔支付要四台里有三台记下才算数。"
"The cable between them is cut for eight seconds.":
  "两个中心之间的光缆断开八秒。"
"All four servers are up, and each side has two. Which side goes on?":
  "四台服务器都正常，每边两台。哪一边继续服务？"
"Neither. Two of four servers are not a majority, and each side must assume that the other may go on.":
  "哪边都不行。四台里的两台不是多数，而且每一边都要担心另一边还在继续。"
"Why: an even split leaves no majority. Nobody could pay for eight seconds, and no payment was lost or made twice.":
  "原因：平分成两半就没有多数派。八秒内谁也付不了款，但没有一笔支付丢失或重复。"
"There is a fifth server now, the witness, at a third site. Three of five are a majority.":
  "现在有第五台服务器，即见证者，放在第三个地点。五台里的三台就是多数。"
"The same cable is cut. The witness still reaches the east.":
  "同一条光缆断开。见证者仍能联系到东边。"
"Which side goes on now, and what does a user in the east notice?":
  "现在哪一边继续服务？东边的用户会察觉到什么？"
"The east, with the witness: three of five. If the leader was in the west, users in the east wait a second or two for an election.":
  "东边，因为加上见证者是五台里的三台。如果领导者原来在西边，东边的用户要等一两秒的选举。"
"Why: a single cut cannot split an odd number of sites evenly. In the west nobody could pay; its users have to be sent to the east.":
  "原因：地点的数目是奇数，断一处就不会平分成两半。西边仍然付不了款，要把那里的用户引到东边。"
