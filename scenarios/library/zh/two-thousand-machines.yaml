# The narration of two-thousand-machines in Chinese, by the English line.
title: "两千台机器都要知道一处修改"
about: "一家商店运行在两千台机器上，要在不重启的前提下修改所有机器上的一个开关。这就是配置中心的用途。disconf 的后继者 Apollo 在大约一秒内把变更通知给客户端，漏掉通知的客户端每五分钟轮询一次。所以有两个数字：有通知和没有通知时，99% 的机器得知变更各需要多久。"
run told: "服务通知每台机器"
run asks: "每台机器每五分钟轮询一次"
"Each machine is connected to one of three servers, and watches the switch.":
  "每台机器连着三台服务器中的一台，盯着那个开关。"
"The switch is changed, and at the same moment one of the servers crashes. When do its 667 machines learn of the change?":
  "开关变了，就在这一刻一台服务器崩溃。连着它的 667 台机器什么时候知道这次变化？"
"A second later: each notices that its server is gone, connects to the next one, and is told what it has missed.":
  "一秒之后：每台机器发现自己的服务器没了，就去找下一台，并得知错过了什么。"
"With all servers up, the second change has reached everybody within a few hundredths of a second.":
  "第二次变化时服务器都在，百分之几秒之内人人都知道了。"
"Now nobody notifies the machines. Each polls on its own, at least every five minutes.":
  "现在没有人通知这些机器。每台自己去看，最多隔五分钟看一次。"
"The switch is changed. When do 99% of the machines know?":
  "开关变了。99% 的机器什么时候知道？"
"After more than four minutes. Some poll right away, but the last percent had polled just before the change.":
  "四分多钟以后。有的马上就去看，但最后的百分之一刚刚看过。"
"Polling every second would be faster, but would mean two thousand requests a second, nearly all in vain.":
  "每秒看一次会更快，可那意味着每秒两千次请求都白白浪费。"
