# Package protocols/paxos: what a message claims although it is not on the sender's disk.
paxos.not-durable.promise: "对提案编号 {{.Ballot}} 的承诺尚未落盘"
paxos.not-durable.vote: "提案编号 {{.Ballot}} 下对槽位 {{.Slot}} 的投票尚未落盘"
