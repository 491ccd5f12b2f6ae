package workloads

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"quorumlab/checker/history"
	"quorumlab/protocols/external"
)

// onKeys returns a request about the keys "1" to "keys".
func onKeys(kind string, keys int) string {
	names := make([]string, keys)
	for i := range names {
		names[i] = fmt.Sprintf(`"%d"`, i+1)
	}
	return `{"type":"` + kind + `","keys":[` + strings.Join(names, ",") + "]}"
}

// drawKafka draws a send, or what a consumer does: it polls and commits, and now and then looks
// at what is committed.
func drawKafka(t Turn) []string {
	switch {
	case !t.Reads:
		return []string{fmt.Sprintf(`{"type":"send","key":"%d","msg":%d}`, 1+t.below(t.Keys), t.Number)}
	case t.below(8) == 0:
		return []string{onKeys("list_committed_offsets", t.Keys)}
	}
	return []string{onKeys("poll", t.Keys), onKeys("commit_offsets", t.Keys)}
}

// finalKafka polls several times, since a poll may return only a few messages.
func finalKafka(keys int) []string {
	return append(slices.Repeat([]string{onKeys("poll", keys)}, 4), onKeys("list_committed_offsets", keys))
}

// entry is a message at an offset, with the first operation that showed it there.
type entry struct {
	offset  int64
	message string
	by      call
}

// partition is the log of one key, as far as clients saw it.
type partition struct {
	sent      map[string]bool // the messages of sends that did not fail
	byOffset  map[int64]entry
	byMessage map[string]entry
	offsets   []int64 // of byOffset, in order; filled in once all are known
}

// logs judges the workload kafka.
type logs struct {
	*judging
	keys map[string]*partition
}

func (l logs) of(key string) *partition {
	if l.keys[key] == nil {
		l.keys[key] = &partition{sent: map[string]bool{}, byOffset: map[int64]entry{}, byMessage: map[string]entry{}}
	}
	return l.keys[key]
}

// run is what one poll returned of one key.
type run struct {
	key     string
	from    int64
	entries []entry
}

// kafka judges append-only logs, by the anomalies of Jepsen's test of Kafka: an offset with two
// messages, a message with two offsets, one that nobody sent, offsets that do not grow, and polls
// that skip a message. A message may stay unobserved as long as no later one is polled, but if all
// do the verdict is unknown.
func kafka(j *judging) {
	l := logs{j, map[string]*partition{}}
	l.sends()
	runs := l.polls()
	for _, key := range slices.Sorted(maps.Keys(l.keys)) {
		l.keys[key].offsets = slices.Sorted(maps.Keys(l.keys[key].byOffset))
	}
	for _, r := range runs {
		next := r.from
		for _, e := range r.entries {
			if e.offset < next {
				j.violate(e.by, "returned offset %d of key %s where %d or more had to come", e.offset, r.key, next)
			} else if skipped, is := l.of(r.key).between(next, e.offset); is {
				j.violate(e.by, "returned offset %d of key %s but skipped offset %d, which %v showed", e.offset, r.key, skipped.offset, skipped.by)
			}
			next = e.offset + 1
		}
	}
	l.commits(runs)
	if j.offender == nil && len(j.answered("send")) > 0 && !slices.ContainsFunc(runs, func(r run) bool { return len(r.entries) > 0 }) {
		j.explanation = "no poll returned any of the messages that were sent"
	}
}

// between returns the first known entry from one offset up to, but not including, another.
func (p *partition) between(from, to int64) (entry, bool) {
	if at, _ := slices.BinarySearch(p.offsets, from); at < len(p.offsets) && p.offsets[at] < to {
		return p.byOffset[p.offsets[at]], true
	}
	return entry{}, false
}

// place records that a message was seen at an offset.
func (l logs) place(key string, e entry) {
	l.checked++
	p := l.of(key)
	there, taken := p.byOffset[e.offset]
	before, placed := p.byMessage[e.message]
	switch {
	case !p.sent[e.message]:
		l.violate(e.by, "returned the message %s of key %s, which no client had sent", short(e.message), key)
	case taken && there.message != e.message:
		l.violate(e.by, "has the message %s at offset %d of key %s, but %v has %s there", e.message, e.offset, key, there.by, there.message)
	case placed && before.offset != e.offset:
		l.violate(e.by, "has the message %s at offset %d of key %s, but %v has it at %d", e.message, e.offset, key, before.by, before.offset)
	case !taken:
		p.byOffset[e.offset], p.byMessage[e.message] = e, e
	}
}

func (l logs) sends() {
	type producer struct {
		session uint64
		key     string
	}
	last := map[producer]entry{}
	for _, c := range l.calls {
		if !c.is("send") || c.Outcome == history.Fail {
			continue
		}
		key, e := fromJSON(c.asked["key"]).Text, entry{message: external.Canonical(c.asked["msg"]), by: c}
		key = strings.Trim(key, `"`) // the key "1" is a string, as in the maps of a poll
		l.of(key).sent[e.message] = true
		if c.Outcome != history.OK || !l.reply(c, "offset", &e.offset, "a whole number") {
			continue
		}
		l.place(key, e)
		if before, sent := last[producer{c.Session, key}]; sent && before.offset > e.offset {
			l.violate(c, "got offset %d, although the earlier %v got %d", e.offset, before.by, before.offset)
		}
		last[producer{c.Session, key}] = e
	}
}

func (l logs) polls() (runs []run) {
	for _, c := range l.answered("poll") {
		var polled map[string][][2]json.RawMessage
		if !l.reply(c, "msgs", &polled, "a map from keys to lists of [offset, message]") {
			continue
		}
		for _, key := range slices.Sorted(maps.Keys(polled)) {
			r := run{key: key, from: offsetsOf(c)[key]}
			for _, pair := range polled[key] {
				e := entry{message: external.Canonical(pair[1]), by: c}
				if json.Unmarshal(pair[0], &e.offset) != nil {
					l.violate(c, "returned %s, in which an offset is not a whole number", c.Answer())
					break
				}
				l.place(key, e)
				r.entries = append(r.entries, e)
			}
			runs = append(runs, r)
		}
	}
	return runs
}

func offsetsOf(c call) (offsets map[string]int64) {
	_ = json.Unmarshal(c.asked["offsets"], &offsets) // it may have none
	return offsets
}

// commits checks that a consumer that starts at a listed offset would skip nothing that was
// not committed. Of a commit that got no answer the history lacks the offsets, so all that its
// client polled are possible.
func (l logs) commits(runs []run) {
	uncommitted := map[string]int64{} // the offset after the highest committed one
	for _, c := range l.calls {
		if !c.is("commit_offsets") || c.Outcome == history.Fail {
			continue
		}
		for i := 0; c.Outcome != history.OK && i < len(runs); i++ {
			for _, e := range runs[i].entries {
				if e.by.Session == c.Session {
					uncommitted[runs[i].key] = max(uncommitted[runs[i].key], e.offset+1)
				}
			}
		}
		offsets := offsetsOf(c)
		for _, key := range slices.Sorted(maps.Keys(offsets)) {
			uncommitted[key] = max(uncommitted[key], offsets[key]+1)
		}
	}
	for _, c := range l.answered("list_committed_offsets") {
		var listed map[string]int64
		if !l.reply(c, "offsets", &listed, "a map from keys to offsets") {
			continue
		}
		for _, key := range slices.Sorted(maps.Keys(listed)) {
			if skipped, is := l.of(key).between(uncommitted[key], listed[key]); is {
				l.violate(c, "returned %d for key %s, but no client committed offset %d", listed[key], key, skipped.offset)
			}
		}
	}
}
