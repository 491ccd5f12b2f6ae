# The narration of always-available in Chinese, by the English line.
title: "“始终可用”是什么意思，由谁来定"
about: "运维人员说，系统总能在正常时间内应答，就是可用的。证明 CAP 定理的 Gilbert 和 Lynch 要求的是另一回事：每个未崩溃的节点都必须应答每个请求，不论多晚。两个定义并不一致。对证明来说，迟到的应答照样算数；对已经放弃的用户来说，它毫无价值。而只要有一个活着的节点无法应答，系统在证明的意义上就不可用，哪怕运维人员看到几乎人人都得到了服务。今天这种承诺叫服务等级目标，例如“99.9% 在 500 毫秒内”。它按请求计数，并包含时限。"
run too-late: "每个节点都应答，其中一个太晚"
run cut-off: "几乎人人都得到应答，但不是所有人"
run every-node: "每个节点都及时应答，但不总是正确"
"Three users each ask the node next to them. An answer counts if it comes within half a second.":
  "三个用户各问自己旁边的节点。半秒之内得到的应答才算数。"
"The links of n1 become slow: a message now takes 300 ms.":
  "n1 的链路变慢：一条消息现在要 300 毫秒。"
"n1 must ask the leader before it answers. Is n1 still available?":
  "n1 要先问领导者才能回答。n1 还可用吗？"
"For the proof, yes: every request is answered. For Ann, no: each answer takes 600 ms or more, and she gives up after 500.":
  "按照证明里的定义，可用：每个请求都有应答。对 Ann 来说，不可用：每个应答都要 600 毫秒以上，而她等了 500 毫秒就放弃了。"
"Why: the proof has no clock, so a late answer is as good as an early one. Users have a deadline.":
  "原因：证明里没有时钟，晚答和早答一样好。用户却有期限。"
"The same three nodes and users. Two of three nodes are a majority.":
  "还是那三个节点和三个用户。三个节点里的两个就是多数派。"
"n1 is cut off from the other two. It is up, and Ann still reaches it.":
  "n1 与另外两个节点隔离。它在运行，Ann 也连得上它。"
"Bob and Cho are served as before. Is the system available?":
  "Bob 和 Cho 照常得到服务。这个系统可用吗？"
"An operator would say two thirds: that share of requests is answered in time. For the proof the answer is no: n1 is up and answers nothing.":
  "运维人员会说：三分之二可用，因为按时应答的请求占这么多。按照证明里的定义，不可用：n1 在运行，却什么也不回答。"
"Why: the proof demands an answer from every live node. Most services need less: a majority that serves, and users who can reach it.":
  "原因：证明要求每个在运行的节点都应答。多数服务的要求没有这么高：有一个多数派在服务，用户也连得上它，就够了。"
"Now each node answers from its own copy and tells the others afterwards.":
  "现在每个节点都用自己的副本来回答，事后再通知其他节点。"
"n1 is cut off from the other two, as before.":
  "和刚才一样，n1 与另外两个节点隔离。"
"All three users are answered at once. What is the price?":
  "三个用户都立刻得到应答。代价是什么？"
"Consistency: n1 does not see the others' writes, nor they its own. Ann changes the headline at n1, and Bob still reads the old one at n2.":
  "一致性：n1 听不到别人的写入，别人也听不到它的。Ann 在 n1 改了标题，Bob 在 n2 读到的还是旧的。"
"Why: a node that must answer alone can only say what it knows. This is what the CAP theorem says.":
  "原因：必须独自回答的节点，只能说它知道的事。这就是 CAP 定理的意思。"
