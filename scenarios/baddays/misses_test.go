package baddays

// missesByRow lists the known weaknesses: on each line a setting and a row, and then the protocols that miss there.
const missesByRow = `
defaults/large-writes-thin-links zab raft paxos zookeeper
`
