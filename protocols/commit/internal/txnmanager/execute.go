package txnmanager

import (
	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/i18n"
)

// This file holds the execute phase, with which all three protocols begin. A transaction with one
// participant consists of this phase alone (Perform, Performed). If one of several participants is
// read-only, all of them execute before the vote (Execute, Executed). Otherwise the protocol's own
// request for votes carries the commands.

// Perform asks a transaction's only participant to execute and commit in one phase.
type Perform ExecuteRequest

// Execute asks a participant to execute its part of a transaction and keep the locks, without
// voting yet. It is sent only if one of several participants is read-only. A read-only participant
// releases its locks when it votes, so all participants must take their locks first.
type Execute ExecuteRequest

// Executed tells the coordinator that a participant has executed its part of a transaction and
// holds its locks, or why it could not. It answers Execute, and is not yet a vote.
type Executed Response

// Performed tells the coordinator the outcome of a transaction that its only participant has
// committed or aborted in one phase. It answers Perform.
type Performed struct {
	// Transaction identifies the transaction.
	Transaction resource.ID
	// Answer holds the results of the commands, or the reason why the transaction aborted.
	Answer Answer
	// Logged is true if the participant says that it has written the transaction's outcome to its
	// disk. It is false, for example, if the transaction only read or the request was a duplicate.
	Logged bool
}

// CheckDurable verifies that durable, the fsynced part of the sender's disk, holds the one-phase
// commit or abort that m reports. It checks nothing unless m.Logged is true. It returns a
// description of what is missing, or an empty text.
func (m Performed) CheckDurable(durable protocols.Disk) i18n.Message {
	switch {
	case !m.Logged:
		return i18n.Message{}
	case m.Answer.Refusal != "":
		return CheckResolved(durable, m.Transaction, resource.Abort)
	}
	return CheckResolved(durable, m.Transaction, resource.Commit)
}

// Types returns the messages and log records that all three commit protocols use, by their names on
// the wire and on disk.
func Types() protocols.Types {
	return resource.Types().With(protocols.Types{
		"txnmanager.Perform":         Perform{},
		"txnmanager.Performed":       Performed{},
		"txnmanager.Execute":         Execute{},
		"txnmanager.Executed":        Executed{},
		"txnmanager.Probe":           Probe{},
		"txnmanager.ProbeReply":      ProbeReply{},
		"txnmanager.AskOutcome":      AskOutcome{},
		"txnmanager.AskOutcomeReply": AskOutcomeReply{},
	})
}

// NewResponse returns a participant's response for a transaction whose execution gave the result r.
func NewResponse(id resource.ID, r resource.ExecResult) Response {
	answer := Answer{Results: r.Results, Refusal: r.Refusal, Duplicate: r.Duplicate, Superseded: r.Superseded, Reply: r.Reply}
	return Response{Transaction: id, Vote: r.Vote, Answer: answer}
}

// AbortedAnswer returns the answer to r if its transaction has already aborted here. If that was because r is a retry,
// the coordinator must learn so even though the first answer was lost.
func (s *Site) AbortedAnswer(r *resource.Request) Answer {
	original, _ := s.Store.CheckDuplicate(r)
	answer := NewResponse(r.Transaction, original).Answer
	answer.Refusal = protocols.Aborted
	return answer
}

// NoteStarted reports to the trace and the checkers that a coordinator has begun a transaction for
// a client's request.
func NoteStarted(id resource.ID, request *ClientRequest, out *protocols.Effects) {
	info := protocols.TxnInfo{Client: request.Client, Request: request.Request, Participants: resource.Nodes(request.Parts)}
	out.Note(protocols.Note{Kind: protocols.TxnStarted, Slot: uint64(id), Value: info})
}

// ExecutePhase returns the coordinator's first phase for a transaction that does not begin with a
// vote. With a single participant, that phase is Performing (one-phase commit). With several, one
// of which is read-only, the phase is Executing, in which all participants take their locks before
// any of them votes. Every other transaction begins with a vote, and the second result is then
// false.
func (l *LeaderState) ExecutePhase() (Phase, bool) {
	switch {
	case len(l.ClientRequest.Parts) == 1:
		return Performing, true
	case l.ClientRequest.NeedsExecuteRound():
		return Executing, true
	}
	return "", false
}

// ExecuteMessage returns the message that asks participant to execute its commands: Perform for a
// one-phase commit, and Execute otherwise. watermark covers this coordinator's finished transactions.
func (l *LeaderState) ExecuteMessage(participant protocols.NodeID, watermark resource.Watermark) protocols.Message {
	m := ExecuteRequest{Request: l.ClientRequest.RequestFor(l.Transaction, participant), Watermark: watermark.Below, AboveWatermark: watermark.Above}
	if l.Phase == Performing {
		return Perform(m)
	}
	return Execute(m)
}

// Progress says what a transaction's coordinator must do after a participant's response: keep
// waiting, abort, or proceed because all participants have succeeded.
type Progress int

// These are the ways in which a coordinator can go on after a participant's response.
const (
	// KeepWaiting means that more responses are needed.
	KeepWaiting Progress = iota
	// MustAbort means that a participant has refused, or that the client's request is a duplicate.
	MustAbort
	// AllSucceeded means that all participants have responded successfully.
	AllSucceeded
)

// RecordExecuted records m, in which a participant reports whether it could execute its commands.
// The result tells the coordinator to keep waiting, to abort, or that all participants have
// succeeded. A message that the coordinator is not waiting for is ignored.
func (l *LeaderState) RecordExecuted(from protocols.NodeID, m Executed) Progress {
	if l.Phase != Executing || !l.MarkAnswered(from) {
		return KeepWaiting
	}
	l.ClientRequest.RecordExecuted(from, m)
	return l.ProgressAfter(Response(m))
}

// ProgressAfter returns whether the coordinator must keep waiting, abort or proceed, now that it
// has recorded the participant's response r. A NO normally aborts the transaction at once. If the
// NO only says that the client's request was executed before, the coordinator first waits for all
// responses, to collect the original results for the client, unless that NO has them all.
func (l *LeaderState) ProgressAfter(r Response) Progress {
	switch {
	case r.Vote == resource.No && (!r.Answer.Duplicate || r.Answer.Reply != nil):
		return MustAbort
	case len(l.Unanswered) > 0:
		return KeepWaiting
	case l.ClientRequest.Duplicates > 0:
		return MustAbort
	}
	return AllSucceeded
}
