package workloads

import (
	"encoding/json"
	"math/big"
	"time"

	"quorumlab/checker/history"
	"quorumlab/protocols/external/maelstrom"
	"quorumlab/protocols/i18n"
)

// Sets and counters are eventually consistent: a read may be stale, unless it is final.

// countIfFinal reports whether the given read began so long after the last fault that the nodes
// must have converged. If so, it also adds the read to the count of checks made, which shows that
// the test did not pass vacuously.
func (ch *checker) countIfFinal(read call) bool {
	is := time.Duration(read.Invoke) >= ch.FaultsEnd+ch.SettleTime
	if is {
		ch.exercised++
	}
	return is
}

// mustReflect reports whether the given read must include an update that was known to have taken
// effect at the time knownAt. That is so if the read began at least ch.SettleTime later, which is
// the time that nodes are allowed for converging.
func (ch *checker) mustReflect(knownAt int64, read call) bool {
	return knownAt <= read.Invoke-int64(ch.SettleTime)
}

// requireFinalRead marks the check of an eventually consistent workload as inconclusive if there
// was no read to show that the nodes converged. Such a read must begin long enough after the last
// fault. A violation that was already found stands.
func (ch *checker) requireFinalRead() {
	if ch.exercised == 0 && ch.offender == nil {
		ch.explanation = i18n.New("maelstrom.no-final-read", "Time", ch.FaultsEnd+ch.SettleTime, "Settle", ch.SettleTime)
	}
}

// element is a value that a client tried to add to a set.
type element struct {
	value string
	// add is the first client request that tried to add the value to the set.
	add call
	// evidence is the earliest client operation that showed the value to be in the set: a
	// successful add or a read.
	evidence *call
	// lastReadID is the operation ID of the latest read that returned the value.
	lastReadID int
}

// recordEvidence records op as the earliest proof that this element is in the set. It does nothing
// if an operation that returned before op has already proved that.
func (e *element) recordEvidence(op *call) {
	if e.evidence == nil || op.Return < e.evidence.Return {
		e.evidence = op
	}
}

// setChecker returns the checker for a Maelstrom workload with a grow-only set (Jepsen's set-full).
// No read may return an element that was not added. After the last fault and a grace period, a read
// must return every element whose addition was acknowledged, or that was seen, at least that period
// earlier.
//
// The arguments give the workload's JSON names. addType is the type of the request that adds an
// element, and elementField is that request's field with the element. setField is the field of a
// read's reply that holds the set.
func setChecker(addType, elementField, setField string) func(*checker) {
	return func(ch *checker) {
		var all []*element
		byValue := map[string]*element{}
		for _, c := range ch.calls {
			if !c.hasType(addType) || c.Outcome == history.Fail {
				continue
			}
			value := maelstrom.CanonicalJSON(c.request[elementField])
			if byValue[value] == nil {
				byValue[value] = &element{value: value, add: c}
				all = append(all, byValue[value])
			}
			if c.Outcome == history.OK {
				byValue[value].recordEvidence(&c)
			}
		}
		for _, read := range ch.successfulCalls("read") {
			var values []json.RawMessage
			if !ch.decodeReply(read, setField, &values, "maelstrom.type.list") {
				continue
			}
			for _, raw := range values {
				e := byValue[maelstrom.CanonicalJSON(raw)]
				if e == nil || e.add.Invoke > read.Return {
					ch.reportViolation(read, "maelstrom.unexpected-element", "Value", abbreviate(string(raw)))
					break
				}
				e.lastReadID = read.ID
				e.recordEvidence(&read)
			}
			if ch.countIfFinal(read) {
				ch.checkNoElementLost(read, all)
			}
		}
		ch.requireFinalRead()
	}
}

// checkNoElementLost checks one read in a workload whose clients add elements to a replicated set.
// The read must have begun after the nodes had time to converge. It violates the workload's rules
// if it lacks an element that was acknowledged, or seen by another read, long enough before. The
// argument `all` lists the elements to look for.
func (ch *checker) checkNoElementLost(read call, all []*element) {
	var lacks []*element
	for _, e := range all {
		if e.lastReadID != read.ID && e.evidence != nil && ch.mustReflect(e.evidence.Return, read) {
			lacks = append(lacks, e)
		}
	}
	if len(lacks) == 0 {
		return
	}
	first, id := lacks[0], "maelstrom.lost-acknowledged-element"
	if first.evidence.hasType("read") {
		id = "maelstrom.lost-read-element"
	}
	ch.reportViolation(read, id, "Value", abbreviate(first.value), "More", len(lacks)-1,
		"Earlier", first.evidence.describe(), "Settle", ch.SettleTime)
}

// checkCounter checks the reads of a counter that began after the nodes should have converged. Each
// must equal the sum of the adds acknowledged long enough before, plus any subset of the adds that
// are recent or have an unknown outcome.
func checkCounter(ch *checker) {
	var adds []call
	var deltas []int64
	for _, c := range ch.calls {
		var delta int64
		if c.hasType("add") && c.Outcome != history.Fail && json.Unmarshal(c.request["delta"], &delta) == nil {
			adds, deltas = append(adds, c), append(deltas, delta)
		}
	}
	for _, read := range ch.successfulCalls("read") {
		var value int64
		if !ch.decodeReply(read, "value", &value, "maelstrom.type.integer") || !ch.countIfFinal(read) {
			continue
		}
		sum, open := int64(0), []int64{}
		for i, add := range adds {
			if add.Outcome == history.OK && ch.mustReflect(add.Return, read) {
				sum += deltas[i]
			} else if add.Invoke <= read.Return {
				open = append(open, deltas[i])
			}
		}
		if hasSubsetSum(open, value-sum) {
			continue
		}
		ch.reportViolation(read, "maelstrom.wrong-count", "Value", value, "Settle", ch.SettleTime, "Sum", sum, "Open", len(open))
	}
	ch.requireFinalRead()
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
