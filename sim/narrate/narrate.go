package narrate

import (
	"fmt"
	"reflect"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
	"quorumlab/sim"
)

// Narrator turns the steps of a simulation, and the values in them, into text for the user. It
// refers to nodes and clients by their names.
type Narrator struct {
	// NodeName returns the name of a node.
	NodeName func(protocols.NodeID) string
	// ClientName returns the name of a client.
	ClientName func(protocols.ClientID) string
	// MaxValueLength is the number of characters after which a value is cut off. If it is 0, values
	// are shown in full, including fields of type protocols.Nonce, which are otherwise hidden.
	MaxValueLength int

	types      protocols.Types            // types lists the types of the protocol, or is nil if they are unknown.
	describers []display.Describer        // describers caches the types that describe nodes.
	labellers  []display.MessageDescriber // labellers caches those that describe messages.

	termNamers   []display.TermNamer
	entryNamers  []display.EntryNamer       // termNamers caches the types that have a word for "term".
	abbreviators []display.ValueAbbreviator // abbreviators caches the types that abbreviate stored values.
}

// defaultMaxValueLength is the number of characters that are shown of a value that shares a
// line with other text.
const defaultMaxValueLength = 160

// Of returns a Narrator, which describes a simulation to the user, with the names of nodes and
// clients taken from the given setup. A node or client that has no name there, as in a real
// cluster, is referred to by its number.
func Of(setup *sim.Setup) *Narrator {
	return &Narrator{
		MaxValueLength: defaultMaxValueLength,
		types:          setup.Protocol.Types,
		NodeName: func(id protocols.NodeID) string {
			if id == 0 {
				return "nobody"
			}
			if name := setup.Name(id); name != "" {
				return name
			}
			return display.PeerName(id)
		},
		ClientName: func(id protocols.ClientID) string {
			if id >= 1 && int(id) <= len(setup.Clients) {
				return setup.Clients[id-1].Name
			}
			return fmt.Sprintf("client %d", id)
		},
	}
}

// Step describes one step of a simulation in one line: the event that happened, followed by what
// the node did in response.
func (n *Narrator) Step(s *sim.Step) i18n.Message {
	clauses := append([]i18n.Message{n.Event(s)}, n.Effects(s.Effects)...)
	if s.Lost > 0 && s.Event != nil {
		clauses = append(clauses, i18n.New("narrate.event.messages-lost", "Count", s.Lost))
	}
	return i18n.Clauses(clauses...)
}

// Label returns a short caption for one step of a simulation in a space-time diagram. It mostly
// leaves out the nodes' names, because the diagram has one line per node.
func (n *Narrator) Label(s *sim.Step) i18n.Message {
	switch e := s.Event.(type) {
	case protocols.Received:
		return n.MessageLabel(e.Message)
	case protocols.TimerFired:
		return i18n.New("narrate.label.timer", "Timer", display.Timer(e.Timer))
	case protocols.Persisted:
		return i18n.New("narrate.label.persisted", "Write", e.Mark)
	case protocols.Recovered:
		if !e.Disk.IsEmpty() {
			return i18n.New("narrate.label.restarts", "Node", n.NodeName(s.Node))
		}
	case protocols.Disconnected:
		return i18n.New("narrate.label.disconnected", "Peer", n.NodeName(e.Peer))
	}
	return n.Event(s)
}

// Event describes in one sentence the event of a simulation step, such as a message's arrival,
// without what the node did in response.
func (n *Narrator) Event(s *sim.Step) i18n.Message {
	node := n.NodeName(s.Node)
	switch e := s.Event.(type) {
	case protocols.Recovered:
		if e.Disk.IsEmpty() {
			return i18n.New("narrate.event.starts-empty", "Node", node)
		}
		return i18n.New("narrate.event.starts-from-disk", "Node", node, "Disk", n.describeDisk(&e.Disk))
	case protocols.Received:
		return i18n.New("narrate.event.receives", "Node", node, "From", n.NodeName(e.From), "Content", n.Value(e.Message))
	case protocols.Receiving:
		return i18n.New("narrate.event.receiving", "Node", node, "From", n.NodeName(e.From))
	case protocols.Requested:
		return i18n.New("narrate.event.receives", "Node", node, "From", n.ClientName(e.Client), "Content", n.Value(e.Command))
	case protocols.TimerFired:
		return i18n.New("narrate.event.timer", "Node", node, "Timer", display.Timer(e.Timer))
	case protocols.Persisted:
		return i18n.New("narrate.event.persisted", "Node", node, "Write", e.Mark)
	case protocols.SyncFailed:
		return i18n.New("narrate.event.sync-failed", "Node", node, "Write", e.Mark)
	case protocols.Disconnected:
		return i18n.New("narrate.event.disconnected", "Node", node, "Peer", n.NodeName(e.Peer))
	}
	switch {
	case s.Words != "":
		return i18n.Plain(s.Words)
	case s.Client.Client == 0:
		return n.Disruption(s)
	}
	return n.Client(&s.Client)
}

// describeDisk summarizes the contents of the disk that a node starts from.
func (n *Narrator) describeDisk(d *protocols.Disk) i18n.Message {
	parts := []i18n.Message{i18n.New("narrate.disk.records", "Count", len(d.Log))}
	if d.Meta != nil {
		parts = append(parts, i18n.Plain(n.Value(d.Meta)))
	}
	if d.Snapshot != nil {
		parts = append(parts, i18n.New("narrate.disk.snapshot", "Snapshot", n.Value(d.Snapshot)))
	}
	switch {
	case d.MetaDamaged:
		parts = append(parts, i18n.New("narrate.disk.damaged-metadata"))
	case d.SnapshotDamaged:
		parts = append(parts, i18n.New("narrate.disk.damaged-snapshot"))
	case len(d.Damaged) > 0:
		parts = append(parts, i18n.New("narrate.disk.damaged-record", "Index", d.Damaged[0]))
	}
	return i18n.List(parts...)
}

// timeoutMessageIDs maps the name of a node's timer to the ID of a translatable sentence that tells
// the user what the timer's firing means. The ID is empty for a routine timer, such as a periodic
// poll, which needs no explanation.
var timeoutMessageIDs = map[string]string{
	"poll": "", "work": "", "run": "", "due": "", "hold": "",
	"stale":     "narrate.timeout.stale",
	"sessions":  "narrate.timeout.sessions",
	"takeover":  "narrate.timeout.takeover",
	"silence":   "narrate.timeout.silence",
	"transfer":  "narrate.timeout.transfer",
	"heuristic": "narrate.timeout.heuristic",
}

// Timeout returns a sentence that tells the user what the firing of a node's timer means. It is
// used to summarize a counterexample of the model checker. It returns the zero Message for a
// routine timer, such as a periodic poll.
func (n *Narrator) Timeout(node protocols.NodeID, timer protocols.Timer) i18n.Message {
	switch id, known := timeoutMessageIDs[timer.Name]; {
	case !known:
		return i18n.New("narrate.timeout.generic", "Node", n.NodeName(node), "Timer", display.Timer(timer))
	case id != "":
		return i18n.New(id, "Node", n.NodeName(node))
	}
	return i18n.Message{}
}

// Client describes what a client did in a simulation step: it sends a request, gets the outcome, or
// retries at another node.
func (n *Narrator) Client(c *sim.ClientStep) i18n.Message {
	client, node := n.ClientName(c.Client), n.NodeName(c.Node)
	switch {
	case c.Invoked:
		return i18n.New("narrate.client.requests", "Client", client, "Node", node, "Command", n.Value(c.Command))
	case c.Returned && c.Outcome == sim.OK:
		return i18n.New("narrate.event.receives", "Node", client, "From", node, "Content", n.Outcome(c))
	case c.Returned:
		return i18n.New("narrate.client.request-ends", "Client", client, "Outcome", n.Outcome(c))
	}
	return i18n.New("narrate.client.retries", "Client", client, "Node", node)
}

// Outcome describes the outcome of a client's request: its result, or why it has none.
func (n *Narrator) Outcome(c *sim.ClientStep) i18n.Message {
	switch c.Outcome {
	case sim.Fail:
		return i18n.New("narrate.outcome.refused", "Reason", Reason(c.Reason))
	case sim.Info:
		return i18n.New("narrate.outcome.unknown", "Reason", Reason(c.Reason))
	}
	return n.describeResult(c.Command, c.Result)
}

// Reason returns the translatable text for the reason why a request did not succeed, such as
// "no-quorum". In English it is the reason as the protocol or the simulator wrote it.
func Reason(reason string) i18n.Message {
	if reason == "" {
		return i18n.Message{}
	}
	return i18n.Lookup("narrate.reason."+reason, reason)
}

// Effects describes what a node did in response to an event, such as sending messages or writing to
// disk. It returns one clause per action, leaving out the node's name and any timers. Consecutive
// sends of the same message to several nodes share a clause.
func (n *Narrator) Effects(effects protocols.Effects) []i18n.Message {
	var clauses []i18n.Message
	for i := 0; i < len(effects); i++ {
		switch e := effects[i].(type) {
		case protocols.Send:
			receivers := []string{n.NodeName(e.To)}
			for ; i+1 < len(effects); i++ {
				next, isSend := effects[i+1].(protocols.Send)
				if !isSend || !reflect.DeepEqual(next.Message, e.Message) {
					break
				}
				receivers = append(receivers, n.NodeName(next.To))
			}
			clauses = append(clauses, i18n.New("narrate.effect.sends", "To", i18n.List(receivers...), "Content", n.Value(e.Message)))
		case protocols.Persist:
			writes := make([]i18n.Message, len(e.Writes))
			for i, w := range e.Writes {
				writes[i] = n.describeWrite(w)
			}
			clauses = append(clauses, i18n.New("narrate.effect.persists", "Write", e.Mark, "Content", i18n.List(writes...)))
		case protocols.Reply:
			if e.Refusal != "" {
				clauses = append(clauses, i18n.New("narrate.effect.refuses", "Client", n.ClientName(e.Client), "Reason", Reason(e.Refusal)))
			} else {
				clauses = append(clauses, i18n.New("narrate.effect.replies", "Client", n.ClientName(e.Client), "Result", n.describeResult(nil, e.Result)))
			}
		case protocols.Note:
			clauses = append(clauses, n.Note(&e))
		}
	}
	return clauses
}

// describeWrite describes to the user one write that a node makes to its disk.
func (n *Narrator) describeWrite(w protocols.Write) i18n.Message {
	switch w := w.(type) {
	case protocols.Append:
		return i18n.Plain(n.Value(w.Record))
	case protocols.SetLabel:
		return i18n.Plain(n.Value(w.Label))
	case protocols.SetMeta:
		return i18n.Plain(n.Value(w.Meta))
	case protocols.Truncate:
		return i18n.New("narrate.write.truncate", "Index", w.From)
	case protocols.SaveSnapshot:
		if w.Before > 0 {
			return i18n.New("narrate.write.snapshot-and-compact", "Snapshot", n.Value(w.Snapshot), "Index", w.Before)
		}
		return i18n.New("narrate.disk.snapshot", "Snapshot", n.Value(w.Snapshot))
	}
	return i18n.Plain(n.Value(w))
}
