package reference

import (
	"fmt"
	"strings"

	"quorumlab/checker/explore"
	"quorumlab/protocols/i18n"
)

// CapStrategies is a model that checks the proof of the CAP theorem (Gilbert and Lynch, 2002, as
// illustrated by Browne, 2009) by enumerating every way in which its two nodes could behave. Node
// N1 receives a write of the value V1, and node N2 receives a read. The message M tells N2 about
// the write, and N2 acknowledges M.
//
// A strategy says, for each situation in which a node has an open request, whether the node waits
// or answers, and with which value. Each strategy is an initial state, and there are no
// transitions. A strategy is linearizable if all its runs are, whichever messages arrive in
// whichever order. It is available if both requests are answered when the link is cut before or
// after M.
type CapStrategies struct{ packedModel }

// In the model of the CAP theorem's proof, node N1 overwrites the value V0 with V1, and node N2
// reads the value. These are the decisions that a node can make about its unanswered request:
// return V0, return V1, or wait.
const (
	answerOld = iota
	answerNew // For N1, this acknowledges the write.
	wait
)

// capSituation describes a situation in which a node in the CAP proof must answer or wait, and
// lists its possible decisions. A node cannot return the newly written value before it knows that
// value.
type capSituation struct {
	description string
	answers     []int
}

// These are the situations in which a node in the CAP proof must answer or wait. N1 gets the write,
// N2 gets the read, and the message M tells N2 about the write. A strategy is a vector with one
// decision per situation, indexed by these constants.
const (
	capWrite       = iota // N1 receives the write.
	capAcked              // N1 receives the acknowledgement of M.
	capRead               // N2 receives the read before M.
	capReadAfterM         // N2 receives the read after M.
	capMDuringRead        // N2 receives M while the read waits.
	capSituations
)

// capTable gives the description and the possible decisions for each situation in which a node in
// the CAP proof must answer or wait.
var capTable = [capSituations]capSituation{
	capWrite:       {"N1 is asked to write", []int{answerNew, wait}},
	capAcked:       {"N1 learns that N2 has V1", []int{answerNew, wait}},
	capRead:        {"N2 is asked to read, without M", []int{answerOld, wait}},
	capReadAfterM:  {"N2 is asked to read, after M", []int{answerOld, answerNew, wait}},
	capMDuringRead: {"N2 gets M while a read waits", []int{answerOld, answerNew, wait}},
}

// newCapStrategies returns the model that enumerates all strategies of the two nodes in the CAP
// proof. It has no parameters.
func newCapStrategies(explore.Values) (explore.Model, error) {
	return &CapStrategies{packedModel{width: capSituations}}, nil
}

// Expander returns the model itself as the generator of successor states. All goroutines of a
// search can share it.
func (m *CapStrategies) Expander() explore.Expander { return m }

// Properties returns the invariants and reachability goals that the model checker verifies in this
// model.
func (*CapStrategies) Properties() []explore.Property {
	return []explore.Property{
		{Name: "cap", Statement: i18n.New("explore.cap.theorem")},
		{Name: "linearizable", Statement: i18n.New("explore.cap.linearizable"), Expectation: explore.Sometimes},
		{Name: "available", Statement: i18n.New("explore.cap.available"), Expectation: explore.Sometimes},
	}
}

// Initial adds the model's initial states to b. The model illustrates the CAP theorem by trying
// every strategy with which two nodes could answer their clients. There is one initial state for
// each strategy.
func (m *CapStrategies) Initial(b *explore.Batch) { m.addStrategies(b, nil) }

// addStrategies enumerates candidate algorithms (strategies) for the two nodes in the proof of the
// CAP theorem. A strategy is a vector with one decision, to answer or to wait, for each situation
// that a node can be in. addStrategies adds to the buffer b all strategies that have the prefix
// `decided`.
func (m *CapStrategies) addStrategies(b *explore.Batch, decided []uint32) {
	if len(decided) == capSituations {
		copy(b.Reserve(), decided)
		b.Add(0)
		return
	}
	for _, answer := range capTable[len(decided)].answers {
		m.addStrategies(b, append(decided, uint32(answer)))
	}
}

// Expand adds nothing, because this model has only initial states and no steps.
func (*CapStrategies) Expand([]uint32, *explore.Batch) {}

// capRun records what has happened so far in one execution of the scenario from the CAP theorem's
// proof. Node N1 gets a write, and sends a message M about it to node N2. N2 acknowledges M, and
// gets a read.
type capRun struct {
	writeInvoked, mDelivered, ackDelivered, readInvoked bool // what has happened
	// writeDone is true once N1 has answered the write.
	writeDone bool
	// readAfterWrite is true if the write had completed when the read began.
	readAfterWrite bool
	// read is N2's answer to the read, answerOld or answerNew. It is the constant `wait` if N2 has
	// not answered yet.
	read int
}

// Matches evaluates one candidate algorithm for a register on two nodes that may be partitioned.
// strategy encodes the algorithm as rules for when and what each node answers. The result is a bit
// mask. Bit 1 is set if the algorithm is linearizable, and bit 2 if it is available. Bit 0 is set
// if it is both, which would refute the CAP theorem.
func (m *CapStrategies) Matches(strategy []uint32) uint64 {
	linearizable, available := m.checkRuns(strategy, capRun{read: wait})
	var matches uint64
	if linearizable && available {
		matches |= 1
	}
	if linearizable {
		matches |= 2
	}
	if available {
		matches |= 4
	}
	return matches
}

// checkRuns continues r, a partial run of the scenario in the proof of the CAP theorem, in every
// possible way. The parameter strategy holds the rules by which the two nodes answer the read and
// the write. The first result says whether all continuations are linearizable. The second says
// whether both requests are answered in every continuation in which the link between the nodes is
// cut.
func (m *CapStrategies) checkRuns(strategy []uint32, r capRun) (linearizable, available bool) {
	linearizable = r.read != answerOld || !r.readAfterWrite
	available = !r.writeInvoked || !r.readInvoked || r.ackDelivered || r.writeDone && r.read != wait
	step := func(next capRun) {
		l, a := m.checkRuns(strategy, next)
		linearizable, available = linearizable && l, available && a
	}
	if !r.writeInvoked {
		next := r
		next.writeInvoked, next.writeDone = true, strategy[capWrite] == answerNew
		step(next)
	}
	if r.writeInvoked && !r.mDelivered {
		next := r
		next.mDelivered = true
		if r.readInvoked && r.read == wait {
			next.read = int(strategy[capMDuringRead])
		}
		step(next)
	}
	if r.mDelivered && !r.ackDelivered {
		next := r
		next.ackDelivered, next.writeDone = true, r.writeDone || strategy[capAcked] == answerNew
		step(next)
	}
	if !r.readInvoked {
		next := r
		next.readInvoked, next.readAfterWrite, next.read = true, r.writeDone, int(strategy[capRead])
		if r.mDelivered {
			next.read = int(strategy[capReadAfterM])
		}
		step(next)
	}
	return linearizable, available
}

// DescribeState formats a strategy of the two nodes in the CAP proof: whether and what a node
// answers in each situation. It returns one line per situation.
func (m *CapStrategies) DescribeState(strategy []uint32) []string {
	var lines []string
	for i, decision := range strategy {
		words := [...]string{answerOld: "answers V0", answerNew: "answers V1", wait: "waits"}[decision]
		if i <= capAcked && decision == answerNew {
			words = "answers: done"
		}
		who, _, _ := strings.Cut(capTable[i].description, " ")
		lines = append(lines, fmt.Sprintf("if %s: %s %s", capTable[i].description, who, words))
	}
	return lines
}

// Processes returns the names of the model's processes. It returns only a placeholder, because this
// model consists of initial states and has no transitions.
func (*CapStrategies) Processes() []string { return []string{"cap-strategies"} }

// Actor returns the index of the process that takes a step. It is always 0, because the model has
// no steps.
func (*CapStrategies) Actor(explore.Label) int { return 0 }

// DescribeStep returns a placeholder text. This model of the CAP theorem consists only of initial
// states, so it has no transitions to describe.
func (*CapStrategies) DescribeStep(explore.Label) i18n.Message { return i18n.Plain("strategy") }
