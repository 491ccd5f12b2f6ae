package reference

import (
	"fmt"
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/protocols/i18n"
)

// PaxosCommit is a model of the TLA+ specification PaxosCommit (Gray and Lamport, "Consensus on
// Transaction Commit"). It runs one instance of Paxos for each resource manager, on shared
// acceptors.
//
// A state is a vector of uint32 values: one for each pair of acceptor and instance, one for each
// resource manager and the leaders of its instance, and one for the Commit and Abort messages.
type PaxosCommit struct {
	packedModel
	rms, acceptors, ballots int
	instances               []paxosInstance
	// rmPermutations holds all permutations of the resource managers, for symmetry reduction.
	rmPermutations [][]int
}

// These are the largest numbers of resource managers and acceptors that the Paxos Commit model
// supports.
const (
	maxPaxosCommitRMs       = 4
	maxPaxosCommitAcceptors = 5
)

// pcRMStateShift is the position of the two bits that say whether a resource manager is working,
// prepared, committed or aborted, within the uint32 that encodes it.
const pcRMStateShift = msg1aShift + maxBallots

// pcPrepared and pcAborted are the values that a Paxos instance can choose for its resource
// manager. pcCommit and pcAbort are the bits, in the last element of the state vector, that say
// that the Commit or Abort message has been sent.
const (
	pcPrepared = 0
	pcAborted  = 1
	pcCommit   = 1
	pcAbort    = 2
)

// These are the kinds of step that the model of Paxos Commit has in addition to the Paxos phases
// 1a, 1b, 2a and 2b. RM stands for resource manager.
const (
	pcRMPrepare = paxosActionCount + iota
	pcRMChooseToAbort
	pcRMRcvCommit
	pcRMRcvAbort
	pcDecideCommit
	pcDecideAbort
)

// paxosCommitKinds names the kinds of step of the Paxos Commit model.
var paxosCommitKinds = slices.Concat(paxosActions, []string{
	"RMPrepare", "RMChooseToAbort", "RMRcvCommitMsg", "RMRcvAbortMsg", "Decide (commit)", "Decide (abort)",
})

// newPaxosCommit returns the model of Paxos Commit with the numbers of resource managers, acceptors
// and ballots that p specifies.
func newPaxosCommit(p explore.Values) (explore.Model, error) {
	s := newPaxosInstance(p, []string{pcPrepared: "prepared", pcAborted: "aborted"})
	m := &PaxosCommit{rms: p.Int("rms"), acceptors: s.acceptors, ballots: s.ballots}
	s.instanceCount, s.isPaxosCommit = m.rms, true
	for i := range m.rms {
		s.index, s.leadersWord = i, m.rmWord(i)
		m.instances = append(m.instances, s)
	}
	m.rmPermutations = permutations(m.rms)
	m.packedModel = packedModel{m.decisionWord() + 1, paxosCommitKinds}
	return m, nil
}

// Expander returns the model itself as the generator of successor states. All goroutines of a
// search can share it.
func (m *PaxosCommit) Expander() explore.Expander { return m }

// Properties returns the invariants and reachability goals that the model checker verifies in this
// model.
func (m *PaxosCommit) Properties() []explore.Property { return decisionProperties() }

// acceptorWord returns the index in the state vector of one acceptor's variables for the Paxos
// instance of one resource manager.
func (m *PaxosCommit) acceptorWord(manager, acceptor int) int { return acceptor*m.rms + manager }

// rmWord returns the index in the state vector of the variables of resource manager i.
func (m *PaxosCommit) rmWord(i int) int { return m.rms*m.acceptors + i }

// decisionWord returns the index in the state vector of the bits that say whether Commit and Abort
// have been sent.
func (m *PaxosCommit) decisionWord() int { return m.rms*m.acceptors + m.rms }

// Matches evaluates the model's properties in a state. Bit i of the result is set if property i is
// an invariant that the state violates, or a reachability goal that it satisfies.
func (m *PaxosCommit) Matches(state []uint32) uint64 {
	var counts [4]int
	for i := range m.rms {
		counts[state[m.rmWord(i)]>>pcRMStateShift&3]++
	}
	return decisionMatches(counts)
}

// Expand adds all successors of a state to the buffer b. So that the counts match those of the TLC
// model checker, it adds a successor once for each choice of ballots and quorums that allows the
// step.
func (m *PaxosCommit) Expand(state []uint32, b *explore.Batch) {
	for i := range m.instances {
		m.expandRM(state, i, b)
		for ballot := 1; ballot < m.ballots; ballot++ {
			m.instances[i].expandLeader(state, ballot, b)
		}
	}
	m.decide(state, b)
	for acceptor := range m.acceptors {
		for i := range m.instances {
			m.instances[i].expandAcceptor(state, acceptor, b)
		}
	}
}

// isWorking reports whether resource manager i is still in its initial state, neither prepared nor
// decided.
func (m *PaxosCommit) isWorking(state []uint32, i int) bool {
	return state[m.rmWord(i)]>>pcRMStateShift&3 == working
}

// expandRM adds to the buffer b the successor states in which resource manager i prepares, aborts
// or receives the decision.
func (m *PaxosCommit) expandRM(state []uint32, i int, b *explore.Batch) {
	at, decision := m.rmWord(i), state[m.decisionWord()]
	become := func(kind int, now uint32) {
		addWithWord(b, state, at, state[at]&^(3<<pcRMStateShift)|now, makeLabel(kind, i))
	}
	if m.isWorking(state, i) {
		become(pcRMPrepare, prepared<<pcRMStateShift|(1+pcPrepared)<<msg2aShift)
		become(pcRMChooseToAbort, aborted<<pcRMStateShift|(1+pcAborted)<<msg2aShift)
	}
	if decision&pcCommit != 0 {
		become(pcRMRcvCommit, committed<<pcRMStateShift)
	}
	if decision&pcAbort != 0 {
		become(pcRMRcvAbort, aborted<<pcRMStateShift)
	}
}

// decide adds to the buffer b the successor states in which Commit or Abort is announced. It adds
// duplicates on purpose, so that the count of generated states matches that of the TLC model
// checker. Commit is added once for each way to pick, in every Paxos instance, a ballot and a
// quorum that chose "prepared". Abort is added once for each ballot and quorum that chose
// "aborted".
func (m *PaxosCommit) decide(state []uint32, b *explore.Batch) {
	commits, aborts := 1, 0
	for i := range m.instances {
		var chosen [2]int
		for s, ballot := &m.instances[i], 0; ballot < m.ballots; ballot++ {
			if value := s.msg2a(state, ballot); value != 0 {
				chosen[value-1] += countQuorumsIn(s.quorums, s.voters(state, ballot))
			}
		}
		commits *= chosen[pcPrepared]
		aborts += chosen[pcAborted]
	}
	announce := func(kind, times int, decision uint32) {
		for range times {
			addWithWord(b, state, m.decisionWord(), state[m.decisionWord()]|decision, makeLabel(kind, 0))
		}
	}
	announce(pcDecideCommit, commits, pcCommit)
	announce(pcDecideAbort, aborts, pcAbort)
}

// Canonical replaces a state with its representative under symmetry reduction, in which resource
// managers and acceptors are interchangeable. For each permutation of the resource managers it
// sorts the acceptors, and it keeps the smallest result.
func (m *PaxosCommit) Canonical(state []uint32) {
	const maxWidth = maxPaxosCommitRMs*maxPaxosCommitAcceptors + maxPaxosCommitRMs + 1
	var best, now [maxWidth]uint32
	columns := make([][]uint32, m.acceptors)
	for k, order := range m.rmPermutations {
		for acceptor := range columns {
			for i, from := range order {
				now[m.acceptorWord(i, acceptor)] = state[m.acceptorWord(from, acceptor)]
			}
		}
		for i, from := range order {
			now[m.rmWord(i)] = state[m.rmWord(from)]
		}
		now[m.decisionWord()] = state[m.decisionWord()]
		sorted := now
		for acceptor := range columns {
			columns[acceptor] = now[m.acceptorWord(0, acceptor) : m.acceptorWord(0, acceptor)+m.rms]
		}
		slices.SortFunc(columns, slices.Compare[[]uint32])
		for acceptor, column := range columns {
			copy(sorted[m.acceptorWord(0, acceptor):], column)
		}
		if k == 0 || slices.Compare(sorted[:len(state)], best[:len(state)]) < 0 {
			best = sorted
		}
	}
	copy(state, best[:])
}

// DescribeState formats a state vector for showing a counterexample. It returns one line for each
// process or variable of the model.
func (m *PaxosCommit) DescribeState(state []uint32) (lines []string) {
	for i, s := range m.instances {
		lines = append(lines, fmt.Sprintf("r%d: %s", i+1, rmStateNames[state[m.rmWord(i)]>>pcRMStateShift&3]))
		for ballot := range m.ballots {
			lines = append(lines, fmt.Sprintf("ballot %d for r%d: %s", ballot, i+1, s.describeLeader(state, ballot)))
		}
		for a := range m.acceptors {
			lines = append(lines, fmt.Sprintf("a%d for r%d: %s", a+1, i+1, s.describeAcceptor(state, a)))
		}
	}
	decided := [...]string{"none", "commit", "abort", "commit and abort"}[state[m.decisionWord()]]
	return append(lines, "decision: "+decided)
}

// DescribeStep describes the transition that label identifies. It returns the name and the
// arguments of the matching action in the TLA+ specification.
func (m *PaxosCommit) DescribeStep(label explore.Label) i18n.Message {
	i, ballot, which := splitPaxosLabel(label)
	name := paxosCommitKinds[label.Kind()]
	switch label.Kind() {
	case pcDecideCommit, pcDecideAbort:
		return i18n.Plain(name)
	case phase1a:
		return i18n.Plain(fmt.Sprintf("%s(%d, r%d)", name, ballot, i+1))
	case phase2a: // Different quorums may lead to different values.
		return i18n.Plain(fmt.Sprintf("%s(%d, r%d): %s", name, ballot, i+1, m.instances[i].values[which]))
	case phase1b, phase2b:
		return i18n.Plain(fmt.Sprintf("%s(a%d) for r%d, ballot %d", name, which+1, i+1, ballot))
	}
	return i18n.Plain(fmt.Sprintf("%s(r%d)", name, i+1))
}

// Processes returns the process names under which a counterexample shows its transitions: "leaders"
// for all ballot leaders together, then each acceptor, then each resource manager.
func (m *PaxosCommit) Processes() []string {
	return append(append([]string{"leaders"}, numberedNames("a", m.acceptors)...), numberedNames("r", m.rms)...)
}

// Actor returns which process takes the transition that label identifies, as an index into the
// model's list of process names.
func (m *PaxosCommit) Actor(label explore.Label) int {
	switch label.Kind() {
	case phase1a, phase2a, pcDecideCommit, pcDecideAbort:
		return 0
	case phase1b, phase2b:
		return 1 + int(label>>24)
	}
	return 1 + m.acceptors + int(label>>8&0xff)
}
