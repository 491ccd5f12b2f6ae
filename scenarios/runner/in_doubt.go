package runner

import (
	"fmt"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/notes"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// InDoubt is the cost of being in doubt in a run: between its YES and the decision, a
// participant in an atomic commitment can do nothing about a transaction, and its locks
// block everybody. Time spent down also counts as in doubt.
type InDoubt struct {
	Run string `json:"run"`
	// Branches counts the transactions that were in doubt, once per participant; Open
	// counts those still in doubt at the end.
	Branches int `json:"branches"`
	Open     int `json:"open"`
	// LongestSeconds is the longest time in doubt; LockSeconds is the sum of all such
	// times, each multiplied by the branch's number of locks.
	LongestSeconds float64 `json:"longest_seconds"`
	LockSeconds    float64 `json:"lock_seconds"`
	// Bystanders counts the requests of others that met such a lock: they
	// waited or were refused.
	Bystanders int `json:"bystanders"`
}

// doubts is an observer that measures it from participants' notes and state.
type doubts struct {
	begun    map[branch]doubt
	longest  time.Duration
	locks    time.Duration
	branches int
	delayed  map[bystander]bool
}

type branch struct {
	node        protocols.NodeID
	transaction uint64
}

type doubt struct {
	at    time.Duration
	locks int
}

// bystander is a request.
type bystander struct {
	client  protocols.ClientID
	request uint64
}

func newDoubts() *doubts {
	return &doubts{begun: map[branch]doubt{}, delayed: map[bystander]bool{}}
}

func (d *doubts) Heard(w *sim.World, step *sim.Step, note *protocols.Note) {
	b := branch{step.Node, note.Slot}
	switch note.Kind {
	case notes.Voted:
		if _, known := d.begun[b]; !known && note.Text == notes.VoteYes {
			d.begun[b] = doubt{step.Time, locked(w, b)}
			d.branches++
		}
	case notes.Decided:
		// A coordinator that takes part too is in doubt until it has
		// carried out what it decided.
		if begun, known := d.begun[b]; known && locked(w, b) == 0 {
			d.end(begun, step.Time)
			delete(d.begun, b)
		}
	case notes.Blocked:
		if by, ok := note.Value.(protocols.ClientRequest); ok {
			client, request := by.Origin()
			d.delayed[bystander{client, request}] = true
		}
	}
}

// locked returns how many locks a branch holds.
func locked(w *sim.World, b branch) int {
	if p, ok := protocols.As[commit.Participant](w.Nodes[b.node-1].Node); ok {
		if resource := p.Resource(); resource != nil {
			return resource.Locked(b.transaction)
		}
	}
	return 0
}

func (d *doubts) end(begun doubt, at time.Duration) {
	lasted := at - begun.at
	d.longest = max(d.longest, lasted)
	d.locks += time.Duration(begun.locks) * lasted
}

// total returns the totals at the end of the run.
func (d *doubts) total(now time.Duration) (longest, locks time.Duration) {
	all := *d
	for _, open := range d.begun {
		all.end(open, now)
	}
	return all.longest, all.locks
}

// measured returns the figures of a run, nil if nothing was ever in doubt.
func (d *doubts) measured(run string, now time.Duration) *InDoubt {
	if d.branches == 0 {
		return nil
	}
	longest, locks := d.total(now)
	return &InDoubt{
		Run: run, Branches: d.branches, Open: len(d.begun),
		LongestSeconds: longest.Seconds(), LockSeconds: locks.Seconds(), Bystanders: len(d.delayed),
	}
}

// inDoubt compares them with what is expected.
func (j *judgement) inDoubt(figure string, bound spec.Bound) verdict.Verdict {
	longest, locks := j.x.doubts.total(j.x.sim.World.Now)
	if j.x.doubts.branches == 0 {
		return verdict.Verdict{Status: verdict.Unknown, Detail: i18n.Plain("nothing was ever in doubt")}
	}
	switch figure {
	case "longest":
		return measured(bound, "ns", int64(longest), 0, fmt.Sprintf("the longest time in doubt was %v", rounded(longest)))
	case "lock-time":
		return measured(bound, "ns", int64(locks), 0, fmt.Sprintf("locks were held in doubt for %v in all", rounded(locks)))
	}
	delayed := int64(len(j.x.doubts.delayed))
	return measured(bound, "", delayed, 0, fmt.Sprintf("requests that met a lock in doubt: %d", delayed))
}
