package txnmanager

import (
	"slices"
	"strconv"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
)

// Phase is how far a transaction's leader has got. Protocols have phases of their own
// between these.
type Phase string

// The phases that all have.
const (
	// Performing and Executing: the participants are to execute, a sole one definitively,
	// several until they are asked to vote.
	Performing Phase = "performing"
	Executing  Phase = "executing"
	// Telling: it is decided, but not all are known to have learned that.
	Telling Phase = "telling"
)

// Lead is a transaction as seen by its coordinator or a stand-in.
type Lead struct {
	Transaction resource.ID
	Phase       Phase
	Ballot      protocols.Ballot
	// Awaited are those that have not answered in this phase; Rounds counts how
	// often they were asked again.
	Awaited  []protocols.NodeID
	Rounds   int
	Late     Late
	Decision resource.Decision
	// Errand is the client's errand; only the coordinator has it.
	Errand Errand
}

// About implements About.
func (l Lead) About() resource.ID { return l.Transaction }

// Enter begins a phase, in which some must answer.
func (l *Lead) Enter(phase Phase, awaited []protocols.NodeID) {
	l.Phase, l.Awaited, l.Rounds = phase, slices.Clone(awaited), 0
}

// Overdue counts the timeouts spent waiting for missing answers, and reports whether there
// have been enough in this phase.
func (l *Lead) Overdue(p Patience) bool {
	most := p.After(l.Late).TimeoutTicks
	l.Rounds = min(l.Rounds+1, most) // more make no difference
	return l.Rounds >= most
}

// Answered takes note that somebody has answered in this phase, and reports
// whether that was awaited.
func (l *Lead) Answered(from protocols.NodeID) bool {
	at := slices.Index(l.Awaited, from)
	if at >= 0 {
		l.Awaited = slices.Delete(l.Awaited, at, at+1)
	}
	return at >= 0
}

// Serves reports whether the transaction is for a client's request and not yet over.
func (l *Lead) Serves(r protocols.Requested) bool {
	return l.Errand.Client == r.Client && l.Errand.Request == r.Request && l.Phase != Telling
}

// Patience is how long a node waits for others, the same in every life.
type Patience struct {
	// Tick is the time between two attempts to reach a node; after TimeoutTicks of them it
	// is presumed dead.
	Tick         time.Duration
	TimeoutTicks int
}

// PatienceOf reads the parameter timeout, which holds TimeoutTicks.
func PatienceOf(r *protocols.ParameterReader) Patience {
	return Patience{Tick: r.Tick, TimeoutTicks: int(r.Number("timeout", 2))}
}

// Settles is how many ticks a transaction takes to be decided once all is well: a stand-in
// has waited, been outbid and tried again, or several have.
func Settles(parameters map[string]string) int {
	ticks, _ := strconv.Atoi(parameters["timeout"]) // PatienceOf has checked it
	return 10 * ticks
}

// Late tells a ballot leader whether to wait longer for answers.
type Late struct {
	// Count is how many ballots were given up before an answer came, as far as it
	// matters.
	Count int
	// GaveUp is the ballot that was given up last because too few had answered. One
	// that gave way to a higher ballot says nothing of how long answers take.
	GaveUp protocols.Ballot
}

// lateMost bounds how often patience doubles.
const lateMost = 6

// GiveUp notes that a ballot is given up because too few have answered.
func (l *Late) GiveUp(b protocols.Ballot) { l.GaveUp = b }

// Hear takes an answer to a ballot that the node no longer leads.
func (l *Late) Hear(b protocols.Ballot) {
	if b != 0 && b == l.GaveUp {
		l.Count, l.GaveUp = min(l.Count+1, lateMost), 0
	}
}

// After is the patience of a leader that has given up this many ballots too early. It
// doubles with each: if a round trip takes longer than the timeout, a leader with a fixed
// timeout always gives up just before the answer arrives (Dwork, Lynch and Stockmeyer,
// "Consensus in the presence of partial synchrony", JACM 1988).
func (p Patience) After(late Late) Patience {
	p.TimeoutTicks <<= late.Count
	return p
}

// Timeout is the time after which a node is presumed dead.
func (p Patience) Timeout() time.Duration { return time.Duration(p.TimeoutTicks) * p.Tick }

// TimerLead: time to ask again those who did not answer. Its key is the transaction.
const TimerLead = "lead"

// AskLater arranges for nodes that do not answer to be asked again.
func (l *Lead) AskLater(p Patience, out *protocols.Effects) {
	interval := p.Tick
	if l.Phase == Performing || l.Phase == Telling {
		interval = p.Timeout() // there is nothing to hurry for
	}
	out.SetTimer(TimerOf(TimerLead, l.Transaction), interval, interval)
}
