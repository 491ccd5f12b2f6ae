package workloads

import (
	"encoding/json"
	"maps"
	"slices"

	"quorumlab/checker/history"
	"quorumlab/protocols/i18n"
)

// Maelstrom does not check committed offsets, and solutions treat them in many ways. Some keep the
// highest commit and some the latest. Some share them among all nodes, and some keep them for each
// node or client. The checks here accept all of these.

// checkUncommittedOffsets reports a violation if a consumer that resumed at a listed offset would
// skip a message that nobody committed.
//
// polls holds the results of all poll requests. If a commit request got no reply, its offsets are
// unknown, and it is assumed to cover every message that its client polled.
func (kc kafkaChecker) checkUncommittedOffsets(polls []pollBatch) {
	uncommitted := map[string]int64{} // the offset after the highest committed one
	hasUnknownCommit := map[uint64]bool{}
	for _, c := range kc.calls {
		if !c.hasType("commit_offsets") || c.Outcome == history.Fail {
			continue
		}
		hasUnknownCommit[c.Session] = hasUnknownCommit[c.Session] || c.Outcome != history.OK
		offsets := requestedOffsets(c)
		for _, key := range slices.Sorted(maps.Keys(offsets)) {
			uncommitted[key] = max(uncommitted[key], offsets[key]+1)
		}
	}
	for _, batch := range polls {
		for _, e := range batch.entries {
			if hasUnknownCommit[e.source.Session] {
				uncommitted[batch.key] = max(uncommitted[batch.key], e.offset+1)
			}
		}
	}
	for _, c := range kc.successfulCalls("list_committed_offsets") {
		var listed map[string]int64
		if !kc.decodeReply(c, "offsets", &listed, "maelstrom.type.offsets") {
			continue
		}
		for _, key := range slices.Sorted(maps.Keys(listed)) {
			if skipped, is := kc.partition(key).firstEntryIn(uncommitted[key], listed[key]); is {
				kc.reportViolation(c, "maelstrom.kafka.uncommitted-offset", "Offset", listed[key], "Key", key, "Skipped", skipped.offset)
			}
		}
	}
}

// consumer identifies one client's view of one key.
type consumer struct {
	session uint64
	key     string
}

// checkForgottenCommits checks the last committed offset that each client listed for each key, if
// the nodes must have converged by then. An offset that is missing counts as 0, where a consumer
// would then begin.
func (kc kafkaChecker) checkForgottenCommits() {
	commits, hasUnknownOffsets := map[string][]entry{}, false
	for _, c := range kc.calls {
		if !c.hasType("commit_offsets") || c.Outcome == history.Fail {
			continue
		}
		offsets := requestedOffsets(c)
		hasUnknownOffsets = hasUnknownOffsets || offsets == nil
		for _, key := range slices.Sorted(maps.Keys(offsets)) {
			commits[key] = append(commits[key], entry{offset: offsets[key], source: c})
		}
	}
	checked, lagging := map[consumer]bool{}, 0
	for _, list := range slices.Backward(kc.successfulCalls("list_committed_offsets")) {
		var keys []string
		var listed map[string]int64
		if !kc.isSettled(list) || json.Unmarshal(list.request["keys"], &keys) != nil || !kc.decodeReply(list, "offsets", &listed, "maelstrom.type.offsets") {
			continue
		}
		for _, key := range keys {
			if checked[consumer{list.Session, key}] {
				continue
			}
			checked[consumer{list.Session, key}] = true
			own, highest := kc.settledCommits(commits[key], list)
			offset, isListed := listed[key]
			// A commit without a reply has unknown offsets, and may have overwritten any other.
			isExcused := isListed && hasUnknownOffsets
			if own != nil && offset < kc.lowestSurvivor(commits[key], own) && !isExcused {
				kc.reportViolation(list, "maelstrom.kafka.forgotten-commit", "Key", key, "Reply", list.DescribeResponse(),
					"Earlier", own.source.describe(), "Settle", kc.SettleTime)
			} else if offset < highest {
				lagging++
				kc.remark = i18n.New("maelstrom.kafka.lagging-commits", "Number", lagging, "Call", list.describe(), "Key", key, "Offset", offset, "Highest", highest)
			}
		}
	}
	if kc.offender != nil {
		kc.remark = i18n.Message{}
	}
}

// settledCommits considers the commits of one key that were acknowledged at least the settle time
// before list began. It returns the last one by list's own client, or nil, and the highest offset.
func (kc kafkaChecker) settledCommits(commits []entry, list call) (own *entry, highest int64) {
	for i, commit := range commits {
		if commit.source.Outcome != history.OK || !kc.mustReflect(commit.source.Return, list) {
			continue
		}
		if highest = max(highest, commit.offset); commit.source.Session == list.Session {
			own = &commits[i]
		}
	}
	return own, highest
}

// lowestSurvivor returns the lowest offset that a key can have after the commit own, if the latest
// commit wins. Any commit may be the latest, unless it finished before own began. One at another
// node must have finished the settle time before, because it may be replicated late.
func (kc kafkaChecker) lowestSurvivor(commits []entry, own *entry) int64 {
	lowest := own.offset
	for _, other := range commits {
		isEarlier := other.source.Outcome == history.OK && other.source.Return <= own.source.Invoke &&
			(other.source.Node == own.source.Node || kc.mustReflect(other.source.Return, own.source))
		if !isEarlier {
			lowest = min(lowest, other.offset)
		}
	}
	return lowest
}
