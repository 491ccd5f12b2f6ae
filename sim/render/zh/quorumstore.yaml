# Package protocols/quorumstore: what a message claims although it is not on the sender's disk.
quorumstore.not-durable.version: "键 {{.Key}} 的一个版本尚未落盘"
