# The narration of tiers in Chinese, by the English line.
title: "一串服务层，全部正常才算可用"
about: "请求经过负载均衡器到达 Web 服务器，再到数据库。三者各有一半时间宕机，时间互不相关。然后每层仍有一个节点这样宕机，但每层都另有节点。（nginx、Tomcat 和数据库；今天是 ingress、pod 和带副本的存储。）"
run chain: "每层一个节点"
run redundant: "每层两个或更多节点"
run ninety-nine: "每层一个节点，各有 99% 的时间在运行"
"Users ask the balancer lb1. Watch how many of their requests are answered during the faults.":
  "用户询问负载均衡器 lb1。请看故障期间有多少请求得到答复。"
"Of eight periods of four seconds, lb1, web1 and db1 are each down in four. In how many are all three up?":
  "在八段各四秒的时间里，lb1、web1、db1 各有四段宕机。三者同时在线的有几段？"
"In one: a half of a half of a half. Three tiers that are each up 99% of the time are all up 97% of the time, and ten tiers 90%.":
  "一段：一半的一半的一半。三层各有 99% 的时间在线，合起来是 97%；十层就只有 90%。"
"Tiers in a chain multiply their uptime; nodes that can replace each other multiply their downtime.":
  "串联时，相乘的是“在线”的概率；能互相替代时，相乘的是“宕机”的概率。"
"A thousand seconds, and each of the three is down for ten of them, one after the other.":
  "一千秒里，三层各停十秒，先后停。"
"Each tier's operator has kept the promise of 99%. What do users get?":
  "负责每一层的人都兑现了承诺：99%。用户得到多少？"
"97%. Each tier takes away its own percent.":
  "97%。每一层都从用户那里拿走自己的百分之一。"
"So a promise to users cannot be better than the product of everything behind it.":
  "所以对用户的承诺，不可能好过背后各层的乘积。"
