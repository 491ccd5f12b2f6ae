package question

import (
	"cmp"
	"slices"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/predicate"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// chooseStart decides whether the cluster is in service at the start, and then gives it a leader. Whoever asks what
// clients see in a partition means a cluster that worked before.
func (q *Question) chooseStart(lines map[string]line) error {
	c, goal := &q.context, q.Goals[0]
	c.Reachable = q.findReachable()
	if goal.Requests != nil && c.ValuesAtStart() != nil {
		return lines["goal"].fail(i18n.New("question.error.clients-after-values"))
	}
	leads := func(s protocols.Sketch) bool { return s.Leads }
	leader := slices.IndexFunc(q.given, leads)
	isPlain := !q.assumesStates() && !slices.ContainsFunc(q.given[leader+1:], leads)
	mustBeElected := leader >= 0 && c.Board.Resume == nil
	switch {
	case mustBeElected && c.Board.Disk == nil && (leader != 0 || !isPlain):
		return lines[c.Names[leader]].fail(i18n.New("question.error.first-leads"))
	case mustBeElected && !isPlain:
		return lines[c.Names[leader]].fail(i18n.New("question.error.leader-with-logs"))
	case c.Board.Notation == protocols.StoredValues:
		q.startsInService = c.HasLeaders()
	case c.Board.Notation == protocols.LogOfTerms:
		q.startsInService = mustBeElected || isPlain && goal.IsAboutService && goal.Invariant.IsZero() && goal.Picture == nil
	}
	if q.startsInService && leader < 0 {
		q.given[q.defaultLeader()-1].Leads = true
		c.Start = q.completeStart()
	}
	return nil
}

// defaultLeader returns the leader of a cluster in service. If there is a choice, it is a leader that the goal
// names, and on the smallest side of the partition, from where most can happen: a majority can still elect its own.
func (q *Question) defaultLeader() protocols.NodeID {
	running := slices.DeleteFunc(slices.Clone(q.ids), func(id protocols.NodeID) bool { return q.given[id-1].IsDown })
	if named := q.Goals[0].Leaders; named != nil {
		running = slices.DeleteFunc(running, func(id protocols.NodeID) bool { return !slices.Contains(named, id) })
	}
	if q.context.Board.Disk == nil || len(running) == 0 {
		return 1
	}
	if other := q.leaderBeyondReader(running); other != 0 {
		return other
	}
	return slices.MinFunc(running, func(a, b protocols.NodeID) int {
		return cmp.Compare(len(q.context.Reachable[a-1]), len(q.context.Reachable[b-1]))
	})
}

// leaderBeyondReader returns a leader that the node of the goal's read cannot reach, if the faults allow no election.
// Only that leader's write before the faults can then be missed. Otherwise it returns 0.
func (q *Question) leaderBeyondReader(running []protocols.NodeID) protocols.NodeID {
	c, goal := &q.context, q.Goals[0]
	read := slices.IndexFunc(goal.Requests, func(r predicate.Request) bool { return r.Kind == history.Read })
	mayElect := slices.ContainsFunc(c.Reachable, func(reached []int) bool { return len(reached) >= c.Quorums.Election })
	if read < 0 || mayElect || goal.Leaders != nil || !goal.MayWriteBeforeFaults() {
		return 0
	}
	reader := cmp.Or(c.NodeNamed(goal.Requests[read].Node), running[len(running)-1])
	candidates := slices.Concat(running, q.ids)
	isBeyond := func(id protocols.NodeID) bool { return !slices.Contains(c.Reachable[reader-1], int(id)-1) }
	return candidates[slices.IndexFunc(candidates, isBeyond)] // The reader reaches fewer nodes than an election needs.
}

// assumesStates reports whether the nodes start from logs, terms or votes that no run is known to reach.
func (q *Question) assumesStates() bool {
	return slices.ContainsFunc(q.given, func(s protocols.Sketch) bool { return s.Log != nil || s.Term != 0 || s.Vote != 0 })
}

// isAnyDown reports whether a node is down at the start.
func (q *Question) isAnyDown() bool {
	return slices.ContainsFunc(q.given, func(s protocols.Sketch) bool { return s.IsDown })
}

// hasLeadUp reports whether the start is reached by running the nodes. The question's faults begin only then.
func (q *Question) hasLeadUp() bool {
	return q.startsInService || q.mayWriteBeforeFaults() ||
		q.context.Board.Notation == protocols.TransactionStates && (q.hasStart() || !q.sides.isWhole())
}

// mayWriteBeforeFaults reports whether the question has faults, and a write may be part of what leads up to them.
func (q *Question) mayWriteBeforeFaults() bool {
	hasFaults := !q.sides.isWhole() || q.isAnyDown()
	return hasFaults && q.Goals[0].MayWriteBeforeFaults() && (q.startsInService || q.context.Board.Notation == protocols.StoredValues)
}

// inheritEarlierTerms puts the most recent log of an earlier term before each log that omits the earlier terms.
// OmitsEarlierTerms stays true only where that has added entries.
func inheritEarlierTerms(nodes []protocols.Sketch) {
	var sorted []*protocols.Sketch
	for i := range nodes {
		sorted = append(sorted, &nodes[i])
	}
	slices.SortStableFunc(sorted, func(a, b *protocols.Sketch) int { return cmp.Compare(lastTerm(a), lastTerm(b)) })
	for _, s := range sorted {
		if !s.OmitsEarlierTerms {
			continue
		}
		log := logBefore(nodes, lastTerm(s))
		s.OmitsEarlierTerms = len(log) > 0
		for _, e := range s.Log {
			log = append(log, protocols.SketchEntry{Index: uint64(len(log) + 1), Term: e.Term})
		}
		s.Log = log
	}
}

// logBefore returns a copy of the entries that precede a term in some log, or else of the most recent earlier log.
func logBefore(nodes []protocols.Sketch, term uint64) []protocols.SketchEntry {
	best := &protocols.Sketch{}
	for i := range nodes {
		s := &nodes[i]
		if at := slices.IndexFunc(s.Log, func(e protocols.SketchEntry) bool { return e.Term == term }); at > 0 {
			return slices.Clone(s.Log[:at])
		}
		order := cmp.Or(cmp.Compare(lastTerm(s), lastTerm(best)), cmp.Compare(len(s.Log), len(best.Log)))
		if lastTerm(s) < term && order > 0 {
			best = s
		}
	}
	return slices.Clone(best.Log)
}

// completeStart returns the states of the nodes at the start, with all that the question leaves out. A log that
// is not given is empty. A term or a promise that is not given is the highest that the question mentions: had it
// been lower, a node could take part in a term that a majority has already left.
func (q *Question) completeStart() []protocols.Sketch {
	nodes := slices.Clone(q.given)
	if q.context.Board.Notation == protocols.TransactionStates {
		return nodes
	}
	var highest uint64
	for i := range nodes {
		nodes[i].HasLog, nodes[i].Log = true, slices.Clone(nodes[i].Log)
	}
	if q.context.Board.Notation == protocols.BallotAndValue {
		assignProposers(nodes)
	}
	for i := range nodes {
		highest = max(highest, nodes[i].Term, lastTerm(&nodes[i]))
	}
	for i := range nodes {
		if s := &nodes[i]; s.Leads && s.Term == 0 {
			if highest == 0 || lastTerm(s) < highest {
				highest++
			}
			s.Term = highest
		}
	}
	for i := range nodes {
		if nodes[i].Term == 0 {
			nodes[i].Term = highest
		}
	}
	for i := range nodes {
		if s := &nodes[i]; s.Vote == 0 && s.Leads {
			s.Vote = protocols.NodeID(i + 1)
		} else if s.Vote == 0 {
			s.Vote = leaderOf(nodes, s.Term)
		}
	}
	return nodes
}

// lastTerm returns the highest term in a node's log, or 0.
func lastTerm(s *protocols.Sketch) (term uint64) {
	for _, e := range s.Log {
		term = max(term, e.Term)
	}
	return term
}

// leaderOf returns the node that leads a term or else, having most entries of that term, may have led it. It
// returns 0 if nothing shows that the term had a leader.
func leaderOf(nodes []protocols.Sketch, term uint64) (leader protocols.NodeID) {
	var longest uint64
	for i := range nodes {
		if nodes[i].Leads && nodes[i].Term == term {
			return protocols.NodeID(i + 1)
		}
		for _, e := range nodes[i].Log {
			if e.Term == term && e.Index > longest {
				leader, longest = protocols.NodeID(i+1), e.Index
			}
		}
	}
	return leader
}

// adoptProposers makes a ballot that was written as a plain number, such as 5, the same as one that was written with
// its proposer, such as 5.1.
func adoptProposers(nodes []protocols.Sketch) {
	var ballots []*uint64
	for i := range nodes {
		ballots = append(ballots, &nodes[i].Term)
		for k := range nodes[i].Log {
			ballots = append(ballots, &nodes[i].Log[k].Term)
		}
	}
	for _, plain := range ballots {
		for _, other := range ballots {
			if b := protocols.Ballot(*plain); b != 0 && b.Leader() == 0 && b.Count() == protocols.Ballot(*other).Count() {
				*plain = *other
			}
		}
	}
}

// assignProposers gives each ballot that was written as a plain number a proposer: the node that leads it, or else
// the first that has it.
func assignProposers(nodes []protocols.Sketch) {
	proposers := map[uint64]protocols.NodeID{}
	assign := func(term *uint64, node int) {
		if ballot := protocols.Ballot(*term); ballot != 0 && ballot.Leader() == 0 {
			if proposers[ballot.Count()] == 0 {
				proposers[ballot.Count()] = protocols.NodeID(node + 1)
			}
			*term = uint64(protocols.NewBallot(ballot.Count(), proposers[ballot.Count()]))
		}
	}
	for i := range nodes {
		if nodes[i].Leads {
			assign(&nodes[i].Term, i)
		}
	}
	for i := range nodes {
		for k := range nodes[i].Log {
			assign(&nodes[i].Log[k].Term, i)
		}
		assign(&nodes[i].Term, i)
	}
}

// startingNode is a node during its first step, in which it gets the part of its state that is not on its disk.
type startingNode struct {
	protocols.Node
	question *Question
}

// Step implements protocols.Node.
func (n startingNode) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	n.Node.Step(now, event, out)
	if c := &n.question.context; c.Board.Resume != nil {
		c.Board.Resume(n.Node, c.Start, out)
	}
}

// boot returns a simulated cluster whose nodes have just started in the states that the question gives. A changed
// rule applies only afterwards, so that it cannot alter those states.
func (q *Question) boot(setup sim.Setup, observer sim.Observer) (*sim.World, error) {
	board, plantBug := q.context.Board, setup.Wrap
	setup.Wrap = func(node protocols.Node) protocols.Node { return startingNode{node, q} }
	w, err := sim.NewWorld(&setup)
	if err != nil {
		return nil, err
	}
	isUp := func(node int) bool { return !q.context.Start[node].IsDown || q.hasLeadUp() }
	for i := range w.Nodes {
		machine := &w.Nodes[i]
		if q.context.Quorums.OrdersByClock {
			machine.Clock.Reading = time.Duration(i) * time.Second
		}
		if board.Disk != nil && q.hasStart() {
			machine.Disk.Durable = board.Disk(q.completeStart()[i])
		}
		if !isUp(i) {
			continue
		}
		for peer := range w.Nodes { // The nodes start at the same instant, so each finds the others running.
			w.Network.Up[peer] = peer != i && isUp(peer)
		}
		var step sim.Step
		w.Apply(sim.Choice{Kind: sim.Restart, Node: machine.ID}, &step)
		if machine.Node = machine.Node.(startingNode).Node; plantBug != nil {
			machine.Node = plantBug(machine.Node)
		}
		observer.Observe(w, &step)
	}
	setup.Wrap = plantBug
	return w, nil
}
