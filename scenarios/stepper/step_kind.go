package stepper

import (
	"cmp"
	"slices"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// StepKind classifies the steps of a run, for example as the receipt of a message or as a crash.
// Each kind has its own symbol in the space-time diagram.
type StepKind string

// The kinds of step in a run. The legend of the space-time diagram explains each with the
// translatable text whose ID is "stepper.legend." followed by the constant's value.
const (
	StepReceive    StepKind = "receive"    // A node receives a message, or learns of a broken connection.
	StepTimer      StepKind = "timer"      // A timer fires.
	StepFsync      StepKind = "fsync"      // An fsync completes.
	StepStart      StepKind = "start"      // A node starts or restarts.
	StepCrash      StepKind = "crash"      // A node crashes.
	StepPause      StepKind = "pause"      // A node is paused.
	StepResume     StepKind = "resume"     // A paused node resumes.
	StepInvoke     StepKind = "invoke"     // A client begins an operation, or retries at another node.
	StepRequest    StepKind = "request"    // A client's request reaches a node.
	StepResponse   StepKind = "response"   // A node's response reaches the client.
	StepLoss       StepKind = "loss"       // A message, request or response is lost.
	StepDuplicate  StepKind = "duplicate"  // A message is duplicated.
	StepCorrupt    StepKind = "corrupt"    // A message is corrupted.
	StepDisconnect StepKind = "disconnect" // A connection breaks.
	StepFault      StepKind = "fault"      // A partition or another fault begins or ends.
)

// StepKinds returns all kinds of step, in the order of a diagram's legend.
func StepKinds() []StepKind {
	return []StepKind{
		StepReceive, StepLoss, StepDuplicate, StepCorrupt, StepDisconnect, StepInvoke, StepRequest, StepResponse,
		StepTimer, StepFsync, StepCrash, StepStart, StepPause, StepResume, StepFault,
	}
}

// stepGlyphs holds the symbol for each kind of step in the space-time diagram.
var stepGlyphs = map[StepKind]rune{
	StepReceive: '●', StepLoss: '○', StepDuplicate: '⧉', StepCorrupt: '≁', StepDisconnect: '╫',
	StepInvoke: '?', StepRequest: '◆', StepResponse: '◇', StepTimer: '◷', StepFsync: '■',
	StepCrash: '✖', StepStart: '▲', StepPause: '‖', StepResume: '▶', StepFault: '!',
}

// Glyph returns the symbol for this kind of step, which is one column wide.
func (k StepKind) Glyph() rune { return stepGlyphs[k] }

// Describe returns the explanation of this kind of step for the legend of the space-time diagram.
func (k StepKind) Describe() i18n.Message { return i18n.New("stepper.legend." + string(k)) }

// stepKindOfChoice maps each kind of simulator event to the kind of step that a diagram shows for
// it. Branch.Outline corrects the cases that depend on more than the event's kind.
var stepKindOfChoice = map[sim.Kind]StepKind{
	sim.Deliver: StepReceive, sim.Drop: StepLoss, sim.Duplicate: StepDuplicate, sim.Corrupt: StepCorrupt, sim.Break: StepDisconnect,
	sim.Fire: StepTimer, sim.Sync: StepFsync, sim.FailSync: StepCrash, sim.Crash: StepCrash, sim.Restart: StepStart,
	sim.Pause: StepPause, sim.Resume: StepResume, sim.Invoke: StepInvoke, sim.Arrive: StepRequest, sim.Expire: StepInvoke, sim.Lose: StepLoss,
	sim.Trickle: StepReceive,
}

// Outline describes one step of a run as far as is possible without replaying it: its kind, the
// nodes that take part, and the earlier step that caused it.
type Outline struct {
	// Kind is the kind of the step.
	Kind StepKind
	// Node is the node at which the step happened, or 0 if it happened at a client or in the network.
	Node protocols.NodeID
	// From is the sender of the message or response that arrived or was lost, or 0.
	From protocols.NodeID
	// Cause is the number of the step that sent the message, request or response, or 0 if that is unknown.
	Cause int
}

// Outline returns the kind of a step, the nodes that take part and the step that caused it, without
// replaying the step.
func (b *Branch) Outline(step int) Outline {
	record := b.steps.at(step)
	if record.fault != nil {
		return Outline{Kind: StepFault, Node: record.fault.Node}
	}
	c := record.choice
	// The only steps without a choice are those in which a client of a real server gets a response.
	o := Outline{Kind: cmp.Or(stepKindOfChoice[c.Kind], StepResponse), Node: record.node}
	switch c.Kind {
	case sim.Deliver, sim.Drop, sim.Duplicate, sim.Corrupt:
		o.From, o.Node, o.Cause = c.Node, c.Peer, b.steps.stepThatSent(c.ID)
		if c.Kind == sim.Deliver && !record.handledEvent {
			o.Kind = StepLoss
		}
	case sim.Break:
		o.From, o.Node = c.Node, c.Peer
		if record.handledEvent { // A real node has noticed the broken connection.
			o.From, o.Node = c.Peer, c.Node
		}
	case sim.Trickle:
		o.Node = c.Peer
	case sim.Invoke, sim.Expire:
		o.Node = 0
	case sim.Arrive, sim.Lose:
		o.Cause = b.steps.stepThatCalled(c.ID)
		if c.Kind == sim.Arrive && !record.handledEvent {
			o.Kind, o.From = StepResponse, record.responder
			o.Cause = b.lastReplyBetween(o.Cause, step, record.responder)
		}
	default:
		o.Node = max(c.Node, record.node)
	}
	return o
}

// lastReplyBetween finds the step in which the given node produced its response to a client's
// request. The client sent the request in requestStep, and received the response in responseStep.
// The result is the last step between the two in which the node replied to any client, or
// requestStep if there is none.
func (b *Branch) lastReplyBetween(requestStep, responseStep int, node protocols.NodeID) int {
	for step := responseStep - 1; step > requestStep; step-- {
		if record := b.steps.at(step); record.node == node && record.replied {
			return step
		}
	}
	return requestStep
}

// IsRoutine reports whether a step shows nothing that a student needs to see: the completion of an
// fsync, the first start of a node or of a lesson's cluster, a tick or heartbeat that leads to nothing but more
// heartbeats, or a repetition of something that has been shown.
func (b *Branch) IsRoutine(step int) bool {
	return step >= 1 && (step <= b.openingStep || b.steps.at(step).routine || b.steps.at(step).repeats)
}

// NotableSteps returns the steps of the run that are worth showing, in ascending order. It omits
// routine steps, such as heartbeats. A routine step is kept if the method KeySteps lists it as
// important, for example because the scenario comments on it. The caller must not modify the result.
func (b *Branch) NotableSteps() []int {
	if b.notable != nil {
		return b.notable
	}
	steps := b.KeySteps()
	for step := 1; step <= b.Len(); step++ {
		if !b.IsRoutine(step) {
			steps = append(steps, step)
		}
	}
	slices.Sort(steps)
	b.notable = slices.Compact(steps)
	return b.notable
}

// recordRoutine reports whether a step is routine, such as the delivery of a heartbeat that changes
// nothing, so that the debugger may hide it. It also records which of the packets sent in the step
// are routine.
func (r *branchRecorder) recordRoutine(step *sim.Step) bool {
	packets, routine := r.branch.routinePackets, false
	switch event := step.Event.(type) {
	case protocols.Received:
		routine = narrate.IsRoutine(event.Message) && (step.Choice.ID == 0 || packets[step.Choice.ID])
		if !narrate.IsRoutine(event.Message) {
			r.owesReply[network.Pair{From: step.Node, To: event.From}] = true
		}
	case protocols.TimerFired, protocols.Receiving, protocols.Disconnected:
		routine = true
	case nil:
		kind := step.Choice.Kind
		if routine = step.Fault == nil && (kind == sim.Deliver || kind == sim.Drop || kind == sim.Duplicate) && packets[step.Choice.ID]; routine {
			for _, packet := range step.Sent {
				packets[packet.ID] = true
			}
		}
	}
	hasNews := r.recordSends(step)
	switch event := step.Event.(type) {
	case protocols.Persisted:
		return true
	case protocols.Recovered:
		return event.Disk.IsEmpty() && step.Time == 0
	}
	return routine && !hasNews
}

// recordSends records which of the packets that a step sends are routine, such as heartbeats, so
// that views can hide them. It returns true if the step does something worth showing: it sends
// another kind of message, writes to disk, answers a client or reports a milestone. A message that
// cannot be sent for lack of a connection is ignored, because nodes keep trying to reach a peer
// that is down.
func (r *branchRecorder) recordSends(step *sim.Step) (hasNews bool) {
	sent := step.Sent
	_, isTick := step.Event.(protocols.TimerFired)
	for _, effect := range step.Effects {
		switch effect := effect.(type) {
		case protocols.Note, protocols.Reply, protocols.Persist:
			hasNews = true
		case protocols.Send:
			at := slices.IndexFunc(sent, func(p sim.PacketRef) bool { return !p.Marker && p.To == effect.To })
			if at < 0 {
				continue
			}
			link := network.Pair{From: step.Node, To: effect.To}
			_, isResponse := effect.Message.(display.Response)
			if narrate.IsRoutine(effect.Message) && (isTick || !isResponse || !r.owesReply[link]) {
				r.branch.routinePackets[sent[at].ID] = true
			} else {
				hasNews = true
			}
			if isResponse || !narrate.IsRoutine(effect.Message) { // A ping answers nothing.
				delete(r.owesReply, link)
			}
			sent = sent[at+1:]
		}
	}
	return hasNews
}
