package workloads

import (
	"encoding/json"
	"fmt"
	"math/big"
	"time"

	"quorumlab/checker/history"
	"quorumlab/protocols/external"
)

// Sets and counters are eventually consistent: a read may be stale, unless it is final.

// countIfFinal reports whether a read is final, and counts it.
func (j *checker) countIfFinal(read call) bool {
	is := time.Duration(read.Invoke) >= j.FaultsEnd+j.SettleTime
	if is {
		j.exercised++
	}
	return is
}

// mustReflect reports whether a final read must reflect what was known at an instant.
func (j *checker) mustReflect(known int64, read call) bool {
	return known <= read.Invoke-int64(j.SettleTime)
}

// requireFinalRead makes the verdict unknown if no read was final.
func (j *checker) requireFinalRead() {
	if j.exercised == 0 && j.offender == nil {
		j.explanation = fmt.Sprintf("no read was answered that began at %v or later, when nodes have had %v without faults to agree",
			j.FaultsEnd+j.SettleTime, j.SettleTime)
	}
}

// element is a value that a client tried to add to a set.
type element struct {
	value string
	add   call
	// evidence is the first operation to show that it is in the set: the add, or a read.
	evidence *call
	// lastReadID is the ID of the last read that returned it.
	lastReadID int
}

func (e *element) recordEvidence(by *call) {
	if e.evidence == nil || by.Return < e.evidence.Return {
		e.evidence = by
	}
}

// setChecker returns the judge of a grow-only set (Jepsen's set-full), given the type and the field of
// the request that adds, and the field of the reply to a read. No read returns what was not
// added, and a final read returns all that was acknowledged or read before.
func setChecker(add, field, contents string) func(*checker) {
	return func(j *checker) {
		var all []*element
		byValue := map[string]*element{}
		for _, c := range j.calls {
			if !c.hasType(add) || c.Outcome == history.Fail {
				continue
			}
			value := external.Canonical(c.request[field])
			if byValue[value] == nil {
				byValue[value] = &element{value: value, add: c}
				all = append(all, byValue[value])
			}
			if c.Outcome == history.OK {
				byValue[value].recordEvidence(&c)
			}
		}
		for _, read := range j.successfulCalls("read") {
			var values []json.RawMessage
			if !j.decodeReply(read, contents, &values, "a list") {
				continue
			}
			for _, raw := range values {
				e := byValue[external.Canonical(raw)]
				if e == nil || e.add.Invoke > read.Return {
					j.reportViolation(read, "returned %s, which no client had added", abbreviate(string(raw)))
					break
				}
				e.lastReadID = read.ID
				e.recordEvidence(&read)
			}
			if j.countIfFinal(read) {
				j.checkNoElementLost(read, all)
			}
		}
		j.requireFinalRead()
	}
}

// checkNoElementLost checks that a final read lacks nothing.
func (j *checker) checkNoElementLost(read call, all []*element) {
	var lacks []*element
	for _, e := range all {
		if e.lastReadID != read.ID && e.evidence != nil && j.mustReflect(e.evidence.Return, read) {
			lacks = append(lacks, e)
		}
	}
	if len(lacks) == 0 {
		return
	}
	first, more, how := lacks[0], "", "was acknowledged"
	if len(lacks) > 1 {
		more = fmt.Sprintf(" and %d more", len(lacks)-1)
	}
	if first.evidence.hasType("read") {
		how = "had returned it"
	}
	j.reportViolation(read, "lacks %s%s, although %v %s and nodes have had %v to agree", abbreviate(first.value), more, *first.evidence, how, j.SettleTime)
}

// checkCounter judges a counter: a final read is the sum of all adds that are due, and of any of
// those that are recent or whose outcome is unknown.
func checkCounter(j *checker) {
	var adds []call
	var deltas []int64
	for _, c := range j.calls {
		var delta int64
		if c.hasType("add") && c.Outcome != history.Fail && json.Unmarshal(c.request["delta"], &delta) == nil {
			adds, deltas = append(adds, c), append(deltas, delta)
		}
	}
	for _, read := range j.successfulCalls("read") {
		var value int64
		if !j.decodeReply(read, "value", &value, "a whole number") || !j.countIfFinal(read) {
			continue
		}
		sum, open := int64(0), []int64{}
		for i, add := range adds {
			if add.Outcome == history.OK && j.mustReflect(add.Return, read) {
				sum += deltas[i]
			} else if add.Invoke <= read.Return {
				open = append(open, deltas[i])
			}
		}
		if hasSubsetSum(open, value-sum) {
			continue
		}
		others := ""
		if len(open) > 0 {
			others = fmt.Sprintf("; no choice of the %d recent or unacknowledged ones makes up the difference", len(open))
		}
		j.reportViolation(read, "returned %d, but the adds that were acknowledged %v before or earlier sum to %d%s", value, j.SettleTime, sum, others)
	}
	j.requireFinalRead()
}

// hasSubsetSum reports whether some of the numbers have a sum. If they are very large it checks
// only that the sum is within their bounds.
func hasSubsetSum(numbers []int64, sum int64) bool {
	var least, most int64
	for _, n := range numbers {
		least, most = least+min(n, 0), most+max(n, 0)
	}
	if sum < least || sum > most || most-least > 1<<22 {
		return sum >= least && sum <= most
	}
	sums := big.NewInt(1) // bit i: least+i is a sum
	for _, n := range numbers {
		sums.Or(sums, new(big.Int).Lsh(sums, uint(max(n, -n))))
	}
	return sums.Bit(int(sum-least)) == 1
}
