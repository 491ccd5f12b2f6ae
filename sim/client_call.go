package sim

import (
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/support/box"
)

// invoke makes a simulated client start the next of its planned operations, by sending the request
// to a node.
func (w *World) invoke(id protocols.ClientID, step *Step) {
	client := w.client(id)
	if client.Open || client.Next >= len(client.Script) {
		return
	}
	client.Next++
	client.Open, client.Attempt, client.Unknown = true, 0, false
	if client.Pool != 0 {
		client.First = w.preferredContact(client)
	}
	step.Done = true
	w.sendRequest(client, step)
	step.Client.Invoked = true
}

// sendRequest sends the client's current operation to the next node in client.Contacts. A retry
// carries the same request number, so that the nodes can recognize it.
func (w *World) sendRequest(client *Client, step *Step) {
	operation := client.Script[client.Next-1]
	client.Attempt++
	node := w.contact(client)
	w.LastCall++
	client.Call = w.LastCall
	w.Calls = append(w.Calls, Call{
		ID: w.LastCall, Client: client.ID, Request: uint64(client.Next), Node: node, Command: operation.Command,
	})
	step.Calls = append(step.Calls, w.LastCall)
	step.Client = ClientStep{Client: client.ID, Operation: operation.Number, Node: node, Command: operation.Command}
}

// arrive delivers the client request with the given ID to its node or, if the node has answered,
// the reply to the client. If a partition separates the client from the node, the message is lost
// instead.
func (w *World) arrive(id uint64, step *Step) {
	at := w.callIndex(id)
	if at < 0 || (w.Calls[at].Waiting && !w.Calls[at].Answered) {
		return
	}
	call := &w.Calls[at]
	client := w.client(call.Client)
	machine := w.machine(call.Node)
	if call.Answered {
		arrived := *call
		w.Calls = slices.Delete(w.Calls, at, at+1)
		step.Done = true
		if !w.reaches(arrived.Node, client.Place) {
			step.Lost = 1
			return
		}
		w.deliverReply(client, arrived, step)
		return
	}
	if !w.reaches(client.Place, call.Node) {
		w.Calls = slices.Delete(w.Calls, at, at+1)
		step.Done, step.Lost = true, 1
		return
	}
	if machine.Up && machine.Paused {
		return
	}
	step.Done = true
	if !machine.Up {
		call.Answered, call.Refusal = true, Crashed
		step.Calls = append(step.Calls, call.ID)
		return
	}
	if w.lacksRoomFor(call) {
		call.Answered, call.Refusal = true, protocols.Busy
		step.Calls = append(step.Calls, call.ID)
		return
	}
	event := box.New(&w.events.requested, protocols.Requested{Client: call.Client, Request: call.Request, Command: call.Command})
	if call.Waiting = client.Open && client.Call == id; !call.Waiting {
		w.Calls = slices.Delete(w.Calls, at, at+1) // The client has given up, but the node still gets the request.
	}
	w.handle(machine, event, step)
}

// lacksRoomFor reports whether the node of a call has reached protocols.Lab.MaxWaitingRequests.
func (w *World) lacksRoomFor(call *Call) bool {
	room := w.setup.Protocol.Lab.MaxWaitingRequests
	if room == 0 || len(w.Calls) <= room || int(call.Node) > w.setup.Servers() || IsAdminCommand(call.Command) {
		return false
	}
	for i := range w.Calls {
		if other := &w.Calls[i]; other.Node == call.Node && other.Waiting && !other.Answered {
			room--
		}
	}
	return room <= 0
}

// lose drops a client's request, or the reply to it, in transit. The client is not notified and
// waits until its timeout.
func (w *World) lose(id uint64, step *Step) {
	if at := w.callIndex(id); at >= 0 && (w.Calls[at].Answered || !w.Calls[at].Waiting) {
		w.Calls = slices.Delete(w.Calls, at, at+1)
		step.Done, step.Lost = true, 1
	}
}

// receiver returns the node to which the client request with the given ID was sent, or 0 if the
// request has been answered or is no longer pending.
func (w *World) receiver(id uint64) protocols.NodeID {
	if at := w.callIndex(id); at >= 0 && !w.Calls[at].Answered {
		return w.Calls[at].Node
	}
	return 0
}

// callIndex returns the index in w.Calls of the client request with the given ID, or -1 if that
// request is no longer pending.
func (w *World) callIndex(id uint64) int {
	for i := range w.Calls {
		if w.Calls[i].ID == id {
			return i
		}
	}
	return -1
}

// reaches reports whether the simulated network lets a client's request or its reply travel from
// one node to another. For the client's end, the caller passes the node next to which the client
// runs, or 0 if no partition affects the client.
func (w *World) reaches(from, to protocols.NodeID) bool {
	return from == to || from == 0 || to == 0 || w.Network.Reachable(from, to)
}

// reply sends a node's reply on its way to the client, unless the client has stopped waiting for
// this node to answer that request.
func (w *World) reply(node protocols.NodeID, e protocols.Reply, step *Step) {
	for i := range w.Calls {
		call := &w.Calls[i]
		if call.Client == e.Client && call.Request == e.Request && call.Node == node && call.Waiting && !call.Answered {
			call.Answered, call.Result, call.Refusal = true, e.Result, e.Refusal
			step.Calls = append(step.Calls, call.ID)
		}
	}
}

// deliverReply passes a node's reply to its client, which ends the operation or, after a refusal,
// retries it. A reply to any but the client's latest attempt is ignored, because the client has
// closed that connection.
func (w *World) deliverReply(client *Client, call Call, step *Step) {
	if !client.Open || client.Call != call.ID {
		return
	}
	if call.Refusal == "" {
		if client.Pool != 0 && client.Unknown {
			w.client(client.Pool).Preferred = call.Node
		}
		w.finish(client, OK, step)
		step.Client.Result = call.Result
		return
	}
	if client.IsFinalReader && call.Refusal == protocols.Unsupported { // No later round would fare better.
		w.finish(client, Fail, step)
		step.Client.Reason = call.Refusal
		return
	}
	if client.Attempt%len(client.Contacts) == 0 && client.hasRoundsLeft() {
		return // The timeout begins the next round.
	}
	client.Unknown = client.Unknown || call.Broken || strings.HasPrefix(call.Refusal, protocols.Indefinite)
	w.retry(client, call.Refusal, step)
}

// expire executes the simulated event c, in which a client's request times out, and records what
// happens in step. The client retries at another node or, if it has none left to try, gives up
// without knowing the outcome.
func (w *World) expire(c Choice, step *Step) {
	client := w.client(c.Client)
	if !client.Open || client.Call != c.ID {
		return
	}
	step.Done = true
	client.Unknown = true
	if client.Pool != 0 {
		w.leaveSilentNode(client)
	}
	w.Calls = slices.DeleteFunc(w.Calls, func(call Call) bool {
		return call.ID == c.ID && (call.Waiting || call.Answered)
	})
	w.retry(client, TimedOut, step)
}

// retry resends a client's current operation, which has just failed for the given reason, to the
// next node that the client has not tried. If none is left, the operation ends: as failed if every
// attempt definitely failed, and otherwise with an unknown outcome.
func (w *World) retry(client *Client, reason string, step *Step) {
	if client.IsFinalReader && reason == TimedOut && w.contact(client) == client.Contacts[0] && !w.Setup().Capabilities().SilentReferrals {
		client.Attempt += len(client.Contacts) - 1 // A silent node has not referred the reader to the others.
	}
	if client.hasRoundsLeft() {
		// The read gets a new number, because a node need not answer the same request twice. Other worlds share the script.
		client.Script = slices.Concat(client.Script[:client.Next], client.Script[client.Next-1:])
		client.Next++
	}
	mayRepeat := !client.Unknown || !client.RetriesOnlyRefusals
	if client.hasRoundsLeft() || client.Attempt < len(client.Contacts) && mayRepeat {
		w.sendRequest(client, step)
		return
	}
	if client.IsFinalReader {
		client.Script = client.Script[:client.Next]
	}
	outcome := Fail
	if client.Unknown {
		outcome = Info
	}
	w.finish(client, outcome, step)
	step.Client.Reason = reason
}

// finish ends the client's current operation with the given outcome, and records that in step.
func (w *World) finish(client *Client, outcome Outcome, step *Step) {
	operation := client.Script[client.Next-1]
	client.skipOverdue(w.Now)
	client.Open = false
	step.Client = ClientStep{
		Client: client.ID, Operation: operation.Number, Node: w.contact(client), Command: operation.Command,
		Returned: true, Outcome: outcome,
	}
}

// contact returns the node to which the client sent its latest request.
func (w *World) contact(client *Client) protocols.NodeID {
	return client.Contacts[(client.First+client.Attempt-1)%len(client.Contacts)]
}

// preferredContact returns the index in Contacts at which a client with a pool begins its next operation.
func (w *World) preferredContact(client *Client) int {
	return max(0, slices.Index(client.Contacts, w.client(client.Pool).Preferred))
}

// leaveSilentNode moves a client's pool on to the next node, unless it has already left the one that has not answered.
func (w *World) leaveSilentNode(client *Client) {
	if at := w.preferredContact(client); client.Contacts[at] == w.contact(client) {
		w.client(client.Pool).Preferred = client.Contacts[(at+1)%len(client.Contacts)]
	}
}
