package record

import (
	"cmp"
	"regexp"
	"slices"
	"time"

	"quorumlab/checker/history"
)

// ClientError describes the operations that have ended with one error.
type ClientError struct {
	// Text is the error of the first of them. The others may have other numbers in it.
	Text string
	// Count is their number.
	Count int
	// First is when the first of them has ended.
	First time.Duration
	// Last is when the last has.
	Last time.Duration
}

var digits = regexp.MustCompile(`\d+`)

// FrequentErrors returns up to limit errors that clients have seen, the most frequent first.
func (r *Recording) FrequentErrors(limit int) (all []ClientError) {
	indexes := map[string]int{}
	for i := range r.History {
		op := &r.History[i]
		if op.Outcome == history.OK || op.Return == history.Never {
			continue
		}
		at, pattern := time.Duration(op.Return), digits.ReplaceAllString(op.Error, "0")
		if _, isKnown := indexes[pattern]; !isKnown {
			indexes[pattern] = len(all)
			all = append(all, ClientError{Text: op.Error, First: at})
		}
		e := &all[indexes[pattern]]
		e.Count++
		e.First, e.Last = min(e.First, at), max(e.Last, at)
	}
	slices.SortStableFunc(all, func(a, b ClientError) int { return cmp.Compare(b.Count, a.Count) })
	return all[:min(limit, len(all))]
}
