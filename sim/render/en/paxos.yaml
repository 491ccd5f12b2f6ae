# Package protocols/paxos: what a message claims although it is not on the sender's disk.
paxos.not-durable.promise: "the promise of ballot {{.Ballot}} is not on disk"
paxos.not-durable.vote: "the vote for slot {{.Slot}} in ballot {{.Ballot}} is not on disk"
