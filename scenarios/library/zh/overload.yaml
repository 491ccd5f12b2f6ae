# The narration of overload in Chinese, by the English line.
title: "十倍的负载，只浏览的人看到简单页面"
about: "一台 Web 服务器每秒能处理二十个请求，四十个用户却发来两百个。每二十个请求中有一个是下单，其余只是浏览。对所有请求一视同仁的商店，谁都不能及时服务。基本可用（BASE 中的 BA）是指保住重要的部分，其余的给一个简易页面（Hystrix，今天是 Sentinel 和 Resilience4j）。"
run wait: "所有人排同一个队"
run plain: "只浏览的用户得到简易页面"
"Two hundred requests a second come to a shop that can serve twenty.":
  "每秒来两百个请求，而这家商店只能处理二十个。"
"Nothing is broken. How many orders succeed?":
  "什么也没坏。有多少订单成功？"
"Hardly any. The queue is so long that users have given up by the time they are served, and the work is wasted.":
  "几乎没有。队伍太长，轮到的人早已放弃，活儿都白干了。"
"Everybody tries again, so the queue never gets shorter.":
  "大家都会再来问，所以队伍不会变短。"
"The same load. When the queue is full, readers get a plain page, which costs nothing.":
  "同样的负载。队伍满了，只是浏览的人就得到一个简单页面，这几乎不花成本。"
"Which of the two hundred requests a second matter most?":
  "每秒两百个请求里，哪些最重要？"
"The ten orders. There is room for them, and for ten readers as well.":
  "那十个订单。处理它们绰绰有余，还能再服务十个浏览的人。"
"Every order succeeds, and every reader gets an answer, though for most it is the plain page: wrong, but knowingly so.":
  "每个订单都成功，每个浏览的人也都有答复，尽管多数看到的是简单页面。内容不对，但大家都知道这一点。"
