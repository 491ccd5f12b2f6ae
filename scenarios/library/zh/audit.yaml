# The narration of audit in Chinese, by the English line.
title: "夜间任务找出丢失的东西，并修复它"
about: "箱子分简单的两步从库存转到发货，商店三次在两步之间崩溃。一个任务比对两个数据库的账目。如果一个数据库记了转账的一半，而到下次比对时另一个仍未记账，任务就补记缺少的那一半。每家经手资金的公司，不管还做了什么，都有这样的任务：它叫对账。2018 年 GitHub 的数据库分叉了 43 秒，修复花了 24 个多小时。"
"Five transfers, two seconds apart. The shop crashes in the middle of three of them.":
  "五笔转移，每隔两秒一笔。其中三笔进行到一半时商店崩溃。"
"Transfers of 2, 3 and 5 boxes have left the shelf and are not on the truck. The shop has forgotten all three. How can anybody find out?":
  "2 箱、3 箱和 5 箱货离开了货架，却没上卡车。商店把三笔都忘了，还有谁能发现呢？"
"By comparing the books. Each half of a transfer names the other, so a half without its counterpart is easy to spot.":
  "对账就能发现。转移的每一半都写明了另一半，所以落单的一半很容易看出来。"
"The job acts only when it has seen the same gap twice, because a transfer may still be in progress. So a repair takes between two and four seconds here.":
  "对账任务要两次看到同一个缺口才动手，因为转移可能正在进行。所以这里的修复需要两到四秒。"
