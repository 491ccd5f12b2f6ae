package elements

import (
	"cmp"
	"slices"
)

// Read is a successful read of a whole set.
type Read struct {
	Op
	// Elements holds what the read returned, in any order.
	Elements []string
	// Final is true if an element that this read lacks is lost, and not only stale.
	Final bool
}

// Set is the history of one grow-only set.
type Set struct {
	// Key names the set in examples.
	Key string
	// Adds holds the attempts to add an element. An element may be added several times.
	Adds []Add
	// Reads holds the successful reads, in any order.
	Reads []Read
	// SettleTime is how long before a final read an element must have been acknowledged or read, so
	// that the final read has to return it.
	SettleTime int64
}

// setElement is what the operations have shown about one element of a set.
type setElement struct {
	text string
	// firstAdd is the attempt to add the element that was invoked first, or nil if there is none.
	firstAdd *Add
	// evidence is the first operation to return that acknowledged or read the element, or nil.
	evidence *Op
	// lastPresent is the index of the latest read that returned the element, or -1.
	lastPresent int
	// lastAbsent is the index of the latest read that lacked the element, or -1.
	lastAbsent int
	// lastFinalAbsent is the index of the latest final read that lacked the element, or -1.
	lastFinalAbsent int

	isAcknowledged, isDuplicated, isUnexpected bool
}

func (e *setElement) recordEvidence(op *Op) {
	if e.evidence == nil || op.Return < e.evidence.Return {
		e.evidence = op
	}
}

// CountSet adds the elements of a set to the report. It sorts set.Reads.
func (r *Report) CountSet(set Set) {
	slices.SortStableFunc(set.Reads, func(a, b Read) int { return cmp.Compare(a.Invoke, b.Invoke) })
	byText := make(map[string]*setElement, len(set.Adds))
	var added []*setElement
	for i := range set.Adds {
		add := &set.Adds[i]
		e := byText[add.Element]
		if e == nil {
			e = &setElement{text: add.Element, firstAdd: add, lastPresent: -1, lastAbsent: -1, lastFinalAbsent: -1}
			byText[add.Element], added = e, append(added, e)
		} else if add.Invoke < e.firstAdd.Invoke {
			e.firstAdd = add
		}
		if add.Acknowledged {
			e.isAcknowledged = true
			e.recordEvidence(&add.Op)
		}
	}
	// finalBefore[i] is the index of the last final read before read i, or -1.
	finalBefore := append(make([]int, 0, len(set.Reads)+1), -1)
	for i := range set.Reads {
		r.recordRead(&set, i, finalBefore[i], byText)
		if finalBefore = append(finalBefore, finalBefore[i]); set.Reads[i].Final {
			finalBefore[i+1] = i
		}
	}
	for _, e := range added {
		e.skipTo(len(set.Reads), finalBefore[len(set.Reads)])
		r.classify(&set, e)
	}
}

// skipTo records that the reads after e.lastPresent and before the given index lack the element.
// finalBefore is the index of the last final read before that index. Absences are recorded in this
// way, by the next read that has the element, so that a read costs only as much as it returned.
func (e *setElement) skipTo(index, finalBefore int) {
	if index-1 > e.lastPresent {
		e.lastAbsent = index - 1
	}
	if finalBefore > e.lastPresent {
		e.lastFinalAbsent = finalBefore
	}
}

// recordRead records the elements of the read with the given index, and counts those that are
// duplicated or unexpected.
func (r *Report) recordRead(set *Set, index, finalBefore int, byText map[string]*setElement) {
	read := &set.Reads[index]
	for _, text := range read.Elements {
		e := byText[text]
		if e == nil {
			e = &setElement{text: text, lastPresent: -1}
			byText[text] = e
		}
		switch {
		case e.firstAdd == nil || e.firstAdd.Invoke > read.Return:
			if !e.isUnexpected {
				r.Unexpected.Add(set.Key, text, read.ID)
			}
			e.isUnexpected = true
			continue
		case e.lastPresent == index && !e.isDuplicated:
			e.isDuplicated = true
			r.Duplicated.Add(set.Key, text, e.firstAdd.ID, read.ID)
		}
		e.skipTo(index, finalBefore)
		e.lastPresent = index
		e.recordEvidence(&read.Op)
	}
}

// classify counts an element that a client tried to add, once all reads have been recorded.
func (r *Report) classify(set *Set, e *setElement) {
	switch {
	case e.isAcknowledged:
		r.Acknowledged++
	case e.evidence != nil:
		r.Recovered++
	default:
		return
	}
	switch {
	case e.lastFinalAbsent >= 0 && set.Reads[e.lastFinalAbsent].Invoke-set.SettleTime > e.evidence.Return:
		r.Lost.Add(set.Key, e.text, e.evidence.ID, set.Reads[e.lastFinalAbsent].ID)
		if !e.isAcknowledged {
			r.RecoveredLost++
		}
	case e.lastPresent < 0:
		r.Unread.Add(set.Key, e.text, e.evidence.ID)
	case e.lastAbsent >= 0 && set.Reads[e.lastAbsent].Invoke > e.evidence.Return:
		r.Stale.Add(set.Key, e.text, e.evidence.ID, set.Reads[e.lastAbsent].ID)
	}
}
