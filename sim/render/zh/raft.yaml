# Package protocols/raft: violations of its invariants, and what a message claims although it is
# not on the sender's disk.
raft.election-safety: "{{.Node}} 在任期 {{.Term}} 当选，但 {{.First}} 此前已在该任期当选。"
raft.log-matching: "{{.Node}} 在 {{.Previous}} 之后追加了 {{.Value}} 作为条目 {{.Entry}}，但另一份日志的该位置是 {{.OtherPrevious}} 之后的 {{.OtherValue}}。"
raft.leader-completeness: "任期 {{.LeaderTerm}} 的领导者当选时缺少条目 {{.Entry}}，而该条目已在任期 {{.CommitTerm}} 提交。"
raft.state-machine-safety: "{{.Node}} 应用了条目 {{.Entry}}，但该索引处此前已应用了条目 {{.First}}。"
raft.not-durable.vote: "任期 {{.Term}} 的投票尚未落盘"
raft.not-durable.term: "任期 {{.Term}} 尚未落盘，磁盘上的任期是 {{.DiskTerm}}"
raft.not-durable.entry: "条目 {{.Entry}} 尚未落盘"
