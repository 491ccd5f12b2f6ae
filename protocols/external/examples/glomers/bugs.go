package main

// These are the values of the setting `bug`. Each comment begins with the challenges that the bug
// fails.
const (
	// 1: the echo is in lower case.
	echoLowerCase = "echo-lower-case"
	// 2: each node has a range of 1,000 IDs, and runs over into the next node's range.
	overlappingIDs = "overlapping-ids"
	// 3a: a read returns only the latest 64 messages.
	shortRead = "short-read"
	// 3b: the hub does not pass on the last message of a batch of several.
	shortBatch = "short-batch"
	// 3c: a batch is sent only once, so a partition loses it.
	noRetry = "no-retry"
	// 3d: the hub collects messages for a second, which is too slow for 3d but not for 3e.
	slowGossip = "slow-gossip"
	// 3e: every message travels alone, which takes too many messages for 3e but not for 3d.
	noBatches = "no-batches"
	// 4: a read trusts seq-kv to return the latest values.
	staleCounter = "stale-counter"
	// 4: an add reads and writes one shared key without compare-and-swap.
	lostUpdate = "lost-update"
	// 5a: a poll never returns the last message of a log.
	hiddenTail = "hidden-tail"
	// 5a: a poll begins after the requested offset.
	pollSkip = "poll-skip"
	// 5a: only the first commit of each key is stored.
	forgottenCommits = "forgotten-commits"
	// 5b and 5c: every node acts as the owner of every key, so offsets are assigned twice.
	localOffsets = "local-offsets"
	// 6a: a key that was never written reads as 0.
	zeroForNull = "zero-for-null"
	// 6b: a transaction waits for the other nodes, so it is not available during a partition.
	synchronousReplication = "synchronous-replication"
	// 6c: other nodes keep a transaction's first write of a key, not its last (G1b).
	intermediateWrites = "intermediate-writes"
	// 6c: some transactions abort, but their writes stay (G1a).
	abortedWrites = "aborted-writes"
)

// bugs returns all values of the setting `bug`.
func bugs() []string {
	return []string{
		echoLowerCase, overlappingIDs, shortRead, shortBatch, noRetry, slowGossip, noBatches, staleCounter, lostUpdate,
		hiddenTail, pollSkip, forgottenCommits, localOffsets, zeroForNull, synchronousReplication, intermediateWrites, abortedWrites,
	}
}
