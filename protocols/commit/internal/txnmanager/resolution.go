package txnmanager

import (
	"cmp"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
)

// A participant resolves a transaction in doubt by asking every node that may know the outcome. Those answer with
// the commit protocol's own messages, so the outcome is applied in the usual way. Only if that fails, and the
// operator has consented, does the participant guess: see resource.Heuristic.

// Resolution is a participant's volatile state while it resolves a transaction.
type Resolution struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Client is the operator who waits for the result, or 0 if the parameter "resolve" has begun the resolution.
	Client protocols.ClientID
	// Request is the number of the operator's request.
	Request uint64
	// Guess is the decision to apply if no node knows the outcome, or Undecided.
	Guess resource.Decision
	// Rounds is how often the other nodes have been asked.
	Rounds int
	// Silent lists those that have not answered.
	Silent []protocols.NodeID
	// PeerGuess is another participant's guess that differs from Guess, or Undecided.
	PeerGuess resource.Decision
	// IsRepetition is true if another participant has made the same guess.
	IsRepetition bool
}

// objection returns the decision that the guess contradicts, or Undecided if it may be made. That is the outcome if the
// node's own log proves it, and otherwise another participant's guess. Once both guesses have been made, neither is
// refused, or the keys would stay locked for good.
func (r *Resolution) objection(p Protocol) resource.Decision {
	switch outcome, isCertain := p.Tentative(r.Transaction); {
	case isCertain && outcome != r.Guess:
		return outcome
	case isCertain || r.IsRepetition:
		return resource.Undecided
	}
	return r.PeerGuess
}

// TransactionID returns the ID of the transaction. It implements Keyed.
func (r Resolution) TransactionID() resource.ID { return r.Transaction }

// AskOutcome asks a node to tell the sender the outcome of a transaction, if it knows that or can bring it about.
type AskOutcome struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
}

// AskOutcomeReply confirms that AskOutcome has arrived. The outcome travels separately, and may have to wait for an fsync.
type AskOutcomeReply struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Guess is the sender's heuristic decision, or Undecided.
	Guess resource.Decision
}

const (
	// timerResolve ends a round of AskOutcome. Its key is the transaction.
	timerResolve = "resolve"
	// resolutionRounds is how often a participant asks, a timeout apart, before it gives up or guesses.
	resolutionRounds = 3
	// These tags accompany the log records of guesses and of forgotten damage.
	reasonGuessCommit, reasonGuessAbort, reasonForgotten = "guess-commit", "guess-abort", "forgotten"
	// These are the values of the parameter "resolve", besides the two decisions.
	resolveOff, resolveAsk = "off", "ask"
)

// resolveParameter describes the parameter that stands in for an operator, so that simulated runs reach resolutions.
func resolveParameter() protocols.Parameter {
	return protocols.Parameter{
		Name: "resolve", Default: resolveOff, Choices: []string{resolveOff, resolveAsk, protocols.Commit, protocols.Abort},
		Help: "whether a participant that times out in doubt does what `cluster resolve` does: only ask the other nodes, or then guess, which may be wrong",
	}
}

// isInDoubt reports whether the transaction is prepared here and holds its locks while it waits for other nodes.
func (s *Site) isInDoubt(id resource.ID) bool {
	branch := s.Store.Branches[id]
	return branch.Prepared && len(branch.Participants) > 1 && !s.Store.HasGuessed(id)
}

// DescribeInDoubt implements protocols.Resolver for the protocol p.
func (s *Site) DescribeInDoubt(p Protocol) (list []protocols.InDoubt) {
	if s.Halted {
		return nil
	}
	for _, branch := range s.Store.PreparedBranches() {
		if id := branch.Transaction; s.isInDoubt(id) {
			keys := slices.Concat(branch.Exclusive, branch.Shared)
			tentative, isCertain := p.Tentative(id)
			list = append(list, protocols.InDoubt{
				Transaction: uint64(id), Keys: keys, WaitsFor: s.Others(p.Deciders(id)), Tentative: string(tentative), IsCertain: isCertain,
			})
		}
	}
	for _, h := range s.Store.SortedHeuristics() {
		entry := protocols.InDoubt{Transaction: uint64(h.Transaction), Keys: h.Keys, Guess: string(h.Local), Outcome: string(h.Global)}
		if !h.IsDamaged() {
			entry.WaitsFor = s.Others(p.Deciders(h.Transaction))
		}
		list = append(list, entry)
	}
	slices.SortFunc(list, func(a, b protocols.InDoubt) int { return cmp.Compare(a.Transaction, b.Transaction) })
	return list
}

// OnStalled must be called when a participant has waited too long for the next step of a transaction.
func (s *Site) OnStalled(p Protocol, id resource.ID, out *protocols.Effects) {
	s.Store.MarkStalled(id)
	if s.AutoResolve == resolveOff || !s.isInDoubt(id) || s.Resolutions.Find(id) != nil {
		return
	}
	s.onResolve(p, 0, 0, protocols.Resolve{Transaction: uint64(id), Guess: s.AutoResolve}, out)
}

// onResolve handles an operator's command.
func (s *Site) onResolve(p Protocol, client protocols.ClientID, request uint64, c protocols.Resolve, out *protocols.Effects) {
	id := resource.ID(c.Transaction)
	running := s.Resolutions.Find(id)
	switch {
	case running != nil && running.Client != 0:
		out.Refuse(client, request, protocols.Conflict)
	case c.Forget && s.Store.Heuristics[id].IsDamaged():
		delete(s.Store.Heuristics, id) // If a crash loses the record, the damage is only reported again.
		s.Journal.Force(resource.DamageForgotten{Transaction: id}, id, reasonForgotten, out)
		out.Reply(client, request, protocols.Resolution{Status: protocols.DamageForgotten})
	case c.Forget || !s.isInDoubt(id):
		out.Reply(client, request, s.resultOf(p, &Resolution{Transaction: id}))
	default:
		s.Resolutions.Remove(id)
		r := s.Resolutions.Add(Resolution{Transaction: id, Client: client, Request: request, Silent: s.Others(p.Witnesses(id))})
		if guess := resource.Decision(c.Guess); guess.IsFinal() {
			r.Guess = guess
		}
		s.onResolveTimer(p, id, out)
	}
}

// onResolveTimer asks the other nodes again, or guesses or gives up after the last round.
func (s *Site) onResolveTimer(p Protocol, id resource.ID, out *protocols.Effects) {
	r := s.Resolutions.Find(id)
	switch {
	case r == nil:
		return
	case r.Rounds < resolutionRounds:
		r.Rounds++
		s.AskWitnesses(p, id, out)
	case r.Guess != resource.Undecided && r.objection(p) == resource.Undecided:
		s.Guess(id, r.Guess, out)
	case !s.IsGuessing(id):
		s.endResolution(p, r, out)
		return
	}
	out.SetTimer(TimerOf(timerResolve, id), s.Limits.Timeout, s.Limits.Timeout)
}

// AskWitnesses asks all nodes that may know the outcome of a transaction.
func (s *Site) AskWitnesses(p Protocol, id resource.ID, out *protocols.Effects) {
	for _, node := range s.Others(p.Witnesses(id)) {
		out.Send(node, AskOutcome{Transaction: id})
	}
}

// onAskOutcome answers a participant that resolves a transaction.
func (s *Site) onAskOutcome(p Protocol, from protocols.NodeID, m AskOutcome, out *protocols.Effects) {
	p.TellOutcome(from, m.Transaction, out)
	out.Send(from, AskOutcomeReply{Transaction: m.Transaction, Guess: s.Store.Heuristics[m.Transaction].Local})
}

// onAskOutcomeReply records that a node is reachable. Opposite guesses would break atomicity whatever the outcome is.
func (s *Site) onAskOutcomeReply(from protocols.NodeID, m AskOutcomeReply) {
	r := s.Resolutions.Find(m.Transaction)
	if r == nil {
		return
	}
	r.Silent = slices.DeleteFunc(r.Silent, func(node protocols.NodeID) bool { return node == from })
	switch {
	case !m.Guess.IsFinal():
	case m.Guess == r.Guess:
		r.IsRepetition = true
	default:
		r.PeerGuess = m.Guess
	}
}

// endResolutions ends the resolutions whose transactions are no longer in doubt.
func (s *Site) endResolutions(p Protocol, out *protocols.Effects) {
	for i := len(s.Resolutions) - 1; i >= 0; i-- {
		if r := &s.Resolutions[i]; !s.isInDoubt(r.Transaction) {
			s.endResolution(p, r, out)
		}
	}
}

// endResolution replies to the operator, and discards r.
func (s *Site) endResolution(p Protocol, r *Resolution, out *protocols.Effects) {
	if r.Client != 0 {
		out.Reply(r.Client, r.Request, s.resultOf(p, r))
	}
	s.Resolutions.RemoveAndCancel(r.Transaction, timerResolve, out)
}

// resultOf says what has become of r's transaction.
func (s *Site) resultOf(p Protocol, r *Resolution) protocols.Resolution {
	h, hasGuessed := s.Store.Heuristics[r.Transaction]
	switch {
	case hasGuessed && !h.IsDamaged():
		return protocols.Resolution{Status: protocols.Guessed, Decision: string(h.Local), Silent: r.Silent}
	case !s.isInDoubt(r.Transaction):
		outcome, _ := s.Store.IsFinished(r.Transaction)
		return protocols.Resolution{Status: protocols.NotInDoubt, Decision: string(cmp.Or(h.Global, outcome))}
	case r.Guess != resource.Undecided && r.objection(p) != resource.Undecided:
		return protocols.Resolution{Status: protocols.GuessRefused, Decision: string(r.objection(p)), Silent: r.Silent}
	}
	return protocols.Resolution{Status: protocols.StillInDoubt, Silent: r.Silent}
}

// Guess force-writes a heuristic decision on a transaction in doubt, which keeps its locks until that is durable.
// It does nothing while another record of the transaction is being written, because that may be the outcome.
func (s *Site) Guess(id resource.ID, guess resource.Decision, out *protocols.Effects) {
	if s.Journal.IsForcing(id) || !s.isInDoubt(id) {
		return
	}
	reason := reasonGuessAbort
	if guess == resource.Commit {
		reason = reasonGuessCommit
	}
	s.Journal.Force(resource.Resolved{Transaction: id, Decision: guess, Heuristic: true}, id, reason, out)
}

// IsGuessing reports whether a guess on the transaction is being written. The outcome must not be applied before
// the guess then, because recovery applies them in the order of the log.
func (s *Site) IsGuessing(id resource.ID) bool {
	return s.Journal.IsForcing(id, reasonGuessCommit, reasonGuessAbort)
}

// onGuessForced applies a guess that has become durable.
func (s *Site) onGuessForced(id resource.ID, guess resource.Decision, out *protocols.Effects) {
	protocols.Assert(s.isInDoubt(id), "a guess is applied before the outcome")
	s.Store.ApplyGuess(id, guess)
	noteGuess(id, guess, out)
}

// noteGuess reports a heuristic decision to the trace and the checkers.
func noteGuess(id resource.ID, guess resource.Decision, out *protocols.Effects) {
	Note(protocols.Heuristic, id, string(guess), out)
	NoteDecision(id, guess, out)
}

// NoteDamage reports that this participant's guess was wrong, if it was. It must be called once the outcome is durable.
func (s *Site) NoteDamage(id resource.ID, out *protocols.Effects) {
	if h := s.Store.Heuristics[id]; h.IsDamaged() {
		Note(protocols.HeuristicDamage, id, string(h.Global), out)
	}
}

// NoteOutcome reports that this participant has applied the outcome, or else that its guess was wrong.
func (s *Site) NoteOutcome(id resource.ID, outcome resource.Decision, out *protocols.Effects) {
	if !s.Store.Heuristics[id].IsDamaged() {
		NoteDecision(id, outcome, out)
	}
	s.NoteDamage(id, out)
}

// noteRecoveredGuesses reports the guesses on disk again, because the node may have crashed before it did.
func (s *Site) noteRecoveredGuesses(out *protocols.Effects) {
	for _, h := range s.Store.SortedHeuristics() {
		noteGuess(h.Transaction, h.Local, out)
		s.NoteDamage(h.Transaction, out)
	}
}
