# The narration of configuration in Chinese, by the English line.
title: "一处修改，人人都要知道"
about: "要在不重启的前提下，修改一家商店所有机器上的一个开关。disconf（今天是 Apollo）把它存在 ZooKeeper 里，由 ZooKeeper 通知监听的机器。diamond（今天是 Nacos）把它存在数据库里，服务器定期转储，机器轮询这些服务器。etcd 有租约：机器一旦沉默，它注册的内容就会消失。三者的承诺各不相同，但最终都会送达最新版本。"
run long-poll: "服务器挂起每个请求，直到有变更"
run need: "四十台机器，其中一些出故障"
run disconf: "一次监听只报告一次变更"
run diamond: "服务器转储数据库，机器来询问"
run cut: "转储数据库的服务器与数据库断开"
run watch: "每个版本都有编号，机器按顺序全部读取"
run etcd: "持有者还活着，租约却过期了"
"Forty machines share a configuration, which changes five times, every two seconds.":
  "四十台机器依照同一份配置运行。配置每两秒改一次，一共改五次。"
"Three machines are down, one is cut off, and now a server of the service fails as well. Who tells them what they missed?":
  "三台机器宕机，一台断网，现在配置服务的一台服务器也坏了。它们错过的内容由谁来补告？"
"Nobody has to: each reads the current version when it reconnects, and sets a new watch.":
  "不需要谁记着：每台机器重新连上后读取当前版本，并重新设置 watch。"
"All forty have the latest version, and none ever went back to an older one.":
  "四十台都有了最新版本，而且没有一台退回过旧版本。"
"A machine reads the configuration and is notified of the next change, once. Then it reads again.":
  "机器读取配置后，下一次改动会通知它一次。然后它再读一遍。"
"Two scripts change it fifty times each, one change after the other.":
  "两个脚本各改五十次，一次接一次。"
"The second change comes before a machine has read the first. Will the machine ever see the first one?":
  "机器还没读到第一次改动，第二次就来了。它还能看到第一次的内容吗？"
"No. It learns that something has changed, and reads the current version. If you need every value, use a log, not a watch.":
  "不能。它只知道有改动，读到的是现在的内容。需要每一个值的人，要的是日志，而不是 watch。"
"Two servers read the database at least once a second. A machine asks them in turn, at least five times a second.":
  "两台服务器至少每秒读一次数据库；一台机器轮流询问这两台，每秒至少五次。"
"How old can a machine's version be?":
  "机器所用的版本最多会有多旧？"
"As old as both intervals together, if the machine asks just before the server reads, and the previous read was just before the change.":
  "两段时间之和：它恰好在服务器读库之前来问，而服务器上次恰好在改动之前读库。"
"The servers read at different times. So a machine that asks the other one next may go back to an older version.":
  "两台服务器读库的时刻不同。下一次去问另一台的机器，可能退回到旧版本。"
"Now only one server reads the database.":
  "现在只有一台服务器读取数据库。"
"It loses its connection to the database. Should it keep answering?":
  "它连不上数据库了。还应该继续回答吗？"
"diamond does: an old configuration is better than none. But nobody can say any more how old it is.":
  "diamond 会继续回答：旧配置总比没有配置好。但谁也不能再保证它有多旧。"
"It reaches the database again, and all machines learn the latest version.":
  "它重新连上数据库，所有机器都得到了最新版本。"
"Either Ann or Bob is registered, by a key that expires three seconds after its owner was last heard from. The other waits.":
  "Ann 或 Bob 用一个键登记自己；主人没有动静三秒后，键就失效。另一个人在等。"
"First Ann is cut off from the service, and later Bob. Both are alive and working. Whose is the key?":
  "先是 Ann 与服务断开，后来是 Bob。两人都活着，也都在工作。键归谁？"
"The other one's. The service cannot tell a client that is cut off from a dead one, and a lease limits how long it waits.":
  "归另一个人。服务分不清断网和死亡；租约就是它“不会永远等下去”的承诺。"
"The client that was cut off stopped in time, although their clocks disagree: it relies on only two of the three seconds.":
  "尽管两人的时钟快慢不一，断开的那个人还是及时放弃了：三秒钟里他只指望两秒。"
"Two scripts publish fifty versions each. Here the service keeps every version, not only the latest.":
  "两个脚本各改出五十个版本。这里服务保留所有版本，而不只是最新的。"
"One machine is down, another is cut off, and the leader has crashed. Will they miss a version?":
  "一台机器停了，另一台断了网，领导者也崩溃了。它们会漏掉某个版本吗？"
"No. Each asks for the version after the last one it has seen, however long ago that was.":
  "不会。每台都去要它见过的最后一个版本的下一个，不管隔了多久。"
"All machines have read every version in order. The price is that the service has to store them; etcd does so until it compacts its history.":
  "所有机器都依次读到了每个版本。代价是服务得保留它们；etcd 会一直保留到压缩历史为止。"
"Now a machine says which version it has, and the server does not answer until it has a newer one, or 30 seconds have passed. Then the machine asks again.":
  "现在机器在请求里说明自己已有的版本；服务器等到有了更新的版本，或者过了 30 秒，才作回答。随后机器再次发问。"
"Each machine sends only two requests a minute. How long does it take to learn of a change?":
  "每台机器每分钟只发两个请求。它要多久才能得知改动？"
"A fraction of a second: its request is already waiting at the server. This is called long polling.":
  "不到一秒：它的请求早已等在服务器那里。这叫做长轮询。"
"When a server crashed, its machines turned to the other one. None went back to an older version, because each request names the version that it has.":
  "一台服务器崩溃后，它的机器改问另一台。没有一台退回旧版本，因为每个请求都写明了已有的版本。"
