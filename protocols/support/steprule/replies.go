package steprule

// Replies holds an Observer's own record of what each peer has replied in one term or ballot. P
// identifies a peer, and R is the record. A cluster is small, so a search is faster than a map. The
// zero value is ready for use.
type Replies[P comparable, R any] struct {
	// Peers lists the peers that have a record.
	Peers []P
	// Records[i] is the record of Peers[i].
	Records []R
}

// Of returns the record of a peer, and adds a zero one if the peer has none. The pointer is valid
// until the next call.
func (r *Replies[P, R]) Of(peer P) *R {
	for i := range r.Peers {
		if r.Peers[i] == peer {
			return &r.Records[i]
		}
	}
	var zero R
	r.Peers, r.Records = append(r.Peers, peer), append(r.Records, zero)
	return &r.Records[len(r.Records)-1]
}

// Reset removes all records, and keeps their memory for the next term or ballot.
func (r *Replies[P, R]) Reset() { r.Peers, r.Records = r.Peers[:0], r.Records[:0] }
