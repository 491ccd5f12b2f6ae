# The narration of service-registry in Chinese, by the English line.
title: "注册中心告诉大家服务在哪里运行"
about: "服务多、服务器也多时，没有人能手工维护“什么在哪里运行”的列表。所以每个实例自己注册，只要注册中心还能收到它的消息，它就留在列表上。服务的调用方监听这份列表。Dubbo 用 ZooKeeper 做这件事；今天是 Nacos、Consul，或 Kubernetes 中服务的 endpoints。列表反映的是注册中心听到的情况，不一定是事实。"
run discovery: "实例来来去去，没有人手工改列表"
run emptied: "注册中心收不到任何实例的消息，负载均衡器信以为真"
run kept: "同上，但负载均衡器保留最后一份列表"
run no-quorum: "注册中心自己宕机"
"Two instances are registered, and the balancer has found them.":
  "两个实例已经注册，负载均衡器找到了它们。"
"Two more have been started, and now one crashes. Who has to tell the balancer?":
  "又启动了两个，现在有一个崩溃了。谁来告诉负载均衡器？"
"Nobody. The new ones have registered themselves, and the dead one's node is deleted when its session expires.":
  "不用谁告诉。新的自己登记，死掉的那个在会话结束时节点被删除。"
"Three instances are on the list.":
  "名单上有三个实例。"
"Four instances serve the users.":
  "四个实例为用户服务。"
"The instances can no longer reach the registry, but the balancer still reaches all of them. Are the users served?":
  "实例连不上注册中心了，而负载均衡器仍然连得上每个实例。用户还有人服务吗？"
"For two seconds. Then the sessions expire, the list is empty, and the balancer has nowhere to send requests.":
  "还有两秒。然后会话结束，名单空了，负载均衡器不再把任何人送到任何地方。"
"Nothing was wrong with the service.":
  "服务本身什么毛病也没有。"
"The same four instances. But now the balancer does not believe that all of them disappeared at once.":
  "还是这四个实例。但这次负载均衡器不相信它们会一下子全没了。"
"The registry will report that there are no instances. What does the balancer do?":
  "注册中心会说一个实例也没有。负载均衡器怎么办？"
"It keeps using the last list. If an instance on it is really dead, the balancer finds out when it tries it.":
  "照着最后一份名单继续。名单上的实例要是真的死了，去问它时就会发现。"
"All users were served. To find a service, an old list is good enough.":
  "所有用户都得到了服务。服务在哪里运行，旧答案也够用。"
"Four instances are known.":
  "已经知道四个实例。"
"The registry has lost its quorum. What can the users still do?":
  "注册中心失去了法定人数。用户还能做什么？"
"Everything. The registry only says where the service is; it does not provide it.":
  "什么都能做。人们向注册中心问的是服务在哪里，而不是服务本身。"
"Only new instances had to wait.":
  "只有新的实例需要等一等。"
