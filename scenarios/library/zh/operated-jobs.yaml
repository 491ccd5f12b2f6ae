# The narration of operated-jobs in Chinese, by the English line.
title: "人们为什么离开 crontab"
about: "crontab 不知道任务的结果。在数据库里保存一行记录的调度器则知道：这一行记下最近几次运行，记录到失败或迟到的机器会发出告警，运维人员可以在那里暂停任务或重新触发，不管它在哪台机器上运行。人们使用 XXL-JOB 和 ElasticJob，更多是为了这个，而不是为了分片。`quorumlab recipe schedule` 对你自己的命令做同样的事。"
run crontab: "任务失败，没有人知道"
run scheduler: "任务失败，运维人员重新运行它"
"Ann's crontab runs a job once a second. At 5 s it fails, perhaps because the disk is full.":
  "Ann 的 crontab 每秒执行一次任务。第 5 秒那次失败了，比如磁盘满了。"
"Who knows that the job has failed?":
  "谁知道任务失败了？"
"Nobody. Crontab mails a user of the same machine, if it can send mail at all, and does not try again.":
  "没有人知道。crontab 最多给本机用户发一封邮件（如果能发的话），也不会重试。"
"To pause the job, somebody has to log in to the right machine, and must remember to change the file back.":
  "要暂停任务，得有人登录到那台机器上改文件，事后还不能忘了改回来。"
"Now Ann and Bob take turns running the job. Olga operates it: she tells Bob what she wants, and he writes it into the row.":
  "现在 Ann 和 Bob 轮流执行任务，由 Olga 运维。她把要求告诉 Bob，Bob 把它写进任务那一行。"
"Ann crashes. If she was running the job, Bob runs it two seconds later, and raises an alert because it is late.":
  "Ann 崩溃了。如果她正在执行任务，两秒后 Bob 会接着做，并因为任务迟到而报警。"
"Olga pauses the job for three seconds, on all machines at once. Then they catch up on what was due.":
  "Olga 让所有机器同时暂停任务三秒，之后它们把到期的都补上。"
"The run due at 20 s fails. What is different from crontab?":
  "第 20 秒的任务失败了。和 crontab 有什么不同？"
"The machine that records the failure in the row raises an alert. Olga sees which run failed, and triggers it again.":
  "谁把失败写进那一行，谁就报警。Olga 看得到是哪一次失败了，并让它重做一遍。"
