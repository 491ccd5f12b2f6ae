package workloads

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"quorumlab/checker/history"
	"quorumlab/protocols/external/maelstrom"
	"quorumlab/protocols/i18n"
)

// requestForKeys returns the JSON of a request of type kind in Maelstrom's kafka workload, for the
// keys "1" to keyCount.
func requestForKeys(kind string, keyCount int) string {
	names := make([]string, keyCount)
	for i := range names {
		names[i] = fmt.Sprintf(`"%d"`, i+1)
	}
	return `{"type":"` + kind + `","keys":[` + strings.Join(names, ",") + "]}"
}

// generateKafka returns a client's next requests in Maelstrom's kafka workload. A producer sends a
// message. A consumer usually polls and commits, and sometimes lists the committed offsets.
func generateKafka(t Turn) []string {
	switch {
	case !t.IsRead:
		return []string{fmt.Sprintf(`{"type":"send","key":"%d","msg":%d}`, 1+t.randomBelow(t.Keys), t.Number)}
	case t.randomBelow(8) == 0:
		return []string{requestForKeys("list_committed_offsets", t.Keys)}
	}
	return []string{requestForKeys("poll", t.Keys), requestForKeys("commit_offsets", t.Keys)}
}

// finalKafkaRequests returns the requests that a client of Maelstrom's kafka workload sends at the
// end of a run, given the number of keys. They include several polls, because one poll may return
// only a few messages.
func finalKafkaRequests(keyCount int) []string {
	return append(slices.Repeat([]string{requestForKeys("poll", keyCount)}, 4), requestForKeys("list_committed_offsets", keyCount))
}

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
		kc.partitions[key] = &partition{sent: map[string]bool{}, byOffset: map[int64]entry{}, byMessage: map[string]entry{}}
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
// and polls that skip a message. A message may stay unobserved as long as no later one is polled,
// but the status is Unknown if no message is polled at all.
func checkKafka(ch *checker) {
	kc := kafkaChecker{ch, map[string]*partition{}}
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
			}
			next = e.offset + 1
		}
	}
	kc.checkCommits(polls)
	if ch.offender == nil && len(ch.successfulCalls("send")) > 0 && !slices.ContainsFunc(polls, func(r pollBatch) bool { return len(r.entries) > 0 }) {
		ch.explanation = i18n.New("maelstrom.kafka.nothing-polled")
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

// recordEntry records that a client saw a message at some offset in the Kafka-style log named key.
// It reports a violation if the message was never sent, was seen at another offset, or shares its
// offset with another message.
func (kc kafkaChecker) recordEntry(key string, e entry) {
	kc.exercised++
	p := kc.partition(key)
	there, taken := p.byOffset[e.offset]
	before, placed := p.byMessage[e.message]
	switch {
	case !p.sent[e.message]:
		kc.reportViolation(e.source, "maelstrom.kafka.unsent", "Value", abbreviate(e.message), "Key", key)
	case taken && there.message != e.message:
		kc.reportViolation(e.source, "maelstrom.kafka.inconsistent-offset", "Value", e.message, "Offset", e.offset, "Key", key,
			"Earlier", there.source.describe(), "EarlierValue", there.message)
	case placed && before.offset != e.offset:
		kc.reportViolation(e.source, "maelstrom.kafka.duplicate", "Value", e.message, "Offset", e.offset, "Key", key,
			"Earlier", before.source.describe(), "EarlierOffset", before.offset)
	case !taken:
		p.byOffset[e.offset], p.byMessage[e.message] = e, e
	}
}

// checkSends records the offset that each acknowledged send got for its message. It checks that
// each producer's offsets for a key do not decrease.
func (kc kafkaChecker) checkSends() {
	type producer struct {
		session uint64
		key     string
	}
	last := map[producer]entry{}
	for _, c := range kc.calls {
		if !c.hasType("send") || c.Outcome == history.Fail {
			continue
		}
		key, e := fromJSON(c.request["key"]).Text, entry{message: maelstrom.CanonicalJSON(c.request["msg"]), source: c}
		key = strings.Trim(key, `"`) // A poll's maps have string keys, so use the same form.
		kc.partition(key).sent[e.message] = true
		if c.Outcome != history.OK || !kc.decodeReply(c, "offset", &e.offset, "maelstrom.type.integer") {
			continue
		}
		kc.recordEntry(key, e)
		if before, sent := last[producer{c.Session, key}]; sent && before.offset > e.offset {
			kc.reportViolation(c, "maelstrom.kafka.nonmonotonic-send", "Offset", e.offset, "Earlier", before.source.describe(), "EarlierOffset", before.offset)
		}
		last[producer{c.Session, key}] = e
	}
}

// checkPolls parses the replies to all successful polls of Maelstrom's kafka workload, and reports
// malformed ones as violations. It records which message was seen at each offset, and returns the
// messages as one batch per poll and key.
func (kc kafkaChecker) checkPolls() (polls []pollBatch) {
	for _, c := range kc.successfulCalls("poll") {
		var polled map[string][][2]json.RawMessage
		if !kc.decodeReply(c, "msgs", &polled, "maelstrom.type.messages") {
			continue
		}
		for _, key := range slices.Sorted(maps.Keys(polled)) {
			r := pollBatch{key: key, from: requestedOffsets(c)[key]}
			for _, pair := range polled[key] {
				e := entry{message: maelstrom.CanonicalJSON(pair[1]), source: c}
				if json.Unmarshal(pair[0], &e.offset) != nil {
					kc.reportViolation(c, "maelstrom.kafka.malformed-offset", "Reply", c.DescribeResponse())
					break
				}
				kc.recordEntry(key, e)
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

// checkCommits checks the replies to list_committed_offsets requests in Maelstrom's kafka workload.
// It reports a violation if a consumer that resumed at a listed offset would skip a message that
// nobody committed.
//
// polls holds the results of all poll requests. If a commit request got no reply, its offsets are
// unknown, and it is assumed to cover every message that its client polled.
func (kc kafkaChecker) checkCommits(polls []pollBatch) {
	uncommitted := map[string]int64{} // the offset after the highest committed one
	for _, c := range kc.calls {
		if !c.hasType("commit_offsets") || c.Outcome == history.Fail {
			continue
		}
		for i := 0; c.Outcome != history.OK && i < len(polls); i++ {
			for _, e := range polls[i].entries {
				if e.source.Session == c.Session {
					uncommitted[polls[i].key] = max(uncommitted[polls[i].key], e.offset+1)
				}
			}
		}
		offsets := requestedOffsets(c)
		for _, key := range slices.Sorted(maps.Keys(offsets)) {
			uncommitted[key] = max(uncommitted[key], offsets[key]+1)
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
