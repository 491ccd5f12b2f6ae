package stepper

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// Scene holds everything needed to draw the cluster at one step of a run, in the terminal, in the
// browser or in an animation.
type Scene struct {
	// Step is the number of steps that have been executed.
	Step int
	// Time is the virtual time of the step.
	Time time.Duration
	// Event says in one short sentence what happened in the step. It is empty at the start of a run.
	Event i18n.Message
	// Nodes holds the nodes in the order of their IDs. It is empty if the run comes from an
	// abstract specification, which has no protocol nodes.
	Nodes []SceneNode
	// Clients holds the clients in the order of their IDs.
	Clients []SceneClient
	// Messages holds the messages in flight, and those that arrive or are lost in this step.
	Messages []SceneMessage
	// Cut lists the directed links that are cut.
	Cut []network.Pair
	// Terms lists the distinct terms of the entries in all nodes' logs, in ascending order, for the
	// picture's legend.
	Terms []uint64
}

// SceneNode is what the debugger's picture of the cluster shows of one node, at one step of a run.
type SceneNode struct {
	// ID identifies the node.
	ID protocols.NodeID
	// Name is the name that the scenario gives to the node.
	Name string
	// Status says whether the node is down, paused or the leader.
	Status NodeStatus
	// IsApplication is true if the node runs a program that uses the replicated service, such as
	// the client of a lock, and is not one of the service's servers.
	IsApplication bool
	// Node holds the role, the term, the log and further facts.
	display.Node
	// Removed holds the log entries that the node has recently lost, because they were truncated,
	// overwritten or not synced before a crash. "Recently" means since the last step with
	// commentary, a fault or a violation (see Branch.KeySteps). Cell.Index says where the entries
	// were.
	Removed []display.Cell
	// Countdown is nil unless the node waits for a timeout of an election.
	Countdown *Countdown
	// Acted is true if the pictured step happened at this node.
	Acted bool
}

// SceneClient is what the debugger's picture of the cluster shows of one client, at one step of a
// run.
type SceneClient struct {
	// ID identifies the client.
	ID protocols.ClientID `json:"-"`
	// Name is the name that the scenario gives to the client.
	Name string
	// Home is the node beside which the client runs, or else the first one that it contacts, or 0.
	Home protocols.NodeID
	// IsIdle is true if the client does nothing in the whole run.
	IsIdle bool `json:"-"`
	// Waiting is true while the client waits for the outcome of an operation.
	Waiting bool
	// State shows the client's latest operation and its outcome. It is empty before the first one.
	State i18n.Message
}

// Endpoint is the sender or the receiver of a message. Exactly one of its fields is not 0.
type Endpoint struct {
	// Node is the ID of a node.
	Node protocols.NodeID
	// Client is the ID of a client.
	Client protocols.ClientID
}

// SceneMessage is a message between two nodes, a client's request or the response to one.
type SceneMessage struct {
	// ID identifies the message. It is the same in the picture of every step of a run.
	ID string
	// From is the sender.
	From Endpoint
	// To is the receiver.
	To Endpoint
	// Type is the name of the message's type, or "Request" or "Response" for those of a client.
	Type string
	// Label names the message and says what it carries.
	Label i18n.Message
	// Routine is true for a heartbeat, the reply to one, or a repetition.
	Routine bool
	// SentStep is the step in which the message was sent.
	SentStep int
	// SentAt is the virtual time of SentStep.
	SentAt time.Duration
	// EndStep is the step in which the message arrives or is lost. It is 0 if that does not happen
	// within the next maxLookahead steps.
	EndStep int
	// EndAt is the virtual time of EndStep.
	EndAt time.Duration
	// Lost is true if the message is lost in EndStep.
	Lost bool
	// Item is the message's index in the list of pending events that Tree.Inbox returns, or -1 if
	// the message is no longer in flight.
	Item int

	choice sim.Choice // choice is the event in which the message arrives.
}

// Scene returns the picture of the cluster at the step that the user is viewing. The result is
// cached until the user moves to another step or run, and the caller must not modify it.
func (c *Controller) Scene() *Scene { return c.scene.get(c.Tree.Position(), c.Tree.Scene) }

// Scene returns the picture of the cluster at the step that the user is viewing.
func (t *Tree) Scene() *Scene {
	b, w := t.at.Branch, t.World()
	s := &Scene{Step: t.at.Step, Time: b.Time(t.at.Step), Cut: b.FaultsAt(t.at.Step).Cut}
	if _, abstract := w.Nodes[0].Node.(*abstractState); !abstract {
		narrator := narrate.Of(w.Setup())
		s.Nodes, s.Clients, s.Messages = t.sceneNodes(narrator), t.sceneClients(narrator), t.sceneMessages(narrator)
	}
	if s.Step > 0 {
		s.Event = t.withOutcomes(i18n.First(t.describeInSentence(), t.describeEvent(s)))
	}
	for i := range s.Nodes {
		for _, cell := range slices.Concat(s.Nodes[i].Log, s.Nodes[i].Removed) {
			if at, found := slices.BinarySearch(s.Terms, cell.Term); !found && cell.Term != 0 {
				s.Terms = slices.Insert(s.Terms, at, cell.Term)
			}
		}
	}
	return s
}

// Name returns the name of the node or client at one end of a message.
func (s *Scene) Name(e Endpoint) string {
	if e.Node != 0 {
		return s.Nodes[e.Node-1].Name
	}
	return s.Clients[e.Client-1].Name
}

// describeEvent returns a sentence that says what happened in the step that s shows, such as which
// message a node received. The caller stores it in s.Event, and must have filled in the other
// fields of s.
func (t *Tree) describeEvent(s *Scene) i18n.Message {
	for _, m := range s.Messages {
		switch {
		case m.EndStep != s.Step || m.SentStep == s.Step:
		case m.Lost:
			return i18n.New("display.step.lost", "From", s.Name(m.From), "Node", s.Name(m.To), "Label", m.Label)
		default:
			return i18n.New("display.step.receives", "Node", s.Name(m.To), "From", s.Name(m.From), "Label", m.Label)
		}
	}
	step, narrator := t.LastStep(), narrate.Of(t.World().Setup())
	switch event := step.Event.(type) {
	case protocols.Received: // The messages of real nodes are never seen in flight.
		return i18n.New("display.step.receives", "Node", narrator.NodeName(step.Node), "From", narrator.NodeName(event.From), "Label", t.Row(s.Step).Label)
	case protocols.TimerFired:
		return i18n.New("narrate.event.timer", "Node", narrator.NodeName(step.Node), "Timer", TimerName(event.Timer))
	case protocols.Persisted, protocols.Receiving, protocols.Disconnected:
		return narrator.Event(step)
	}
	return t.Row(s.Step).Label
}

// sceneNodes describes the nodes at the step that the user is viewing.
func (t *Tree) sceneNodes(narrator *narrate.Narrator) []SceneNode {
	w := t.World()
	keys := t.shownKeys()
	nodes := make([]SceneNode, len(w.Nodes))
	for i := range nodes {
		id := protocols.NodeID(i + 1)
		nodes[i] = SceneNode{
			ID: id, Name: narrator.NodeName(id), Status: t.NodeStatus(id), IsApplication: i >= w.Setup().Servers(),
			Node: narrator.DescribeNode(w, id), Acted: t.at.Step > 0 && t.at.Branch.steps.at(t.at.Step).node == id,
		}
		if w.Nodes[i].Up {
			addFacts(&nodes[i], w, keys, narrator)
			nodes[i].Countdown = t.countdownOf(&nodes[i])
		} else if nodes[i].IsApplication && t.startsLater(id) {
			nodes[i].Status, nodes[i].Role = "", "not started"
		}
	}
	alignLogs(nodes)
	t.markCommittedElsewhere(nodes)
	if t.at.Step > 0 && slices.ContainsFunc(nodes, func(n SceneNode) bool { return n.HasLog }) {
		earlier := []*sim.World{t.PreviousWorld()}
		if key := lastBelow(t.at.Branch.KeySteps(), t.at.Step); key > 0 {
			earlier = append(earlier, t.worlds.keyWorld.get(Position{t.at.Branch, key}, func() *sim.World { return t.at.Branch.worldAt(key) }))
		}
		for _, before := range earlier {
			for i := range nodes {
				nodes[i].addRemoved(narrator.DescribeNode(before, nodes[i].ID).Log)
			}
		}
	}
	return nodes
}

// shownKeys returns the keys whose values the pictures show.
func (t *Tree) shownKeys() []string {
	keys := summaryKeys(t.World())
	if t.IsAboutTransfers() {
		return transferAccounts
	}
	if t.IsPlayground() && len(keys) == 0 { // The user sees who holds a copy before the first request.
		return []string{playgroundKey}
	}
	return keys
}

// markCommittedElsewhere marks the entries that another node knows to be committed, or knew before it crashed.
func (t *Tree) markCommittedElsewhere(nodes []SceneNode) {
	known := map[string]display.Cell{}
	for i := range nodes {
		for _, cell := range nodes[i].Log {
			if cell.Committed && !cell.Snapshot {
				known[cell.Position] = cell
			}
		}
	}
	for i := range nodes {
		for k := range nodes[i].Log {
			cell := &nodes[i].Log[k]
			other, isKnown := known[cell.Position]
			step, isDelivered := t.at.Branch.commitSteps[entryID{cell.Position, cell.Term}]
			isCommitted := isKnown && isSameEntry(*cell, other) || isDelivered && step <= t.at.Step
			cell.CommittedElsewhere = isCommitted && !cell.Committed && cell.Term != 0 // A commit protocol's logs are no copies.
		}
	}
}

// isSameEntry reports whether two cells show one entry. A Paxos value is the same in any ballot.
func isSameEntry(a, b display.Cell) bool {
	return a.Position == b.Position && a.Text == b.Text && (a.Term == b.Term || protocols.Ballot(a.Term).Count() != 0)
}

// startsLater reports whether the node's most recent crash, as of the step that the user is
// viewing, was at time 0. Such a crash is not meant as a failure: a scenario delays a node's start
// by crashing it at time 0 and restarting it later.
func (t *Tree) startsLater(node protocols.NodeID) bool {
	for step := t.at.Step; step > 0; step-- {
		if outline := t.at.Branch.Outline(step); outline.Kind == StepCrash && outline.Node == node {
			return t.at.Branch.Time(step) == 0
		}
	}
	return false
}

// addFacts adds to the picture of a running node the values of the given keys in its key-value
// store. If the node has given no description of itself, addFacts also adds the fields of its
// state that its protocol lists in SummaryFields.
func addFacts(n *SceneNode, w *sim.World, keys []string, narrator *narrate.Narrator) {
	node := w.Nodes[n.ID-1].Node
	if n.Role == "" && n.State.IsZero() && !n.HasLog && n.Facts == nil {
		if n.Status == NodeLeader {
			n.Role, n.Leads = string(NodeLeader), true
		}
		for _, field := range w.Setup().Protocol.Lab.SummaryFields {
			name, path, _ := strings.Cut(field, "=")
			if value := narrator.SummarizeField(node, path); value != "" {
				n.Facts = append(n.Facts, display.Fact{Name: summaryTerm(name), Value: summaryTerm(value)})
			}
		}
	}
	for _, key := range keys {
		if value := narrator.StoredValue(node, key); !value.IsZero() && !(n.HasLog && value.Text == narrate.None) {
			n.Facts = append(n.Facts, display.Fact{Name: i18n.Plain(key), Value: value})
		}
	}
}

// alignLogs shifts the displayed logs of the nodes to the right, so that the same entry is in the
// same column for every node. Zab needs this: after a snapshot, the entry with a given zxid may
// have a different index on each node.
func alignLogs(nodes []SceneNode) {
	columns := map[string]uint64{}
	for i := range nodes {
		for _, cell := range nodes[i].Log {
			columns[cell.Position] = max(columns[cell.Position], cell.Index)
		}
	}
	for i := range nodes {
		var shift uint64
		for _, cell := range nodes[i].Log {
			shift = max(shift, columns[cell.Position]-cell.Index)
		}
		for j := range nodes[i].Log {
			nodes[i].Log[j].Index += shift
		}
	}
}

// addRemoved adds to n.Removed the cells of earlierLog that the node no longer has. A cell that a
// snapshot now covers does not count, nor does a Paxos value that was accepted again in a new ballot.
func (n *SceneNode) addRemoved(earlierLog []display.Cell) {
	alignLogs([]SceneNode{{Log: slices.Clone(n.Log)}, {Log: earlierLog}})
	for _, old := range earlierLog {
		isSame := func(c display.Cell) bool { return isSameEntry(c, old) }
		isCovered := len(n.Log) > 0 && (n.Log[0].Snapshot && old.Index <= n.Log[0].Index || old.Committed && old.Index < n.Log[0].Index)
		if !old.Snapshot && !isCovered && !slices.ContainsFunc(n.Log, isSame) &&
			!slices.ContainsFunc(n.Removed, func(c display.Cell) bool { return c.Index == old.Index }) {
			n.Removed = append(n.Removed, old)
		}
	}
	slices.SortFunc(n.Removed, func(a, b display.Cell) int { return cmp.Compare(a.Index, b.Index) })
}

// sceneClients describes the clients at the step that the user is viewing.
func (t *Tree) sceneClients(narrator *narrate.Narrator) (clients []SceneClient) {
	w := t.World()
	for i := range w.Clients {
		c := &w.Clients[i]
		client := SceneClient{ID: c.ID, Name: w.Clients[c.Session()-1].Name, Home: c.Place, Waiting: c.Open}
		if client.Home == 0 && len(c.Contacts) > 0 {
			client.Home = c.Contacts[0]
		}
		ends := t.at.Branch.operationEnds[c.ID]
		client.IsIdle = len(c.Script) == 0 && len(ends) == 0 // An operator's requests are in no script.
		if c.Open {
			client.State = i18n.New("display.client.waiting", "Command", narrator.ShortCommand(c.Script[c.Next-1].Command))
		} else if c.Next > 0 && c.Next <= len(ends) {
			end := &ends[c.Next-1]
			client.State = i18n.New("display.client.finished", "Command", narrator.ShortCommand(end.Command), "Outcome", narrator.Outcome(end))
		}
		clients = append(clients, client)
	}
	return clients
}

// sceneMessages describes the messages that are in flight after the step that the user is viewing,
// and those that arrive or are lost in it.
func (t *Tree) sceneMessages(narrator *narrate.Narrator) []SceneMessage {
	b, now := t.at.Branch, t.at.Step
	messages := b.messagesInFlight(t.World(), now, narrator)
	items := map[sim.Choice]InboxItem{}
	for _, item := range t.Inbox() {
		items[item.choice] = item
	}
	inFlight := map[string]bool{}
	for i := range messages {
		m := &messages[i]
		m.Item, m.EndStep, inFlight[m.ID] = items[m.choice].Index, items[m.choice].NextStep, true
		m.Lost = m.EndStep > 0 && b.steps.at(m.EndStep).lost
	}
	if now > 0 {
		record := b.steps.at(now)
		for _, m := range b.messagesInFlight(t.PreviousWorld(), now-1, narrator) {
			if !inFlight[m.ID] { // A crash or a broken connection also loses messages.
				m.Item, m.EndStep, m.Lost = -1, now, record.lost || eventKey(record.choice) != m.choice
				messages = append(messages, m)
			}
		}
		messages = append(messages, t.messagesLostAtOnce(narrator)...)
	}
	for i := range messages {
		m := &messages[i]
		m.Routine = m.Routine || m.EndStep > 0 && b.steps.at(m.EndStep).repeats || m.EndStep <= now && m.SentStep > 0 && b.steps.at(m.SentStep).repeats
		m.SentAt, m.EndAt = b.Time(m.SentStep), b.Time(m.EndStep)
	}
	return messages
}

// messagesInFlight describes the messages that are in flight in w, including the clients' requests
// and the responses to them. w is the cluster's state after the given step. The fields SentAt,
// EndStep, EndAt, Lost and Item of the results are not set.
func (b *Branch) messagesInFlight(w *sim.World, step int, narrator *narrate.Narrator) (messages []SceneMessage) {
	for i := range w.Network.Links {
		link := &w.Network.Links[i]
		for _, p := range link.Queue {
			if p.Break {
				continue
			}
			messages = append(messages, SceneMessage{
				ID: fmt.Sprint("m", p.ID), From: Endpoint{Node: link.From}, To: Endpoint{Node: link.To},
				Type: narrate.TypeName(p.Message), Label: narrator.MessageLabel(p.Message), Routine: b.routinePackets[p.ID],
				SentStep: min(step, b.steps.stepThatSent(p.ID)), choice: sim.Choice{Kind: sim.Deliver, Node: link.From, Peer: link.To, ID: p.ID},
			})
		}
	}
	for i := range w.Calls {
		call := &w.Calls[i]
		m := SceneMessage{
			ID: fmt.Sprint("q", call.ID), From: Endpoint{Client: call.Client}, To: Endpoint{Node: call.Node}, Type: "Request",
			Label: i18n.Plain(narrator.Value(call.Command)), SentStep: b.steps.stepThatCalled(call.ID), choice: sim.Choice{Kind: sim.Arrive, ID: call.ID},
		}
		if call.Answered {
			m.ID, m.From, m.To, m.Type = fmt.Sprint("r", call.ID), m.To, m.From, "Response"
			m.Label, m.SentStep = callItem(narrator, call).Detail, b.answerSteps[call.ID]
		}
		if call.Answered || !call.Waiting {
			messages = append(messages, m)
		}
	}
	return messages
}

// messagesLostAtOnce describes the messages that the step being viewed sends but that never get in
// flight, because their sender has no connection to their receiver.
func (t *Tree) messagesLostAtOnce(narrator *narrate.Narrator) (messages []SceneMessage) {
	step, now := t.LastStep(), t.at.Step
	if step.Lost == 0 {
		return nil
	}
	for i, effect := range step.Effects {
		send, ok := effect.(protocols.Send)
		if !ok || slices.ContainsFunc(step.Sent, func(p sim.PacketRef) bool { return !p.Marker && p.To == send.To }) {
			continue
		}
		messages = append(messages, SceneMessage{
			ID: fmt.Sprintf("s%d.%d", now, i), From: Endpoint{Node: step.Node}, To: Endpoint{Node: send.To},
			Type: narrate.TypeName(send.Message), Label: narrator.MessageLabel(send.Message), Routine: narrate.IsRoutine(send.Message),
			SentStep: now, EndStep: now, Lost: true, Item: -1,
		})
	}
	return messages
}
