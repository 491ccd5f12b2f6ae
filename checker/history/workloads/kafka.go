package workloads

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"quorumlab/checker/history"
	"quorumlab/protocols/external"
	"quorumlab/sim/render"
)

// requestForKeys returns a request about the keys "1" to "keys".
func requestForKeys(kind string, keys int) string {
	names := make([]string, keys)
	for i := range names {
		names[i] = fmt.Sprintf(`"%d"`, i+1)
	}
	return `{"type":"` + kind + `","keys":[` + strings.Join(names, ",") + "]}"
}

// generateKafka draws a send, or what a consumer does: it polls and commits, and now and then looks
// at what is committed.
func generateKafka(t Turn) []string {
	switch {
	case !t.IsRead:
		return []string{fmt.Sprintf(`{"type":"send","key":"%d","msg":%d}`, 1+t.randomBelow(t.Keys), t.Number)}
	case t.randomBelow(8) == 0:
		return []string{requestForKeys("list_committed_offsets", t.Keys)}
	}
	return []string{requestForKeys("poll", t.Keys), requestForKeys("commit_offsets", t.Keys)}
}

// finalKafkaRequests polls several times, since a poll may return only a few messages.
func finalKafkaRequests(keys int) []string {
	return append(slices.Repeat([]string{requestForKeys("poll", keys)}, 4), requestForKeys("list_committed_offsets", keys))
}

// entry is a message at an offset, with the first operation that showed it there.
type entry struct {
	offset  int64
	message string
	source  call
}

// partition is the log of one key, as far as clients saw it.
type partition struct {
	sent      map[string]bool // the messages of sends that did not fail
	byOffset  map[int64]entry
	byMessage map[string]entry
	offsets   []int64 // of byOffset, in order; filled in once all are known
}

// kafkaChecker judges the workload kafka.
type kafkaChecker struct {
	*checker
	partitions map[string]*partition
}

func (l kafkaChecker) partition(key string) *partition {
	if l.partitions[key] == nil {
		l.partitions[key] = &partition{sent: map[string]bool{}, byOffset: map[int64]entry{}, byMessage: map[string]entry{}}
	}
	return l.partitions[key]
}

// pollBatch is what one poll returned of one key.
type pollBatch struct {
	key     string
	from    int64
	entries []entry
}

// checkKafka judges append-only logs, by the anomalies of Jepsen's test of Kafka: an offset with two
// messages, a message with two offsets, one that nobody sent, offsets that do not grow, and polls
// that skip a message. A message may stay unobserved as long as no later one is polled, but if all
// do the verdict is unknown.
func checkKafka(j *checker) {
	l := kafkaChecker{j, map[string]*partition{}}
	l.checkSends()
	runs := l.checkPolls()
	for _, key := range slices.Sorted(maps.Keys(l.partitions)) {
		l.partitions[key].offsets = slices.Sorted(maps.Keys(l.partitions[key].byOffset))
	}
	for _, r := range runs {
		next := r.from
		for _, e := range r.entries {
			if e.offset < next {
				j.reportViolation(e.source, "returned offset %d of key %s where %d or more had to come", e.offset, r.key, next)
			} else if skipped, is := l.partition(r.key).firstEntryIn(next, e.offset); is {
				j.reportViolation(e.source, "returned offset %d of key %s but skipped offset %d, which %v showed", e.offset, r.key, skipped.offset, skipped.source)
			}
			next = e.offset + 1
		}
	}
	l.checkCommits(runs)
	if j.offender == nil && len(j.successfulCalls("send")) > 0 && !slices.ContainsFunc(runs, func(r pollBatch) bool { return len(r.entries) > 0 }) {
		j.explanation = "no poll returned any of the messages that were sent"
	}
}

// firstEntryIn returns the first known entry from one offset up to, but not including, another.
func (p *partition) firstEntryIn(from, to int64) (entry, bool) {
	if at, _ := slices.BinarySearch(p.offsets, from); at < len(p.offsets) && p.offsets[at] < to {
		return p.byOffset[p.offsets[at]], true
	}
	return entry{}, false
}

// recordEntry records that a message was seen at an offset.
func (l kafkaChecker) recordEntry(key string, e entry) {
	l.exercised++
	p := l.partition(key)
	there, taken := p.byOffset[e.offset]
	before, placed := p.byMessage[e.message]
	switch {
	case !p.sent[e.message]:
		l.reportViolation(e.source, "returned the message %s of key %s, which no client had sent", abbreviate(e.message), key)
	case taken && there.message != e.message:
		l.reportViolation(e.source, "has the message %s at offset %d of key %s, but %v has %s there", e.message, e.offset, key, there.source, there.message)
	case placed && before.offset != e.offset:
		l.reportViolation(e.source, "has the message %s at offset %d of key %s, but %v has it at %d", e.message, e.offset, key, before.source, before.offset)
	case !taken:
		p.byOffset[e.offset], p.byMessage[e.message] = e, e
	}
}

func (l kafkaChecker) checkSends() {
	type producer struct {
		session uint64
		key     string
	}
	last := map[producer]entry{}
	for _, c := range l.calls {
		if !c.hasType("send") || c.Outcome == history.Fail {
			continue
		}
		key, e := fromJSON(c.request["key"]).Text, entry{message: external.Canonical(c.request["msg"]), source: c}
		key = strings.Trim(key, `"`) // the key "1" is a string, as in the maps of a poll
		l.partition(key).sent[e.message] = true
		if c.Outcome != history.OK || !l.decodeReply(c, "offset", &e.offset, "a whole number") {
			continue
		}
		l.recordEntry(key, e)
		if before, sent := last[producer{c.Session, key}]; sent && before.offset > e.offset {
			l.reportViolation(c, "got offset %d, although the earlier %v got %d", e.offset, before.source, before.offset)
		}
		last[producer{c.Session, key}] = e
	}
}

func (l kafkaChecker) checkPolls() (runs []pollBatch) {
	for _, c := range l.successfulCalls("poll") {
		var polled map[string][][2]json.RawMessage
		if !l.decodeReply(c, "msgs", &polled, "a map from keys to lists of [offset, message]") {
			continue
		}
		for _, key := range slices.Sorted(maps.Keys(polled)) {
			r := pollBatch{key: key, from: requestedOffsets(c)[key]}
			for _, pair := range polled[key] {
				e := entry{message: external.Canonical(pair[1]), source: c}
				if json.Unmarshal(pair[0], &e.offset) != nil {
					l.reportViolation(c, "returned %s, in which an offset is not a whole number", render.English(c.DescribeResponse()))
					break
				}
				l.recordEntry(key, e)
				r.entries = append(r.entries, e)
			}
			runs = append(runs, r)
		}
	}
	return runs
}

func requestedOffsets(c call) (offsets map[string]int64) {
	_ = json.Unmarshal(c.request["offsets"], &offsets) // it may have none
	return offsets
}

// checkCommits checks that a consumer that starts at a listed offset would skip nothing that was
// not committed. Of a commit that got no answer the history lacks the offsets, so all that its
// client polled are possible.
func (l kafkaChecker) checkCommits(runs []pollBatch) {
	uncommitted := map[string]int64{} // the offset after the highest committed one
	for _, c := range l.calls {
		if !c.hasType("commit_offsets") || c.Outcome == history.Fail {
			continue
		}
		for i := 0; c.Outcome != history.OK && i < len(runs); i++ {
			for _, e := range runs[i].entries {
				if e.source.Session == c.Session {
					uncommitted[runs[i].key] = max(uncommitted[runs[i].key], e.offset+1)
				}
			}
		}
		offsets := requestedOffsets(c)
		for _, key := range slices.Sorted(maps.Keys(offsets)) {
			uncommitted[key] = max(uncommitted[key], offsets[key]+1)
		}
	}
	for _, c := range l.successfulCalls("list_committed_offsets") {
		var listed map[string]int64
		if !l.decodeReply(c, "offsets", &listed, "a map from keys to offsets") {
			continue
		}
		for _, key := range slices.Sorted(maps.Keys(listed)) {
			if skipped, is := l.partition(key).firstEntryIn(uncommitted[key], listed[key]); is {
				l.reportViolation(c, "returned %d for key %s, but no client committed offset %d", listed[key], key, skipped.offset)
			}
		}
	}
}
