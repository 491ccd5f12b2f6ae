package workloads

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"quorumlab/checker/history"
	"quorumlab/checker/history/elements"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/maelstrom"
)

// entry is a message at an offset of a Kafka partition, together with the client's send or poll
// that showed it there.
type entry struct {
	offset  int64
	message string
	source  call
}

// partition is the part of one key's log that clients have observed.
type partition struct {
	// sent holds the messages that producers sent to this key, except those whose send definitely
	// failed.
	sent      map[string]bool
	byOffset  map[int64]entry
	byMessage map[string]entry
	offsets   []int64 // offsets holds the sorted keys of byOffset, once all are known.
	// acknowledged holds the messages of the successful sends.
	acknowledged []entry
	// polled holds the messages that some poll returned.
	polled map[string]bool
	// skipped holds the offsets of the messages that some poll skipped.
	skipped map[int64]bool
	// highestRequested is the highest offset at which a poll began.
	highestRequested int64
	// emptyPolls holds the polls that returned nothing for this key although the nodes must have
	// converged. It keeps the last one of each node.
	emptyPolls map[string]entry
	// reported holds the messages that have been counted as unexpected or duplicated.
	reported map[string]bool
}

// kafkaChecker checks Maelstrom's kafka workload. It reconstructs each key's log (partition) from
// the clients' sends and polls.
type kafkaChecker struct {
	*checker
	partitions map[string]*partition
}

// partition returns what clients have observed of a key's Kafka-style log. It creates an empty
// record if the key is new.
func (kc kafkaChecker) partition(key string) *partition {
	if kc.partitions[key] == nil {
		kc.partitions[key] = &partition{
			sent: map[string]bool{}, byOffset: map[int64]entry{}, byMessage: map[string]entry{},
			polled: map[string]bool{}, skipped: map[int64]bool{}, emptyPolls: map[string]entry{}, reported: map[string]bool{},
		}
	}
	return kc.partitions[key]
}

// pollBatch holds the entries that one poll returned for one key, and the offset from which they
// were requested.
type pollBatch struct {
	key     string
	from    int64
	entries []entry
}

// checkKafka checks append-only logs for the anomalies of Jepsen's Kafka test: two messages at one
// offset, one message at two offsets, a message that was never sent, offsets that do not increase,
// polls that skip a message, and acknowledged messages that no poll returns. It also checks the
// committed offsets.
func checkKafka(ch *checker) {
	kc := kafkaChecker{ch, map[string]*partition{}}
	ch.elements = &elements.Report{}
	kc.checkSends()
	polls := kc.checkPolls()
	for _, key := range slices.Sorted(maps.Keys(kc.partitions)) {
		kc.partitions[key].offsets = slices.Sorted(maps.Keys(kc.partitions[key].byOffset))
	}
	for _, r := range polls {
		next := r.from
		for _, e := range r.entries {
			if e.offset < next {
				ch.reportViolation(e.source, "maelstrom.kafka.nonmonotonic-poll", "Offset", e.offset, "Key", r.key, "Min", next)
			} else if skipped, is := kc.partition(r.key).firstEntryIn(next, e.offset); is {
				ch.reportViolation(e.source, "maelstrom.kafka.poll-skip", "Offset", e.offset, "Key", r.key,
					"Skipped", skipped.offset, "Earlier", skipped.source.describe())
				kc.partition(r.key).markSkipped(next, e.offset)
			}
			next = e.offset + 1
		}
	}
	kc.checkUncommittedOffsets(polls)
	kc.checkForgottenCommits()
	for _, key := range slices.Sorted(maps.Keys(kc.partitions)) {
		kc.checkAcknowledged(key)
	}
	ch.requireFinalReplies("poll")
	if ch.elements.Acknowledged > 0 && !slices.ContainsFunc(polls, func(r pollBatch) bool { return len(r.entries) > 0 }) {
		ch.whyUnknown = i18n.New("maelstrom.kafka.nothing-polled")
	}
}

// checkAcknowledged counts the acknowledged messages of a key. A message that no poll returned is
// lost if a poll skipped it, or if a node's last poll ended before it. If another poll did return it,
// it is only stale, because Maelstrom has no recency requirement. If the polls stopped too early to
// tell, the check is inconclusive.
func (kc kafkaChecker) checkAcknowledged(key string) {
	p, report := kc.partitions[key], kc.elements
	nodes := slices.Sorted(maps.Keys(p.emptyPolls))
	report.Acknowledged += len(p.acknowledged)
	for _, sent := range p.acknowledged {
		var empty *call
		for _, node := range nodes {
			if poll := p.emptyPolls[node]; poll.offset <= sent.offset && kc.mustReflect(sent.source.Return, poll.source) {
				empty = &poll.source
			}
		}
		switch isPolled := p.polled[sent.message]; {
		case isPolled && empty != nil:
			report.Stale.Add(key, sent.message, sent.source.ID, empty.ID)
		case isPolled:
		case p.skipped[sent.offset]:
			report.Lost.Add(key, sent.message, sent.source.ID)
		case sent.offset < p.highestRequested:
			// A consumer has received the message in a reply that came too late to be recorded.
		case empty != nil:
			report.Lost.Add(key, sent.message, sent.source.ID, empty.ID)
			kc.reportViolation(*empty, "maelstrom.kafka.lost", "Key", key, "Offset", sent.offset, "Earlier", sent.source.describe(), "Settle", kc.SettleTime)
		default:
			report.Unread.Add(key, sent.message, sent.source.ID)
			kc.whyUnknown = i18n.New("maelstrom.kafka.unfinished-polls")
		}
	}
}

// firstEntryIn looks among the messages that clients have seen in this Kafka partition for the one
// with the lowest offset in the range [from, to). The boolean is false if there is none.
func (p *partition) firstEntryIn(from, to int64) (entry, bool) {
	if at, _ := slices.BinarySearch(p.offsets, from); at < len(p.offsets) && p.offsets[at] < to {
		return p.byOffset[p.offsets[at]], true
	}
	return entry{}, false
}

// markSkipped records that a poll skipped the messages with offsets in the range [from, to).
func (p *partition) markSkipped(from, to int64) {
	for at, _ := slices.BinarySearch(p.offsets, from); at < len(p.offsets) && p.offsets[at] < to; at++ {
		p.skipped[p.offsets[at]] = true
	}
}

// recordEntry records that a client saw a message at some offset in the Kafka-style log named key.
// It reports a violation if the message was never sent, was seen at another offset, or shares its
// offset with another message.
func (kc kafkaChecker) recordEntry(key string, e entry) {
	kc.exercised++
	p := kc.partition(key)
	there, taken := p.byOffset[e.offset]
	before, placed := p.byMessage[e.message]
	countOnce := func(group *elements.Group) {
		if !p.reported[e.message] {
			p.reported[e.message] = true
			group.Add(key, abbreviate(e.message), e.source.ID)
		}
	}
	switch {
	case !p.sent[e.message]:
		countOnce(&kc.elements.Unexpected)
		kc.reportViolation(e.source, "maelstrom.kafka.unsent", "Value", abbreviate(e.message), "Key", key)
	case taken && there.message != e.message:
		kc.reportViolation(e.source, "maelstrom.kafka.inconsistent-offset", "Value", e.message, "Offset", e.offset, "Key", key,
			"Earlier", there.source.describe(), "EarlierValue", there.message)
	case placed && before.offset != e.offset:
		countOnce(&kc.elements.Duplicated)
		kc.reportViolation(e.source, "maelstrom.kafka.duplicate", "Value", e.message, "Offset", e.offset, "Key", key,
			"Earlier", before.source.describe(), "EarlierOffset", before.offset)
	case !taken:
		p.byOffset[e.offset], p.byMessage[e.message] = e, e
	}
}

// checkSends records the offset that each acknowledged send got for its message. It checks that
// each producer's offsets for a key do not decrease.
func (kc kafkaChecker) checkSends() {
	last := map[clientKey]entry{}
	for _, c := range kc.possibleCalls("send") {
		key, e := fromJSON(c.request["key"]).Text, entry{message: maelstrom.CanonicalJSON(c.request["msg"]), source: c}
		key = strings.Trim(key, `"`) // A poll's maps have string keys, so use the same form.
		kc.partition(key).sent[e.message] = true
		if c.Outcome != history.OK || !kc.decodeReply(c, "offset", (*integer)(&e.offset), "maelstrom.type.integer") {
			continue
		}
		kc.recordEntry(key, e)
		kc.partition(key).acknowledged = append(kc.partition(key).acknowledged, e)
		if before, sent := last[clientKey{c.Session, key}]; sent && before.offset > e.offset {
			kc.reportViolation(c, "maelstrom.kafka.nonmonotonic-send", "Offset", e.offset, "Earlier", before.source.describe(), "EarlierOffset", before.offset)
		}
		last[clientKey{c.Session, key}] = e
	}
}

// checkPolls parses the replies to all successful polls of Maelstrom's kafka workload, and reports
// malformed ones as violations. It records which message was seen at each offset, and returns the
// messages as one batch per poll and key.
func (kc kafkaChecker) checkPolls() (polls []pollBatch) {
	for _, c := range kc.successfulCalls("poll") {
		var polled map[string][][]json.RawMessage
		if !kc.decodeReply(c, "msgs", &polled, "maelstrom.type.messages") {
			continue
		}
		requested := requestedOffsets(c)
		for _, key := range slices.Sorted(maps.Keys(requested)) {
			p := kc.partition(key)
			p.highestRequested = max(p.highestRequested, requested[key])
			if len(polled[key]) == 0 && kc.isSettled(c) {
				p.emptyPolls[c.Node] = entry{offset: requested[key], source: c}
			}
		}
		for _, key := range slices.Sorted(maps.Keys(polled)) {
			r := pollBatch{key: key, from: requested[key]}
			for _, pair := range polled[key] {
				e := entry{source: c}
				if len(pair) != 2 {
					kc.reportMalformed(c, "msgs", "maelstrom.type.messages")
					break
				}
				if json.Unmarshal(pair[0], (*integer)(&e.offset)) != nil {
					kc.reportViolation(c, "maelstrom.kafka.malformed-offset", "Reply", c.DescribeResponse())
					break
				}
				e.message = maelstrom.CanonicalJSON(pair[1])
				kc.recordEntry(key, e)
				kc.partition(key).polled[e.message] = true
				r.entries = append(r.entries, e)
			}
			polls = append(polls, r)
		}
	}
	return polls
}

// requestedOffsets returns the log offset for each key in a client's poll or commit request of
// Maelstrom's kafka workload. It returns nil if the request has no field "offsets".
func requestedOffsets(c call) (offsets map[string]int64) {
	_ = json.Unmarshal(c.request["offsets"], &offsets) // The field is optional.
	return offsets
}
