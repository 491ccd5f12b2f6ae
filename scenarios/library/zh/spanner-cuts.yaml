# The narration of spanner-cuts in Chinese, by the English line.
title: "谁也躲不开分区，但可以让它少而短"
about: "Google 称其全球数据库 Spanner“实际上是 CA”。它是 CP：网络分区时，没有多数派的一边会停下。但数据中心之间的光缆是 Google 自己的，所以分区既少又短。用户的损失约为：每小时的分区次数 ×（分区时长 + 故障转移时间）。每次运行是一分钟的服务，每次分区三秒。分区比现实中频繁得多，这样才看得出代价。五个九（99.999%）意味着每年只能停五分钟。今天 Spanner 以 Google Cloud Spanner 的名字出售；CockroachDB、TiDB 和 YugabyteDB 的构造相同，但运行在别人的网络上。"
run one-cut: "一分钟一次分区"
run two-cuts: "分区次数加倍"
run four-cuts: "分区次数为四倍"
"Three continents hold the same data, and any two of them are a majority.":
  "三个大洲保存同样的数据，任何两个就是多数派。"
"All cables between the continents are about to be cut for three seconds. For how long is nobody served?":
  "各大洲之间的电缆马上要全部断开三秒。有多久谁也得不到服务？"
"A little more than three seconds: afterwards the continents must first elect a leader again.":
  "比三秒稍长：链路恢复后，各大洲还要先重新选出领导者。"
"Why: a partition costs its length plus the failover. That was about 5% of this minute.":
  "原因：一次断开的代价是断开的时长加上故障切换的时间。这大约是这一分钟的 5%。"
"The same system, on a network that is partitioned twice as often.":
  "还是这个系统，但网络断开的次数多了一倍。"
"The second partition is as long as the first. How much of the minute is lost in the end?":
  "第二次断开和第一次一样长。这一分钟最终损失了多少？"
"Twice as much as with one partition. Each costs the same, so what counts is how many there are.":
  "是只断一次时的两倍。每次断开的代价相同，关键在于断了几次。"
"Why: the protocol decides what happens during a partition, and the network decides how many there are.":
  "原因：断开时怎么办由协议决定，断开多少次由网络决定。"
"And now four partitions in a minute.":
  "现在一分钟断开四次。"
"The software has not changed. Is the system still available?":
  "软件没有变。系统还可用吗？"
"For less than four fifths of the minute. Nothing was lost or wrong, but CP software is only as available as its network. That is why Google pays for its own cables.":
  "可用的时间不到这一分钟的五分之四。没有丢数据，也没有答错，但 CP 软件的可用性取决于它的网络。所以 Google 花钱建自己的电缆。"
"Why: nobody can buy a network without partitions, only one in which they are rare and short.":
  "原因：没有分区的网络是买不到的，能买到的是分区又少又短的网络。"
