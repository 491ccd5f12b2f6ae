package reference

import (
	"fmt"
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/modeldef"
	"quorumlab/protocols/i18n"
)

// PaxosCommit is the TLA+ specification PaxosCommit of the transaction_commit examples
// (Gray and Lamport): one synod per resource manager, on shared acceptors.
//
// A state has a word for each resource manager and acceptor (column acceptor, row resource
// manager), then one per resource manager, which is that of its synod's leaders too, then
// one for the decision. The actors (explore.Reducible) are those of these words but the last,
// then the leaders of each synod, then the decider: 2b enables the announcement of the
// decision, and that goes to the resource managers.
type PaxosCommit struct {
	specification
	managers, acceptors, ballots int
	synods                       []synod
	orders                       [][]int // of the resource managers
}

const (
	pcManagersMax  = 4
	pcAcceptorsMax = 5
)

// pcState is where the leaders' word has the two bits of the resource manager's state.
const pcState = px1a + specBallotsMax

// The values, and the bits of the last word.
const (
	pcPrepared = 0
	pcAborted  = 1
	pcCommit   = 1
	pcAbort    = 2
)

// The kinds of step beside those of a synod.
const (
	pcRMPrepare = pxKinds + iota
	pcRMChooseToAbort
	pcRMRcvCommit
	pcRMRcvAbort
	pcDecideCommit
	pcDecideAbort
)

var paxosCommitKinds = slices.Concat(synodKinds, []string{
	"RMPrepare", "RMChooseToAbort", "RMRcvCommitMsg", "RMRcvAbortMsg", "Decide (commit)", "Decide (abort)",
})

func newPaxosCommit(p modeldef.Values) (explore.Model, error) {
	s := newSynod(p, []string{pcPrepared: "prepared", pcAborted: "aborted"})
	m := &PaxosCommit{managers: p.Int("rms"), acceptors: s.acceptors, ballots: s.ballots}
	s.synods, s.learners, s.commits = m.managers, 1<<m.decider(), true
	for i := range m.managers {
		s.number, s.leaders, s.leading = i, m.manager(i), m.decision()+i*(m.ballots-1)-1
		m.synods = append(m.synods, s)
	}
	m.orders = permutations(m.managers)
	m.specification = specification{m.decision() + 1, paxosCommitKinds}
	return m, nil
}

// Expander implements explore.Model.
func (m *PaxosCommit) Expander() explore.Expander { return m }

// Properties implements explore.Model.
func (m *PaxosCommit) Properties() []explore.Property { return decisionProperties() }

func (m *PaxosCommit) cell(manager, acceptor int) int { return acceptor*m.managers + manager }

func (m *PaxosCommit) manager(i int) int { return m.managers*m.acceptors + i }

func (m *PaxosCommit) decision() int { return m.managers*m.acceptors + m.managers }

func (m *PaxosCommit) decider() int { return m.managers * (m.acceptors + m.ballots) }

// Matches implements explore.Expander.
func (m *PaxosCommit) Matches(state []uint32) uint64 {
	var of [4]int
	for i := range m.managers {
		of[state[m.manager(i)]>>pcState&3]++
	}
	return decisionHits(of)
}

// Expand implements explore.Expander. A step is generated as often as TLC
// generates it: once for each choice of ballots and quorums that allows it.
func (m *PaxosCommit) Expand(state []uint32, b *explore.Batch) {
	for i := range m.synods {
		m.expandManager(state, i, b)
		for ballot := 1; ballot < m.ballots; ballot++ {
			m.synods[i].expandLeader(state, ballot, b)
		}
	}
	m.decide(state, b)
	for acceptor := range m.acceptors {
		for i := range m.synods {
			m.synods[i].expandAcceptor(state, acceptor, b)
		}
	}
}

func (m *PaxosCommit) working(state []uint32, i int) bool {
	return state[m.manager(i)]>>pcState&3 == working
}

// expandManager adds the steps of a resource manager.
func (m *PaxosCommit) expandManager(state []uint32, i int, b *explore.Batch) {
	at, decision := m.manager(i), state[m.decision()]
	become := func(kind int, now, touched uint32) {
		b.SetActor(at, touched)
		replace(b, state, at, state[at]&^(3<<pcState)|now, step(kind, i))
	}
	if m.working(state, i) {
		_, touched := m.synods[i].below(state, 1)
		become(pcRMPrepare, prepared<<pcState|(1+pcPrepared)<<px2a, touched)
		become(pcRMChooseToAbort, aborted<<pcState|(1+pcAborted)<<px2a, touched)
	}
	if decision&pcCommit != 0 {
		become(pcRMRcvCommit, committed<<pcState, 0)
	}
	if decision&pcAbort != 0 {
		become(pcRMRcvAbort, aborted<<pcState, 0)
	}
}

// decide adds the announcement of a decision: a commit once for each way to pick, per
// resource manager, a ballot and a quorum that chose prepared in it; an abort once for each
// ballot and quorum that chose aborted.
func (m *PaxosCommit) decide(state []uint32, b *explore.Batch) {
	commits, aborts := 1, 0
	for i := range m.synods {
		var chosen [2]int
		for s, ballot := &m.synods[i], 0; ballot < m.ballots; ballot++ {
			if value := s.proposed(state, ballot); value != 0 {
				chosen[value-1] += within(s.quorums, s.voted(state, ballot))
			}
		}
		commits *= chosen[pcPrepared]
		aborts += chosen[pcAborted]
	}
	announce := func(kind, times int, decision uint32) {
		for range times {
			if b.SetActor(m.decider(), 0); state[m.decision()]&decision == 0 {
				b.SetActor(m.decider(), (1<<m.managers-1)<<m.manager(0))
			}
			replace(b, state, m.decision(), state[m.decision()]|decision, step(kind, 0))
		}
	}
	announce(pcDecideCommit, commits, pcCommit)
	announce(pcDecideAbort, aborts, pcAbort)
}

// ActorCount implements explore.Reducible.
func (m *PaxosCommit) ActorCount() int { return m.decider() + 1 }

// leader returns the synod and the ballot of an actor that leads one.
func (m *PaxosCommit) leader(actor int) (*synod, int) {
	s := &m.synods[(actor-m.decision())/(m.ballots-1)]
	return s, actor - s.leading
}

// ExpandActor implements explore.Reducible. An actor that can only resend messages must not be
// explored on its own.
func (m *PaxosCommit) ExpandActor(state []uint32, actor int, b *explore.Batch) bool {
	before := b.Len()
	switch {
	case actor < m.manager(0):
		m.synods[actor%m.managers].expandAcceptor(state, actor/m.managers, b)
	case actor < m.decision():
		m.expandManager(state, actor-m.manager(0), b)
	case actor < m.decider():
		s, ballot := m.leader(actor)
		s.expandLeader(state, ballot, b)
	default:
		m.decide(state, b)
	}
	return b.HasChange(before, state)
}

// ExpandOthers implements explore.Reducible. Nothing needs to be followed.
func (m *PaxosCommit) ExpandOthers(state []uint32, actor int, _ *explore.Batch) (touched bool) {
	switch {
	case actor < m.manager(0):
		s, a := &m.synods[actor%m.managers], actor/m.managers
		return s.promised(state, a) <= 0 && m.working(state, s.number) || s.acceptorTouched(state, a, 1)
	case actor < m.decision():
		return m.decisionComes(state, actor-m.manager(0))
	case actor < m.decider():
		s, ballot := m.leader(actor)
		return s.leaderTouched(state, ballot)
	}
	return m.votesCome(state)
}

// votesCome reports whether a vote may still be cast that lets something be decided,
// beyond what can be decided already.
func (m *PaxosCommit) votesCome(state []uint32) bool {
	for i := range m.synods {
		for s, ballot := &m.synods[i], 0; ballot < m.ballots; ballot++ {
			able, _ := s.below(state, ballot+1)
			voted, valued := s.voted(state, ballot), ballot > 0 || s.proposed(state, 0) != 0 || m.working(state, i)
			if able&^voted != 0 && s.majority(able|voted) && valued {
				return true
			}
		}
	}
	return false
}

// decisionComes reports whether a decision may still be announced, while one resource
// manager does nothing. Ballot 0 is the resource manager's own; leaders of later ballots may
// propose abort, or any value that has a vote.
func (m *PaxosCommit) decisionComes(state []uint32, idle int) bool {
	commits, aborts := true, m.ballots > 1
	for i := range m.synods {
		at0, undecided := m.synods[i].proposed(state, 0), i != idle && m.working(state, i)
		commits, aborts = commits && (at0 == 1+pcPrepared || undecided), aborts || at0 == 1+pcAborted || undecided
	}
	decision := state[m.decision()]
	return commits && decision&pcCommit == 0 || aborts && decision&pcAbort == 0
}

// Canonical implements explore.Symmetric: resource managers and acceptors can
// be interchanged. For each order of the resource managers the columns of the
// acceptors are sorted.
func (m *PaxosCommit) Canonical(state []uint32) {
	const widthMax = pcManagersMax*pcAcceptorsMax + pcManagersMax + 1
	var best, now [widthMax]uint32
	columns := make([][]uint32, m.acceptors)
	for k, order := range m.orders {
		for acceptor := range columns {
			for i, from := range order {
				now[m.cell(i, acceptor)] = state[m.cell(from, acceptor)]
			}
		}
		for i, from := range order {
			now[m.manager(i)] = state[m.manager(from)]
		}
		now[m.decision()] = state[m.decision()]
		sorted := now
		for acceptor := range columns {
			columns[acceptor] = now[m.cell(0, acceptor) : m.cell(0, acceptor)+m.managers]
		}
		slices.SortFunc(columns, slices.Compare[[]uint32])
		for acceptor, column := range columns {
			copy(sorted[m.cell(0, acceptor):], column)
		}
		if k == 0 || slices.Compare(sorted[:len(state)], best[:len(state)]) < 0 {
			best = sorted
		}
	}
	copy(state, best[:])
}

// DescribeState implements explore.StateDescriber.
func (m *PaxosCommit) DescribeState(state []uint32) (lines []string) {
	for i, s := range m.synods {
		lines = append(lines, fmt.Sprintf("r%d: %s", i+1, managerStates[state[m.manager(i)]>>pcState&3]))
		for ballot := range m.ballots {
			lines = append(lines, fmt.Sprintf("ballot %d for r%d: %s", ballot, i+1, s.tellLeader(state, ballot)))
		}
		for a := range m.acceptors {
			lines = append(lines, fmt.Sprintf("a%d for r%d: %s", a+1, i+1, s.tellAcceptor(state, a)))
		}
	}
	decided := [...]string{"none", "commit", "abort", "commit and abort"}[state[m.decision()]]
	return append(lines, "decision: "+decided)
}

// DescribeStep implements explore.Model.
func (m *PaxosCommit) DescribeStep(label explore.Label) i18n.Message {
	i, ballot, which := parts(label)
	name := paxosCommitKinds[label.Kind()]
	switch label.Kind() {
	case pcDecideCommit, pcDecideAbort:
		return i18n.Plain(name)
	case pxPhase1a:
		return i18n.Plain(fmt.Sprintf("%s(%d, r%d)", name, ballot, i+1))
	case pxPhase2a: // quorums that know different things propose different values
		return i18n.Plain(fmt.Sprintf("%s(%d, r%d): %s", name, ballot, i+1, m.synods[i].values[which]))
	case pxPhase1b, pxPhase2b:
		return i18n.Plain(fmt.Sprintf("%s(a%d) for r%d, ballot %d", name, which+1, i+1, ballot))
	}
	return i18n.Plain(fmt.Sprintf("%s(r%d)", name, i+1))
}
