package reference

import "slices"

// networkKind says how the network treats messages in flight.
type networkKind uint8

const (
	// nondup: messages in flight form a multiset; a delivery removes one.
	nondup networkKind = iota
	// dup: it is a set that never shrinks, and the state has the envelope
	// that was delivered last.
	dup
	// ordered: a queue for each sender.
	ordered
)

var networkNames = []string{nondup: "nondup", dup: "dup", ordered: "ordered"}

// inbox holds the messages in flight to one actor. Envelopes are sorted; on an ordered
// network, each sender's are in sending order.
type inbox []envelope

// add returns the inbox with one more envelope.
func (k networkKind) add(box inbox, e envelope) inbox {
	at, found := slices.BinarySearch(box, e)
	switch {
	case k == dup && found:
		return box
	case k == ordered:
		for at = 0; at < len(box) && box[at].from() <= e.from(); at++ {
		}
	}
	return slices.Insert(slices.Clone(box), at, e)
}

// delivered returns the inbox after its i'th envelope has been delivered.
func (k networkKind) delivered(box inbox, i int) inbox {
	if k == dup {
		return box
	}
	return slices.Delete(slices.Clone(box), i, i+1)
}

// deliverable reports whether the i'th envelope can be delivered: not if an equal one goes
// first, or if one from the same sender precedes it.
func (k networkKind) deliverable(box inbox, i int) bool {
	switch {
	case i == 0:
		return true
	case k == ordered:
		return box[i-1].from() != box[i].from()
	}
	return box[i-1] != box[i]
}
