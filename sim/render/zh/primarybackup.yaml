# Package protocols/primarybackup: what a message claims although it is not on the sender's disk.
primarybackup.not-durable.entry: "任期 {{.Term}} 的条目 {{.Index}} 尚未落盘"
primarybackup.not-durable.term: "任期 {{.Term}} 尚未落盘，磁盘上只有任期 {{.Durable}}"
primarybackup.not-durable.commit: "条目 {{.Commit}} 被宣告为已提交，但磁盘上的日志只到条目 {{.Last}}"
