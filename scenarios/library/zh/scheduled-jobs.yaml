# The narration of scheduled-jobs in Chinese, by the English line.
title: "每秒做一次的任务：在一台机器上，在两台机器上"
about: "crontab 在一台机器上运行任务。面向多台机器的调度器为每个任务在数据库里保存一行：哪台机器把这一行推进到下一个计划时间，就由它运行那一次任务。如果它沉默两秒，就由另一台机器运行。所以不会漏跑，但有些会重复，除非任务本身是幂等的。Quartz、XXL-JOB 和 ElasticJob 都是这样，Kubernetes 的 CronJob 文档也有同样的警告。"
run crontab: "一台机器，宕机一段时间"
run two-crontabs: "两台机器上有同样的 crontab"
run scheduler: "由数据库里的一行决定谁运行任务"
run pause: "工作节点在任务中途暂停"
run repeatable: "同上，任务是幂等的"
run clocks: "时钟被拨快"
"Ann's crontab runs the job once a second. The database is not involved.":
  "Ann 的 crontab 每秒执行一次任务，不去问数据库。"
"Her machine is down for five seconds. What becomes of the jobs due in that time?":
  "她的机器停了五秒。这段时间里的任务会怎样？"
"They are not run, and nobody is told. When the machine is back, it starts with the next one.":
  "没有人做，也没有人知道。机器恢复后，她从下一次开始做。"
"Somebody who needs those five has to notice, and run them by hand.":
  "谁需要那五次任务，就得自己发现，再手工补跑。"
"So that no job is missed, Bob gets the same crontab.":
  "为了不漏掉任务，Bob 也装上同样的 crontab。"
"Nothing fails. How often does each job run?":
  "什么故障也没有。每个任务会执行几次？"
"Twice. The two machines know nothing of each other.":
  "两次。两台机器互不知情。"
"If the job sends invoices, everybody gets two.":
  "如果任务是寄账单，每个人都会收到两份。"
"Now the machine that changes the job's row first runs the job, and the other one waits.":
  "现在，谁先改了任务那一行，就由谁来做，另一个人等着。"
"Bob's machine may have crashed in the middle of a job. Does that job get done?":
  "Bob 可能是在任务做到一半时崩溃的。这个任务做完了吗？"
"Yes. Two seconds later Ann's machine runs it again from the beginning, and then everything that has become due meanwhile.":
  "做完了。两秒后 Ann 从头再做一遍，然后把这段时间里到期的任务都补上。"
"No run is missed, and nobody had to do anything by hand.":
  "一次也没有漏，也不需要任何人动手。"
"Both take turns, as before. Then one machine after the other pauses for a while.":
  "两人照旧轮流工作。后来两台机器先后停顿了一阵。"
"A worker is paused just before it finishes its job. Meanwhile another one runs the job. What happens then?":
  "一个工作节点在快做完任务时被暂停，其间另一个执行了这个任务。接下来会怎样？"
"The paused worker finishes the job, too: nobody has told it otherwise. From outside, a slow worker looks the same as a dead one.":
  "他也会做完，因为没人告诉过他。从外面看，慢和死没有区别。"
"A scheduler can miss jobs or repeat them. It cannot avoid both.":
  "调度器要么漏做，要么重做，不可能两样都避免。"
"This time the job writes its result under its scheduled time: a second run changes nothing.":
  "这一次，任务按自己的时刻编号写结果，重做一遍什么也不会改变。"
"Bob's machine pauses for a moment, so Ann takes the run that is due at 3s. In the middle of it, her machine pauses for four seconds.":
  "Bob 的机器停顿了片刻，于是 Ann 领到了第 3 秒到期的那次任务。做到一半，她的机器停顿了四秒。"
"Bob has run Ann's job again. Now she wakes up, and finishes it, too. How often does it take effect?":
  "Bob 已经把 Ann 的任务重做了一遍。现在她醒来，也把它做完了。任务会生效几次？"
"Once. The job guarantees what the scheduler cannot.":
  "只生效一次。调度器保证不了的事，任务自己可以保证。"
"So write idempotent jobs, and schedulers that repeat a job rather than miss one.":
  "所以，任务要写成可以重做的，调度器则宁可重做也不要漏做。"
"The machine that runs a job writes the time into the row. The others compare it with their own clocks.":
  "做任务的人把时间写进那一行，别人拿它和自己的时钟比较。"
"Somebody sets Bob's clock forward by five seconds.":
  "有人把 Bob 的时钟拨快了五秒。"
"Nobody has failed, and nobody has paused. Does every job run once?":
  "没有人出故障，也没有人停顿。每个任务都只做一次吗？"
"No. By a clock that is ahead, the other machine has been working for far too long, so its job is run again.":
  "不是。按那只走快的时钟看，对方已经做得太久了，于是任务又被做了一遍。"
"Quartz requires clocks that agree to within a second. It is better not to compare clocks at all.":
  "Quartz 要求各机器的时钟相差不超过一秒。更好的办法是根本不比较时钟。"
run fifty-jobs: "一台机器上的五十个任务，机器宕机两分钟"
"Ann's crontab has fifty jobs, and each is due once a minute.":
  "Ann 的 crontab 有五十个任务，每个每分钟执行一次。"
"Her machine is down for two minutes. How many runs are missed?":
  "她的机器宕机两分钟。会漏掉多少次执行？"
"The machine is back, and starts with the next minute.":
  "机器恢复了，从下一分钟开始执行。"
"A hundred: all fifty jobs, twice. Nothing records which ones.":
  "一百次：五十个任务各两次。没有任何记录说明漏掉了哪些。"
