# Package protocols/zab: what a message claims although it is not on the sender's disk.
zab.not-durable.accepted-epoch: "acceptedEpoch {{.Epoch}} is not on disk"
zab.not-durable.current-epoch: "currentEpoch {{.Epoch}} is not on disk"
zab.not-durable.history: "the history up to {{.Zxid}} is not on disk"
zab.not-durable.transaction: "transaction {{.Zxid}} is not on disk"
