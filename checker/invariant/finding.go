package invariant

import (
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// invariant is what a Set drives. Each receives the topics it is about (see the catalogue)
// and implements the methods it needs; it inherits the others from rule.
type invariant interface {
	state() *rule
	// tell adds what later verdicts depend on, unless the invariant is violated.
	tell(f *facts)

	// For deliveries. strange: a node delivers something nobody broadcast. broadcast: a
	// transaction is broadcast for the first time. grew: a node delivers something nobody
	// delivered before at that position. acknowledged: a client is told that its request is
	// done.
	strange(s *Set, node protocols.NodeID, tx int32)
	broadcast(s *Set, tx int32)
	grew(s *Set, g growth)
	acknowledged(s *Set)
	// leads: a node says that it is the established leader of an epoch.
	leads(s *Set, r reign)
	// decides: a node reports a ballot, a membership or a lease. The ledger records it
	// afterwards.
	decides(s *Set, node protocols.NodeID, note *protocols.Note)
	// struck: a node has stopped, or something went wrong.
	struck(s *Set)

	// For transactions. decided: a node reports a decision; first means it had not reported
	// it before. lived: a node has taken an atomic commitment step, or any step while in
	// doubt, or has booted. begins: a client makes a request.
	decided(s *Set, t *undertaking, d fate, first bool)
	lived(s *Set, node protocols.NodeID)
	begins(command protocols.Command)
	// closed returns the verdict if the run ended now. It is called whenever the findings
	// are requested, and stores nothing.
	closed(s *Set) verdict.Verdict

	// noted: a node makes a note on coordination, or for the protocol's own invariants.
	// booted: it starts an incarnation.
	noted(s *Set, node protocols.NodeID, note *protocols.Note)
	booted(s *Set, node protocols.NodeID, disk *protocols.Disk)
	// sent: a node sends a message.
	sent(s *Set, send protocols.Send)
	// stepped: a node has finished a step in which it noted or replied.
	stepped(s *Set, node protocols.NodeID)
}

// rule is a running invariant. Each invariant's type embeds it; it does nothing.
type rule struct{ finding verdict.Verdict }

func (r *rule) state() *rule { return r }

func (*rule) tell(*facts)                                     {}
func (*rule) strange(*Set, protocols.NodeID, int32)           {}
func (*rule) broadcast(*Set, int32)                           {}
func (*rule) grew(*Set, growth)                               {}
func (*rule) acknowledged(*Set)                               {}
func (*rule) leads(*Set, reign)                               {}
func (*rule) decides(*Set, protocols.NodeID, *protocols.Note) {}
func (*rule) struck(*Set)                                     {}
func (*rule) decided(*Set, *undertaking, fate, bool)          {}
func (*rule) lived(*Set, protocols.NodeID)                    {}
func (*rule) begins(protocols.Command)                        {}
func (r *rule) closed(*Set) verdict.Verdict                   { return r.finding }
func (*rule) noted(*Set, protocols.NodeID, *protocols.Note)   {}
func (*rule) booted(*Set, protocols.NodeID, *protocols.Disk)  {}
func (*rule) sent(*Set, protocols.Send)                       {}
func (*rule) stepped(*Set, protocols.NodeID)                  {}

// open tells whether the invariant still has to be checked; it counts the
// check.
func (r *rule) open() bool {
	r.finding.Exercised++
	return r.finding.Status != verdict.Violated
}

// violate records the first violation.
func (r *rule) violate(s *Set, witness string) {
	if r.finding.Status == verdict.Violated {
		return
	}
	r.finding.Status, r.finding.Detail = verdict.Violated, i18n.Plain(witness)
	r.finding.Step = s.step.Number
}
