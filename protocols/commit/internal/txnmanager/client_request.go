package txnmanager

import (
	"cmp"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/kv"
)

// ClientRequest is a coordinator's record of a client's request and of the participants' answers.
// The reply to the client is built from it.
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
	// Conditional is true if the whole transaction aborts when the condition of one command, such
	// as an expected value, fails.
	Conditional bool
	// Results holds each participant's results in the order of Parts, or nil for one that has not
	// answered.
	Results [][]kv.Result
	// Duplicates counts the participants that had already executed the request in another transaction.
	Duplicates int
	// Refusal is the reason given by the first participant that voted NO. The client receives it if
	// the transaction aborts.
	Refusal string
	// MayHaveExecuted is true if another transaction, begun for an earlier copy of this client
	// request, may have executed it. The client must then not be told that the request failed.
	MayHaveExecuted bool
	// Incarnations holds each participant's Executed.Incarnation in the order of Parts. It is nil before the first.
	Incarnations []uint64
	// OriginalReply is the result of an earlier transaction for the same request, if a participant has reported it.
	OriginalReply protocols.Result
	// Priority is the transaction's resource.Request.Priority.
	Priority int
}

// Answer is what a participant in a distributed transaction tells the coordinator after trying to
// execute its share of the transaction's key-value commands.
type Answer struct {
	// Results holds the result of each command. For a duplicate, it holds the original results.
	Results []kv.Result
	// Refusal is the reason why the commands could not be executed, or "".
	Refusal string
	// Duplicate is true if another transaction has already executed the same client request.
	Duplicate bool
	// Superseded is true if the client has made a later request, and no longer waits for this one.
	Superseded bool
	// Reply is the client's whole original result, for a duplicate of a transaction with a read-only participant.
	// It also carries the result of a kv.ReadCopy.
	Reply protocols.Result
}

// NeedsExecuteRound reports whether the coordinator needs an extra round before the vote, in which
// all participants execute their commands and take their locks. It does if one of several
// participants is read-only. Such a participant releases its locks when it votes, and two-phase
// locking forbids that while others are still taking theirs.
func (c *ClientRequest) NeedsExecuteRound() bool {
	return len(c.Parts) > 1 && slices.ContainsFunc(c.Parts, func(p resource.Part) bool { return p.IsReadOnly() })
}

// PartIndex returns the index in c.Parts of the commands for the given node, or -1 if the node owns
// no key of the transaction.
func (c *ClientRequest) PartIndex(node protocols.NodeID) int {
	return slices.IndexFunc(c.Parts, func(p resource.Part) bool { return p.Node == node })
}

// RequestFor builds the coordinator's request to one participant (node) in the transaction with the
// given ID. The request holds the client's commands on the keys that this participant owns, and
// none if it owns no key of the transaction.
func (c *ClientRequest) RequestFor(id resource.ID, node protocols.NodeID) resource.Request {
	r := resource.Request{
		Transaction: id, StartTime: c.StartTime, Client: c.Client, RequestNumber: c.Request,
		Participants: resource.Nodes(c.Parts), Conditional: c.Conditional, Priority: c.Priority,
	}
	if at := c.PartIndex(node); at >= 0 {
		r.Commands, r.Restore = c.Parts[at].Commands, c.Parts[at].Restore
		if c.Incarnations != nil {
			r.Incarnation = c.Incarnations[at]
			if !r.IsReadOnly() {
				r.Reply = c.resultToKeep()
			}
		}
	}
	return r
}

// resultToKeep returns the result with which a retry is to be answered, or nil if that is not known yet.
func (c *ClientRequest) resultToKeep() protocols.Result {
	result := c.Result()
	if kv.SizeOf(result) > kv.MaxCachedResult {
		return kv.Result{Error: kv.ResultTooLarge}
	}
	return result
}

// RecordExecuted stores a participant's response to Execute.
func (c *ClientRequest) RecordExecuted(from protocols.NodeID, m Executed) {
	c.RecordAnswer(from, m.Answer)
	if c.Incarnations == nil {
		c.Incarnations = make([]uint64, len(c.Parts))
	}
	if at := c.PartIndex(from); at >= 0 {
		c.Incarnations[at] = m.Incarnation
	}
}

// RecordAnswer stores a participant's results or refusal, from which the reply to the client is
// built later.
func (c *ClientRequest) RecordAnswer(from protocols.NodeID, answer Answer) {
	if c.Results == nil {
		c.Results = make([][]kv.Result, len(c.Parts))
	}
	if at := c.PartIndex(from); at >= 0 {
		c.Results[at] = answer.Results
	}
	if answer.Duplicate {
		c.Duplicates++
	}
	if answer.Reply != nil {
		c.OriginalReply = answer.Reply
	}
	c.MayHaveExecuted = c.MayHaveExecuted || answer.Duplicate || answer.Superseded
	c.Refusal = cmp.Or(c.Refusal, answer.Refusal)
}

// Reply tells the client the outcome of its transaction: the result after a commit, or a refusal
// after an abort. In two cases nothing is sent, and the client's outcome stays unknown. One is a
// commit for which some participant's results are missing. The other is an abort of a retried
// request whose earlier attempt may have been executed.
func (c *ClientRequest) Reply(decision resource.Decision, out *protocols.Effects) {
	switch {
	case c.Client == 0: // The request was made before the node restarted.
	case c.OriginalReply != nil:
		out.Reply(c.Client, c.Request, c.OriginalReply)
	case decision == resource.Commit && !c.HasAllResults():
		// Another node finished the transaction, and some results never reached this one.
	case decision == resource.Commit || c.Duplicates == len(c.Parts):
		out.Reply(c.Client, c.Request, c.Result())
	case !c.MayHaveExecuted:
		out.Refuse(c.Client, c.Request, cmp.Or(c.Refusal, protocols.Aborted))
	}
}

// Result returns the result to send to the client if the transaction commits. It returns nil as
// long as some participant has not reported the results of its commands.
func (c *ClientRequest) Result() protocols.Result {
	if !c.HasAllResults() {
		return nil
	}
	return resource.Join(c.Parts, c.Conditional, c.Results)
}

// HasAllResults reports whether the results of all participants are known.
func (c *ClientRequest) HasAllResults() bool {
	return len(c.Parts) > 0 && slices.EqualFunc(c.Parts, c.Results, areResultsOf)
}

// areResultsOf reports whether results has a result for each command of part.
func areResultsOf(part resource.Part, results []kv.Result) bool {
	return results != nil && len(results) >= len(part.Commands)
}

// ReplyOnePhase replies to the client of a transaction that has only one participant, and so needs
// no vote. answer holds that participant's results or its refusal. Nothing is sent if the client
// has since made a later request.
func (c *ClientRequest) ReplyOnePhase(answer Answer, out *protocols.Effects) {
	switch {
	case answer.Superseded:
	case answer.Refusal != "":
		out.Refuse(c.Client, c.Request, answer.Refusal)
	case answer.Reply != nil:
		out.Reply(c.Client, c.Request, answer.Reply)
	case areResultsOf(c.Parts[0], answer.Results):
		out.Reply(c.Client, c.Request, resource.Join(c.Parts, c.Conditional, [][]kv.Result{answer.Results}))
	}
}
