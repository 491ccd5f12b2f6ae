# Package protocols/quorumstore: what a message claims although it is not on the sender's disk.
quorumstore.not-durable.version: "a version of key {{.Key}} is not on disk"
