package resource

import (
	"cmp"
	"slices"
)

// Watermark says which of one coordinator's transactions have finished, so that other nodes may forget them.
// A single number would stand still for as long as one transaction waits for an absent participant, and the
// others would have to remember all later ones. Like a selective acknowledgement in TCP (RFC 2018), it therefore
// also lists ranges. Messages and snapshots hold the two fields separately, because older ones lack the second.
type Watermark struct {
	// Below is the sequence number below which all transactions have finished.
	Below uint64
	// Above holds the later ones that have, in increasing order. It is never modified.
	Above []Range
}

// Range holds the sequence numbers with From <= seq < To.
type Range struct {
	// From is the first number.
	From uint64
	// To is one more than the last.
	To uint64
}

// NewWatermark returns the watermark of a coordinator whose next sequence number is next, and whose unfinished
// transactions have the numbers in open, in increasing order.
func NewWatermark(next uint64, open []uint64) Watermark {
	w := Watermark{Below: next}
	for _, seq := range slices.Backward(open) {
		if seq+1 < w.Below {
			w.Above = append(w.Above, Range{seq + 1, w.Below})
		}
		w.Below = seq
	}
	slices.Reverse(w.Above)
	return w
}

// Covers reports whether the transaction with the given sequence number has finished.
func (w Watermark) Covers(seq uint64) bool {
	return seq < w.Below || slices.ContainsFunc(w.Above, func(r Range) bool { return r.From <= seq && seq < r.To })
}

// Union returns the watermark that covers what either covers. Messages may be reordered, so either may be the newer.
func (w Watermark) Union(other Watermark) Watermark {
	union := Watermark{Below: max(w.Below, other.Below)}
	ranges := slices.Concat(w.Above, other.Above)
	slices.SortFunc(ranges, func(a, b Range) int { return cmp.Compare(a.From, b.From) })
	for _, r := range ranges {
		last := len(union.Above) - 1
		switch {
		case r.From <= union.Below:
			union.Below = max(union.Below, r.To)
		case last >= 0 && r.From <= union.Above[last].To:
			union.Above[last].To = max(union.Above[last].To, r.To)
		default:
			union.Above = append(union.Above, r)
		}
	}
	return union
}
