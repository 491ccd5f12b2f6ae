# Package protocols/zab: what a message claims although it is not on the sender's disk.
zab.not-durable.accepted-epoch: "acceptedEpoch {{.Epoch}} 尚未落盘"
zab.not-durable.current-epoch: "currentEpoch {{.Epoch}} 尚未落盘"
zab.not-durable.history: "截至 {{.Zxid}} 的历史尚未落盘"
zab.not-durable.transaction: "事务 {{.Zxid}} 尚未落盘"
