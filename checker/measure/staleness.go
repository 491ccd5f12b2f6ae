package measure

import (
	"cmp"
	"math"
	"slices"

	"quorumlab/checker/history"
)

// ReadStaleness describes how stale the result of a read was.
type ReadStaleness struct {
	ID int
	// K counts the writes that were acknowledged before the read began and are
	// newer than what it returned (k-staleness); 0: it was not stale.
	K int
	// Age is how long before the read the first of them was acknowledged
	// (t-staleness).
	Age int64
	// SinceLatest is how long before the read the latest write was acknowledged, and
	// Seen whether the read returned it or something that is not older
	// (t-visibility: Bailis et al., "Probabilistically Bounded Staleness", VLDB
	// 2012). SinceLatest is negative if there was none.
	SinceLatest int64
	SawLatest   bool
}

// Staleness reports how old the answer to each answered read was. One value is newer than
// another if its write was invoked after the other's had definitely taken effect: had
// returned, or had been read. So it errs in the store's favor: of two concurrent writes
// neither counts as newer. Reads whose value has an ambiguous origin (two writes wrote it)
// are left out, and so are keys that transfers or appends change.
func Staleness(ops history.History) []ReadStaleness {
	keys := map[string]*keyHistory{}
	for i := range ops {
		op := &ops[i]
		at(keys, op.Key).take(op)
		if op.Kind == history.Transfer {
			at(keys, op.To).murky = true
		}
	}
	var reads []ReadStaleness
	for i := range ops {
		op := &ops[i]
		k := keys[op.Key]
		if op.Kind != history.Read || op.Outcome != history.OK || k.murky {
			continue
		}
		settled, known := k.settledOf(op.Out)
		if !known {
			continue
		}
		reads = append(reads, k.judge(op, settled))
	}
	slices.SortFunc(reads, func(a, b ReadStaleness) int { return cmp.Compare(a.ID, b.ID) })
	return reads
}

// keyHistory is what staleness needs to know of one key.
type keyHistory struct {
	murky  bool // values come from elsewhere than writes
	acked  []*history.Operation
	writes map[history.Value]int   // how many wrote it, initial values apart
	effect map[history.Value]int64 // when it had surely taken effect
}

func at(keys map[string]*keyHistory, key string) *keyHistory {
	if keys[key] == nil {
		keys[key] = &keyHistory{writes: map[history.Value]int{}, effect: map[history.Value]int64{}}
	}
	return keys[key]
}

func (k *keyHistory) take(op *history.Operation) {
	switch {
	case op.Kind == history.Transfer || op.Kind == history.Append:
		k.murky = true
	case op.MayWrite():
		k.writes[op.In]++
		if op.Outcome == history.OK {
			k.acked = append(k.acked, op)
			k.tookEffect(op.In, op.Return)
		}
	case op.Kind == history.Read && op.Outcome == history.OK:
		for _, v := range op.Out.Siblings() {
			k.tookEffect(v, op.Return)
		}
	}
}

func (k *keyHistory) tookEffect(v history.Value, by int64) {
	if before, known := k.effect[v]; !known || by < before {
		k.effect[v] = by
	}
}

// settledOf returns the time by which the value read had definitely taken effect; for
// siblings, the latest. An unwritten value always had.
func (k *keyHistory) settledOf(v history.Value) (int64, bool) {
	latest := int64(math.MinInt64)
	for _, v := range v.Siblings() {
		switch k.writes[v] {
		case 0:
		case 1:
			latest = max(latest, k.effect[v])
		default:
			return 0, false
		}
	}
	return latest, true
}

func (k *keyHistory) judge(read *history.Operation, settled int64) ReadStaleness {
	r := ReadStaleness{ID: read.ID, SinceLatest: -1, SawLatest: true}
	for _, w := range k.acked {
		if w.Return >= read.Invoke {
			continue
		}
		missed := w.Invoke > settled
		if missed {
			r.K++
			r.Age = max(r.Age, read.Invoke-w.Return)
		}
		if since := read.Invoke - w.Return; r.SinceLatest < 0 || since < r.SinceLatest {
			r.SinceLatest, r.SawLatest = since, !missed
		}
	}
	return r
}

// StaleByVersion counts the reads that returned a value older than that of a write
// acknowledged before the read began, in the version order an onlooker sees: the order in
// which each value of a key was first held by some node. of is the number of reads whose
// value is a version. It is the onlooker's k-staleness.
func StaleByVersion(ops history.History, holdings []ReplicaValue) (stale, of int) {
	versions := map[string][]history.Value{}
	for _, h := range holdings {
		if !h.Down && !slices.Contains(versions[h.Key], h.Value) {
			versions[h.Key] = append(versions[h.Key], h.Value)
		}
	}
	type acked struct {
		at    int64
		place int
	}
	acks := map[string][]acked{}
	for i := range ops {
		op := &ops[i]
		if op.Kind == history.Write && op.Outcome == history.OK {
			if place := slices.Index(versions[op.Key], op.In); place >= 0 {
				acks[op.Key] = append(acks[op.Key], acked{op.Return, place})
			}
		}
	}
	for i := range ops {
		op := &ops[i]
		place := slices.Index(versions[op.Key], op.Out)
		if op.Kind != history.Read || op.Outcome != history.OK || place < 0 {
			continue
		}
		of++
		if slices.ContainsFunc(acks[op.Key], func(a acked) bool { return a.at < op.Invoke && a.place > place }) {
			stale++
		}
	}
	return stale, of
}
