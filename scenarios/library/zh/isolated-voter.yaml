# The narration of isolated-voter in Chinese, by the English line.
title: "只能发、不能收的投票者会推翻每个领导者，除非它必须先问别人"
about: "节点 n5 能向所有人发送，却什么也收不到：交换机端口坏了一个方向。它断定领导者已死，就准备一个比所有轮次都高的轮次。其他节点只看到更高的轮次，便作出承诺，于是它们的领导者被废黜。n5 永远收不到承诺，就再试一次。本可以接管的节点徒劳地等着 n5。这并非靠运气：n5 被隔离时不是领导者（此前它的时钟偏慢，还暂停过一阵），此后它的时钟偏快。它至少每 0.8 秒请求一次承诺，而其他节点至少沉默 0.9 秒后才尝试领导。使用预投票时，n5 先问其他节点是否也失去了领导者。它们不会说是；就算说了，n5 也听不到。"
run without-cure: "n5 一听不到消息就尝试领导"
run with-prevote: "n5 先问法定人数是否失去了领导者"
"Five nodes elect a leader, and clients read and write.":
  "五个节点选出领导者，客户端开始读写。"
"n5 is paused for a while, so that another node leads.":
  "n5 停顿一会儿，让别的节点当领导者。"
"From now on n5 can still send, but hears nobody. Four of the five nodes are healthy. Do they go on?":
  "从现在起 n5 还能发送，但什么也收不到。五个里只有它一个：另外四个健康。它们能继续吗？"
"No. Each attempt by n5 deposes the leader, and keeps the others from trying, because they believe that n5 is about to lead.":
  "不能。n5 每试一次就把领导者赶下台，还让别的节点不敢尝试，因为它们以为 n5 就要成为领导者。"
"Watch the ballots that the others promise: n5 goes higher with each attempt.":
  "注意其他节点承诺的编号：n5 每试一次都比上一次更大。"
"A majority of the nodes can reach each other, and yet there is no leader.":
  "有一个彼此连通的多数派，却没有领导者。"
"Why: an acceptor promises any higher ballot. It cannot see that n5 hears nothing.":
  "原因：谁的编号更大，接受者就承诺谁。它看不出 n5 什么也收不到。"
"Try in `step`: heal the link (H), or crash n5 (c). How soon do the others have a leader?":
  "在 `step` 里试试：恢复链路（H），或者让 n5 崩溃（c）。其他节点多久才有领导者？"
"The same five nodes, but now a node asks the others before it prepares a ballot.":
  "还是那五个节点，但它们在准备之前先询问。"
"n5 hears nobody, so it must conclude that there is no leader. What happens to the others' leader?":
  "n5 什么也收不到，只能认为没有领导者。其他节点的领导者会怎样？"
"Nothing. The others heard from it a moment ago, so they do not support n5, and without the support of a quorum n5 does not prepare a ballot.":
  "没事。其他节点刚刚还收到领导者的消息，所以不赞成 n5 尝试；得不到法定人数的赞成，n5 就什么也不准备。"
"Watch n5: it keeps asking, and its ballot does not change.":
  "注意 n5：它问了又问，自己的编号却没有变。"
"n5 asks the others whether they have lost the leader, too. They have not, and go on.":
  "n5 问其他节点是否也失去了领导者。它们没有，继续工作。"
"Why: answering the question changes nothing in the others. An election needs a quorum that has lost its leader.":
  "原因：被询问的节点什么也不改变。要选举，必须有法定人数的节点都失去了领导者。"
"Try in `step`: crash the leader (c). Do the others elect a new one in spite of n5?":
  "在 `step` 里试试：让领导者崩溃（c）。虽然 n5 还在，其他节点能选出新的吗？"
