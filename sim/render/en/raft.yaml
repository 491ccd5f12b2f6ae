# Package protocols/raft: violations of its invariants, and what a message claims although it is
# not on the sender's disk.
raft.election-safety: "{{.Node}} was elected in term {{.Term}}, although {{.First}} had already been elected in that term."
raft.log-matching: "{{.Node}} appended {{.Value}} after {{.Previous}} as entry {{.Entry}}, but another log has {{.OtherValue}} after {{.OtherPrevious}} there."
raft.leader-completeness: "The leader of term {{.LeaderTerm}} was elected without entry {{.Entry}}, which was committed in term {{.CommitTerm}}."
raft.state-machine-safety: "{{.Node}} applied entry {{.Entry}}, but entry {{.First}} had already been applied at that index."
raft.not-durable.vote: "the vote in term {{.Term}} is not on disk"
raft.not-durable.term: "term {{.Term}} is not on disk, which has term {{.DiskTerm}}"
raft.not-durable.entry: "entry {{.Entry}} is not on disk"
