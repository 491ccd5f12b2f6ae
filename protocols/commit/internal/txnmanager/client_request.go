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

// Errand is what a client has asked for, and what its coordinator has heard from the
// participants. The client must be told only what is certain.
type Errand struct {
	Client      protocols.ClientID
	Request     uint64
	Begun       time.Duration
	Parts       []resource.Part
	Conditional bool
	// Results are the parts' results, Earlier how many parts were carried out before.
	Results [][]kv.Result
	Earlier int
	// Refusal is what the client is told on abort. Silent: it must not be told anything,
	// because its request may have been carried out.
	Refusal string
	Silent  bool
}

// Answer is the outcome of a participant's commands.
type Answer struct {
	Results []kv.Result
	// Refusal is why it cannot be done, "" if it can.
	Refusal string
	// Earlier: the client's request was carried out before, and the answer is
	// the first one. Superseded: nobody waits for the answer any more.
	Earlier, Superseded bool
}

// Undertaking is the Value of the note Begun.
func (e *Errand) Undertaking() notes.TxnInfo {
	return notes.TxnInfo{Client: e.Client, Request: e.Request, Participants: resource.Nodes(e.Parts)}
}

// Mixed reports whether there are several participants, some of them read-only.
func (e *Errand) Mixed() bool {
	return len(e.Parts) > 1 && slices.ContainsFunc(e.Parts, func(p resource.Part) bool { return p.ReadsOnly() })
}

// PartOf returns the place of a participant's part, -1 if it has none.
func (e *Errand) PartOf(node protocols.NodeID) int {
	return slices.IndexFunc(e.Parts, func(p resource.Part) bool { return p.Node == node })
}

// RequestTo returns what one node is to do, which is nothing if it has no part.
func (e *Errand) RequestTo(id resource.ID, node protocols.NodeID) resource.Request {
	r := resource.Request{
		Transaction: id, Begun: e.Begun, Client: e.Client, Number: e.Request,
		Participants: resource.Nodes(e.Parts), Conditional: e.Conditional,
	}
	if at := e.PartOf(node); at >= 0 {
		r.Commands = e.Parts[at].Commands
	}
	return r
}

// Keep stores a part's answer for the client.
func (e *Errand) Keep(from protocols.NodeID, answer Answer) {
	if e.Results == nil {
		e.Results = make([][]kv.Result, len(e.Parts))
	}
	if at := e.PartOf(from); at >= 0 {
		e.Results[at] = answer.Results
	}
	if answer.Earlier {
		e.Earlier++
	}
	e.Silent = e.Silent || answer.Earlier || answer.Superseded
	e.Refusal = cmp.Or(e.Refusal, answer.Refusal)
}

// Tell tells the client what has become of its request, if that is known for sure.
func (e *Errand) Tell(decision resource.Decision, out *protocols.Effects) {
	switch {
	case e.Client == 0: // asked in an earlier life
	case decision == resource.Commit && !e.complete():
		// Another node finished it, and the node that knows the results has not been heard
		// from.
	case decision == resource.Commit || e.Earlier == len(e.Parts):
		out.Reply(e.Client, e.Request, e.Result())
	case !e.Silent:
		out.Refuse(e.Client, e.Request, cmp.Or(e.Refusal, protocols.Aborted))
	}
}

// Result is what the client is told if it is committed, nil as long as the results of
// some part are not known.
func (e *Errand) Result() protocols.Result {
	if !e.complete() {
		return nil
	}
	return resource.Join(e.Parts, e.Conditional, e.Results)
}

// complete reports whether the results of all parts are known.
func (e *Errand) complete() bool {
	return len(e.Parts) > 0 && len(e.Results) == len(e.Parts) && !slices.ContainsFunc(e.Results, func(r []kv.Result) bool { return r == nil })
}

// TellAlone tells the client what the only participant has done.
func (e *Errand) TellAlone(answer Answer, out *protocols.Effects) {
	switch {
	case answer.Superseded:
	case answer.Refusal != "":
		out.Refuse(e.Client, e.Request, answer.Refusal)
	default:
		out.Reply(e.Client, e.Request, resource.Join(e.Parts, e.Conditional, [][]kv.Result{answer.Results}))
	}
}
