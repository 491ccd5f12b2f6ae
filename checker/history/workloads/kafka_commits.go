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
	for _, c := range kc.possibleCalls("commit_offsets") {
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
		var listed map[string]integer
		if !kc.decodeReply(c, "offsets", &listed, "maelstrom.type.offsets") {
			continue
		}
		for _, key := range slices.Sorted(maps.Keys(listed)) {
			if skipped, is := kc.partition(key).firstEntryIn(uncommitted[key], int64(listed[key])); is {
				kc.reportViolation(c, "maelstrom.kafka.uncommitted-offset", "Offset", int64(listed[key]), "Key", key, "Skipped", skipped.offset)
			}
		}
	}
}

// clientKey identifies one client's view of one key.
type clientKey struct {
	session uint64
	key     string
}

// checkForgottenCommits checks the last committed offset that each client listed for each key, if
// the nodes must have converged by then. An offset that is missing counts as 0, where a consumer
// would then begin.
func (kc kafkaChecker) checkForgottenCommits() {
	commits, hasUnknownOffsets := map[string][]entry{}, false
	for _, c := range kc.possibleCalls("commit_offsets") {
		offsets := requestedOffsets(c)
		hasUnknownOffsets = hasUnknownOffsets || offsets == nil
		for _, key := range slices.Sorted(maps.Keys(offsets)) {
			commits[key] = append(commits[key], entry{offset: offsets[key], source: c})
		}
	}
	checked, lagging := map[clientKey]bool{}, 0
	for _, list := range slices.Backward(kc.successfulCalls("list_committed_offsets")) {
		var keys []string
		var listed map[string]int64
		if !kc.isSettled(list) || json.Unmarshal(list.request["keys"], &keys) != nil || !kc.decodeReply(list, "offsets", &listed, "maelstrom.type.offsets") {
			continue
		}
		for _, key := range keys {
			if checked[clientKey{list.Session, key}] {
				continue
			}
			checked[clientKey{list.Session, key}] = true
			own, highest := kc.settledCommits(commits[key], list)
			offset, isListed := listed[key]
			// A commit without a reply has unknown offsets, and may have overwritten any other.
			isExcused := isListed && hasUnknownOffsets
			if own != nil && offset < own.offset && !isExcused && !kc.mayHaveOverwritten(commits[key], own, key, entry{offset: offset, source: list}) {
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

// mayHaveOverwritten reports whether the listed offset of a key comes from a commit that may have
// taken effect after the commit own, and has not been superseded. Only that excuses an offset below own.
func (kc kafkaChecker) mayHaveOverwritten(commits []entry, own *entry, key string, listed entry) bool {
	return slices.ContainsFunc(commits, func(other entry) bool {
		// Some nodes list the offset of the next message in place of the committed one.
		if _, skips := kc.partition(key).firstEntryIn(other.offset+1, listed.offset); skips || listed.offset < other.offset {
			return false
		}
		return !kc.takesEffectBefore(other.source, own.source) && !kc.isSuperseded(other, commits, listed.source)
	})
}

// takesEffectBefore reports whether the first commit must take effect before the second. A commit at
// another node must have finished the settle time before, because it may be replicated late.
func (kc kafkaChecker) takesEffectBefore(first, second call) bool {
	return first.Outcome == history.OK && first.Return <= second.Invoke && (first.Node == second.Node || kc.mustReflect(first.Return, second))
}

// isSuperseded reports whether list must reflect a later commit of a higher offset. That one replaces
// the given commit whether the highest or the latest commit wins.
func (kc kafkaChecker) isSuperseded(commit entry, commits []entry, list call) bool {
	return slices.ContainsFunc(commits, func(later entry) bool {
		return later.offset > commit.offset && later.source.Outcome == history.OK &&
			kc.takesEffectBefore(commit.source, later.source) && kc.mustReflect(later.source.Return, list)
	})
}
