package workloads

import (
	"cmp"
	"encoding/json"
	"math/big"
	"slices"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/history/elements"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/maelstrom"
)

// Sets and counters are eventually consistent: a read may be stale, unless it is final.

// isSettled reports whether a request began so long after the last fault that the nodes must have
// converged.
func (ch *checker) isSettled(c call) bool {
	return time.Duration(c.Invoke) >= ch.FaultsEnd+ch.SettleTime
}

// mustReflect reports whether the given read must include an update that was known to have taken
// effect at the time knownAt. That is so if the read began at least ch.SettleTime later, which is
// the time that nodes are allowed for converging.
func (ch *checker) mustReflect(knownAt int64, read call) bool {
	return knownAt <= read.Invoke-int64(ch.SettleTime)
}

// finalReads returns the IDs of the final reads: the last successful read at each node, if it began
// when the nodes must have converged. The check is inconclusive if there is none, or if a node was
// asked for one and did not answer.
func (ch *checker) finalReads() map[int]bool {
	last, isFinal := map[string]int{}, map[int]bool{}
	for _, read := range ch.successfulCalls("read") {
		if ch.isSettled(read) {
			delete(isFinal, last[read.Node])
			last[read.Node], isFinal[read.ID] = read.ID, true
		}
	}
	ch.exercised += len(isFinal)
	if len(isFinal) == 0 {
		ch.whyUnknown = i18n.New("maelstrom.no-final-read", "Time", ch.FaultsEnd+ch.SettleTime, "Settle", ch.SettleTime)
		return nil
	}
	ch.requireFinalReplies("read")
	return isFinal
}

// requireFinalReplies makes the check inconclusive if a node got requests of the given type when the
// nodes must have converged, and none of them succeeded. That node's state is then unknown.
func (ch *checker) requireFinalReplies(kind string) {
	hasReplied := map[string]bool{}
	for _, c := range ch.successfulCalls(kind) {
		hasReplied[c.Node] = hasReplied[c.Node] || ch.isSettled(c)
	}
	for _, c := range ch.calls {
		if !hasReplied[c.Node] && c.hasType(kind) && ch.isSettled(c) {
			ch.whyUnknown = i18n.New("maelstrom.failed-final-read", "Call", c.describe(), "Response", c.DescribeResponse())
		}
	}
}

// setChecker returns the checker for a Maelstrom workload with a grow-only set (Jepsen's set-full).
// No read may return an element that was not added. Each node's final read must return every
// element that was acknowledged or read at least the settle time earlier. Stale and duplicated
// elements are only counted, because Maelstrom accepts them.
//
// The arguments give the workload's JSON names. addType is the type of the request that adds an
// element, and elementField is that request's field with the element. setField is the field of a
// read's reply that holds the set.
func setChecker(addType, elementField, setField string) func(*checker) {
	return func(ch *checker) {
		set, isFinal := elements.Set{SettleTime: int64(ch.SettleTime)}, ch.finalReads()
		byID := map[int]call{}
		for _, c := range ch.calls {
			byID[c.ID] = c
			op := elements.Op{ID: c.ID, Invoke: c.Invoke, Return: c.Return}
			var values []element
			switch {
			case c.hasType(addType) && c.Outcome != history.Fail:
				text := maelstrom.CanonicalJSON(c.request[elementField])
				set.Adds = append(set.Adds, elements.Add{Op: op, Element: text, Acknowledged: c.Outcome == history.OK})
			case c.hasType("read") && c.Outcome == history.OK && ch.decodeReply(c, setField, &values, "maelstrom.type.list"):
				read := elements.Read{Op: op, Elements: make([]string, len(values)), Final: isFinal[c.ID]}
				for i, value := range values {
					read.Elements[i] = string(value)
				}
				set.Reads = append(set.Reads, read)
			}
		}
		ch.elements = &elements.Report{}
		ch.elements.CountSet(set)
		if ch.elements.Lost.Count > 0 {
			ch.remark = i18n.New("maelstrom.meaning-of-lost")
		}
		for _, e := range ch.elements.Unexpected.Examples {
			ch.reportViolation(byID[e.Operations[0]], "maelstrom.unexpected-element", "Value", abbreviate(e.Element))
		}
		for _, e := range ch.elements.Lost.Examples {
			evidence, id := byID[e.Operations[0]], "maelstrom.lost-acknowledged-element"
			if evidence.hasType("read") {
				id = "maelstrom.lost-read-element"
			}
			ch.reportViolation(byID[e.Operations[1]], id, "Value", abbreviate(e.Element), "Earlier", evidence.describe(), "Settle", ch.SettleTime)
		}
	}
}

// element is the canonical JSON of an element of a set.
type element string

// UnmarshalJSON implements json.Unmarshaler.
func (e *element) UnmarshalJSON(text []byte) error {
	*e = element(maelstrom.CanonicalJSON(text))
	return nil
}

// counterAdd is an add to a counter that did not certainly fail.
type counterAdd struct {
	call
	delta int64
	// least and most are the sums of the negative and of the positive deltas of the adds up to this
	// one, in the order of their invocations.
	least, most int64
}

// counterAdds returns the adds to a counter, after an entry for its initial value, 0.
func (ch *checker) counterAdds() []counterAdd {
	adds := []counterAdd{{Operation: &history.Operation{}}}
	for _, c := range ch.possibleCalls("add") {
		var delta int64
		if json.Unmarshal(c.request["delta"], &delta) == nil {
			before := adds[len(adds)-1]
			adds = append(adds, counterAdd{c, delta, before.least + min(delta, 0), before.most + max(delta, 0)})
		}
	}
	return adds
}

// checkCounter checks each node's final read of a counter. It must equal the sum of the adds
// acknowledged long enough before, plus any subset of the adds that are recent or have an unknown
// outcome. Maelstrom ignores the earlier reads, so impossible values among them are only counted.
func checkCounter(ch *checker) {
	adds := ch.counterAdds()
	isFinal, impossible := ch.finalReads(), 0
	for _, read := range ch.successfulCalls("read") {
		var value int64
		if !ch.decodeReply(read, "value", (*integer)(&value), "maelstrom.type.integer") {
			continue
		}
		invoked, _ := slices.BinarySearchFunc(adds, read.Return+1, func(a counterAdd, t int64) int { return cmp.Compare(a.Invoke, t) })
		if bounds := adds[invoked-1]; isFinal[read.ID] {
			ch.checkFinalCount(read, value, adds[1:invoked])
		} else if value < bounds.least || value > bounds.most {
			impossible++
			ch.remark = i18n.New("maelstrom.impossible-counts", "Number", impossible, "Call", read.describe(), "Value", value)
		}
	}
}

// checkFinalCount checks the value of a final read against the adds that began before it returned.
func (ch *checker) checkFinalCount(read call, value int64, adds []counterAdd) {
	var sum, beforeCrash int64
	var open []int64
	for _, add := range adds {
		if add.Outcome == history.OK && ch.mustReflect(add.Return, read) {
			sum += add.delta
			if time.Duration(add.Return) < ch.LastCrash {
				beforeCrash += add.delta
			}
		} else {
			open = append(open, add.delta)
		}
	}
	if !hasSubsetSum(open, value-sum) {
		ch.reportViolation(read, "maelstrom.wrong-count", "Value", value, "Settle", ch.SettleTime, "Sum", sum, "Open", len(open))
	} else if beforeCrash != 0 && hasSubsetSum(open, value-sum+beforeCrash) {
		ch.whyUnknown = i18n.New("maelstrom.count-hides-loss", "Call", read.describe(), "Open", len(open), "Time", ch.LastCrash.Round(time.Millisecond))
	}
}

// hasSubsetSum reports whether some subset of the numbers adds up to sum. If the numbers are very
// large, it only checks that sum lies between the smallest and the largest possible sum.
func hasSubsetSum(numbers []int64, sum int64) bool {
	var least, most int64
	for _, n := range numbers {
		least, most = least+min(n, 0), most+max(n, 0)
	}
	if sum < least || sum > most || most-least > 1<<22 {
		return sum >= least && sum <= most
	}
	sums := big.NewInt(1) // Bit i is set if some subset adds up to least+i.
	for _, n := range numbers {
		sums.Or(sums, new(big.Int).Lsh(sums, uint(max(n, -n))))
	}
	return sums.Bit(int(sum-least)) == 1
}

// CountsAcrossPartition reports whether the reads of a counter show that both sides of a partition know each other's adds. sides
// maps the ID of each operation that was served within the partition to its side. A sum may be right by chance, so all reads
// must be up to date, and on each side several must be wrong without the other side's adds.
func CountsAcrossPartition(h history.History, sides map[int]bool) bool {
	const witnessesMin = 3
	ch, witnesses := newChecker(Recording{History: h}), map[bool]int{}
	adds := ch.counterAdds()[1:]
	for _, read := range ch.successfulCalls("read") {
		var value int64
		side, isWithin := sides[read.ID]
		if !isWithin || json.Unmarshal(parseObject(read.Out.Text)["value"], &value) != nil {
			continue
		}
		var sum, fromOtherSide int64
		var open []int64
		for _, add := range adds {
			addSide, isServedWithin := sides[add.ID]
			switch {
			case add.Invoke > read.Return:
			case add.Outcome != history.OK || add.Return >= read.Invoke:
				open = append(open, add.delta)
			case isServedWithin && addSide != side:
				fromOtherSide += add.delta
			default:
				sum += add.delta
			}
		}
		if !hasSubsetSum(open, value-sum-fromOtherSide) {
			return false
		}
		if !hasSubsetSum(open, value-sum) {
			witnesses[side]++
		}
	}
	return min(witnesses[true], witnesses[false]) >= witnessesMin
}
