# Package protocols/primarybackup: what a message claims although it is not on the sender's disk.
primarybackup.not-durable.entry: "entry {{.Index}} of term {{.Term}} is not on disk"
primarybackup.not-durable.term: "term {{.Term}} is not on disk, which has only term {{.Durable}}"
primarybackup.not-durable.commit: "entry {{.Commit}} is announced as committed, but the log on disk ends at entry {{.Last}}"
