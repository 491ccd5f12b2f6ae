# The narration of web-sessions in Chinese, by the English line.
title: "用户的会话放在哪里，谁会丢掉它"
about: "八个用户在四台 Web 服务器上登录。会话或者存在用户固定访问的那台服务器的内存里（粘性会话：nginx 的 ip_hash，现在用 cookie），或者由它复制给其他所有服务器（Tomcat 的 DeltaManager），或者存在共享缓存里（tomcat-redis-session-manager，现在是 Spring Session 或 Redisson）。然后，一个用户刚付完款，一台机器就崩溃了。"
run sticky: "存在一台 Web 服务器的内存里"
run rehashed: "存在一台 Web 服务器的内存里，负载均衡器会重新分配用户"
run replicated: "每台 Web 服务器把会话复制给其他所有服务器"
run asynchronous: "存在集中式缓存里，副本还不知道就先应答"
run synchronous: "存在集中式缓存里，副本知道后才应答"
"Ann and Lea log in at web1, and two users at each of the other three. Each server knows only its own users.":
  "Ann 和 Lea 在 web1 登录，另外三台各有两个用户登录。每台服务器只认识自己的用户。"
"web1 crashes, and its users are sent to web2. Who has to log in again?":
  "web1 崩溃，它的用户被转到 web2。谁得重新登录？"
"Ann and Lea. What was in web1's memory is gone, and nobody else had it.":
  "Ann 和 Lea。web1 内存里的东西没了，别处也没有。"
"The other six have noticed nothing.":
  "另外六个人毫无察觉。"
"A balancer takes each user's number modulo four, the number of servers, and so always picks the same server.":
  "负载均衡器用用户编号对四台服务器取模，每次都得到同一台。"
"web1 crashes, and is removed from the balancer's list: from now on it is the number modulo three. Who has to log in again?":
  "web1 崩溃，并从均衡器的列表中删除：从此改为对三取模。谁得重新登录？"
"Most users, not only those of web1: they are sent to servers that do not know them, although their own still runs.":
  "大多数用户，而不只是 web1 的：他们被转到不认识自己的服务器，尽管原来的那台还在运行。"
"So nginx wants a failed server to stay on the list, marked as down. Consistent hashing has the same effect.":
  "所以 nginx 要求下线的服务器仍留在列表里，标记为 down。一致性哈希本身就有这种效果。"
"Each login is copied to the other three servers: three messages for every change. Tomcat advises against it in large clusters.":
  "每次登录都要告诉另外三台服务器：每次改动三条消息。Tomcat 不建议在大集群里这样做。"
"The replication lag: what web1 sends from now on does not arrive in time.":
  "复制延迟：web1 从现在起发出的内容来不及送到。"
"Ann was told that she has paid a tenth of a second before web1 crashed. web2 has a copy of her session, too. What does it say?":
  "web1 崩溃前十分之一秒，Ann 收到“已付款”的答复。web2 上也有她的会话。上面写着什么？"
"That she is logged in, but not that she has paid. What was acknowledged within the lag is lost, but nothing else.":
  "写着她已登录，但没有付款。丢失的只是在延迟时间内确认的内容。"
"The web servers store nothing. Any of them can serve any user, and may crash.":
  "Web 服务器什么也不保存。任何一台都能服务任何用户，也都可以崩溃。"
"Nobody misses web1. Now the cache crashes, too, and its replica takes over. What does Ann lose?":
  "没有人在意 web1。现在缓存也崩溃了，由副本接替。Ann 丢了什么？"
"The record that she has paid: the replica lagged behind. All others keep their sessions.":
  "丢了“已付款”：副本落后了一点。其他人的会话都还在。"
"The sessions have moved, and so has the question of what a crash costs.":
  "会话换了地方，“崩溃的代价是什么”这个问题也跟着换了地方。"
"Now the cache answers only once its replica has the session, too.":
  "现在，副本也有了这个会话，缓存才答复。"
"The cache crashes. Its replica has everything. What do the users get?":
  "缓存崩溃。副本什么都有。用户得到什么？"
"Nothing. No session is lost, but nobody is served until the cache is back: four healthy web servers are useless without it.":
  "什么也得不到。会话一个没丢，但缓存恢复之前谁也得不到服务：没有它，四台完好的 Web 服务器毫无用处。"
"The cache is back, and has forgotten nothing.":
  "缓存恢复了，什么也没有忘记。"
run thousand: "同样的做法，一千个会话"
"About a thousand users log in within five seconds, evenly spread over the four servers.":
  "大约一千个用户在五秒内登录，均匀分布在四台服务器上。"
"Those users have to log in again.":
  "这些用户必须重新登录。"
"web1 crashes. How many sessions are lost?":
  "web1 崩溃。会丢掉多少个会话？"
"About 250: all that were in its memory, and no others.":
  "大约 250 个：它内存里的全部丢失，其他的都在。"
