# The narration of fencing in Chinese, by the English line.
title: "停住的持有者，和拒绝它的资源"
about: "Ann 和 Bob 共用一把由共识协议保管的锁，所以它不会被错误地授予两次。两秒没有心跳，锁就过期。然后 Ann 的机器暂停了五秒：垃圾回收、笔记本休眠，或虚拟机迁移。恢复后它不知道时间已经过去，继续写入。没有哪种锁能阻止这件事，但账户可以：每次授予都有一个编号，账户拒绝比它见过的最大编号更小的编号。这种编号叫防护令牌（fencing token）。"
run unfenced: "账户接受所有写入"
run fenced: "账户检查防护令牌"
"Ann and Bob take turns. Each works for four seconds, and keeps writing to the account.":
  "Ann 和 Bob 轮流工作，每人四秒，其间不停地写账户。"
"Ann's machine pauses for five seconds, and later Bob's does.":
  "Ann 停顿了五秒，后来 Bob 也是。"
"The paused client held the lock. What does it do first when it resumes?":
  "停顿的人手里有锁。恢复之后，他做的第一件事是什么？"
"It writes, as it was about to. Only the next reply from the service tells it that somebody else now holds the lock.":
  "写账户，因为他正要写。要等服务的下一次应答，他才知道锁已经是别人的了。"
