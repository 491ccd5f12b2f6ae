package txnmanager

import (
	"cmp"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/notes"
)

// ClientRequest is a coordinator's record of a client's request and of the participants' answers.
// It determines what the client can safely be told.
type ClientRequest struct {
	// Client is the client that waits for the reply. It is 0 for a transaction that was recovered
	// from the disk.
	Client protocols.ClientID
	// Request is the number of the client's request.
	Request uint64
	// StartTime is the coordinator's clock reading when the transaction began.
	StartTime time.Duration
	// Parts holds the commands for each participant, in increasing order of node.
	Parts []resource.Part
	// Conditional is true if a failed condition aborts the transaction.
	Conditional bool
	// Results holds the results of each part, or nil for a part that has not answered.
	Results [][]kv.Result
	// Duplicates counts the participants that had already executed the request in another transaction.
	Duplicates int
	// Refusal is the first reason for a NO. The client receives it if the transaction aborts.
	Refusal string
	// MayHaveExecuted is true if another transaction may have executed the request. The client must
	// then not be refused.
	MayHaveExecuted bool
}

// Answer is a participant's report on the execution of its commands.
type Answer struct {
	// Results holds the result of each command. For a duplicate, it holds the original results.
	Results []kv.Result
	// Refusal is the reason why the commands could not be executed, or "".
	Refusal string
	// Duplicate is true if another transaction has already executed the same client request.
	Duplicate bool
	// Superseded is true if the client has made a later request, and no longer waits for this one.
	Superseded bool
}

// TxnInfo returns the Value for the note notes.TxnStarted.
func (e *ClientRequest) TxnInfo() notes.TxnInfo {
	return notes.TxnInfo{Client: e.Client, Request: e.Request, Participants: resource.Nodes(e.Parts)}
}

// NeedsExecuteRound reports whether all participants must execute before any is asked to vote. That
// is so if there are several and one is read-only, because a read-only participant releases its
// locks when it votes.
func (e *ClientRequest) NeedsExecuteRound() bool {
	return len(e.Parts) > 1 && slices.ContainsFunc(e.Parts, func(p resource.Part) bool { return p.IsReadOnly() })
}

// PartIndex returns the index of a node's part in Parts, or -1 if the node owns no key of the
// transaction.
func (e *ClientRequest) PartIndex(node protocols.NodeID) int {
	return slices.IndexFunc(e.Parts, func(p resource.Part) bool { return p.Node == node })
}

// RequestFor returns the request to send to a node. The request has no commands if the node owns no
// key of the transaction.
func (e *ClientRequest) RequestFor(id resource.ID, node protocols.NodeID) resource.Request {
	r := resource.Request{
		Transaction: id, StartTime: e.StartTime, Client: e.Client, RequestNumber: e.Request,
		Participants: resource.Nodes(e.Parts), Conditional: e.Conditional,
	}
	if at := e.PartIndex(node); at >= 0 {
		r.Commands = e.Parts[at].Commands
	}
	return r
}

// RecordAnswer stores a participant's answer for the reply to the client.
func (e *ClientRequest) RecordAnswer(from protocols.NodeID, answer Answer) {
	if e.Results == nil {
		e.Results = make([][]kv.Result, len(e.Parts))
	}
	if at := e.PartIndex(from); at >= 0 {
		e.Results[at] = answer.Results
	}
	if answer.Duplicate {
		e.Duplicates++
	}
	e.MayHaveExecuted = e.MayHaveExecuted || answer.Duplicate || answer.Superseded
	e.Refusal = cmp.Or(e.Refusal, answer.Refusal)
}

// Reply sends the client the result or the refusal that follows from the decision. It sends nothing
// if the results are incomplete, or if the request may have been executed by another transaction.
func (e *ClientRequest) Reply(decision resource.Decision, out *protocols.Effects) {
	switch {
	case e.Client == 0: // The request was made before the node restarted.
	case decision == resource.Commit && !e.hasAllResults():
		// Another node finished the transaction, and some results never reached this one.
	case decision == resource.Commit || e.Duplicates == len(e.Parts):
		out.Reply(e.Client, e.Request, e.Result())
	case !e.MayHaveExecuted:
		out.Refuse(e.Client, e.Request, cmp.Or(e.Refusal, protocols.Aborted))
	}
}

// Result returns the client's result for the case that the transaction commits. It returns nil
// while the results of any part are unknown.
func (e *ClientRequest) Result() protocols.Result {
	if !e.hasAllResults() {
		return nil
	}
	return resource.Join(e.Parts, e.Conditional, e.Results)
}

// hasAllResults reports whether the results of all parts are known.
func (e *ClientRequest) hasAllResults() bool {
	return len(e.Parts) > 0 && len(e.Results) == len(e.Parts) && !slices.ContainsFunc(e.Results, func(r []kv.Result) bool { return r == nil })
}

// ReplyOnePhase passes the answer of the transaction's only participant on to the client, unless
// the request is superseded.
func (e *ClientRequest) ReplyOnePhase(answer Answer, out *protocols.Effects) {
	switch {
	case answer.Superseded:
	case answer.Refusal != "":
		out.Refuse(e.Client, e.Request, answer.Refusal)
	default:
		out.Reply(e.Client, e.Request, resource.Join(e.Parts, e.Conditional, [][]kv.Result{answer.Results}))
	}
}
