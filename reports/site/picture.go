package site

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"quorumlab/network"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
	"quorumlab/scenarios/stepper"
)

// Picture is the drawing of the cluster at one step, in the form that the web page receives. It is
// made from a stepper.Scene by translating the texts and leaving out hidden messages, such as
// heartbeats. Nodes and clients are identified by keys such as "n1" and "c2".
type Picture struct {
	// Step is the step that the picture shows.
	Step int
	// Time is the virtual time of the step in milliseconds. It is set only if a node has a Countdown.
	Time int64 `json:",omitempty"`
	// Nodes lists the nodes in the order of their IDs. It is empty if the run comes from an
	// abstract specification, which has only variables.
	Nodes []Node
	// Clients lists the clients.
	Clients []Client
	// Messages lists the messages in flight, and those that have just been lost.
	Messages []Message
	// Cut lists the directed links that are cut.
	Cut []network.Pair
	// Room holds the facts of the node that has the most during the run, and the longest fact. The cards keep room
	// for them from the start, so that they need not move.
	Room [2][]string
	// Legend holds the protocol's own words for "committed", "uncommitted" and "term", with which
	// the page explains the drawing of the nodes' logs.
	Legend LogLegend
	// Variables holds the name and the value of each variable, if the run comes from an abstract
	// specification.
	Variables [][2]string
}

// LogLegend holds the words with which the paper of a protocol describes the entries of a log.
type LogLegend struct {
	// Committed describes a committed entry, such as "chosen" in Paxos.
	Committed string
	// CommittedElsewhere describes an entry that is committed although its node does not know it.
	CommittedElsewhere string
	// Uncommitted describes any other entry, such as "accepted" in Paxos.
	Uncommitted string
	// Term is what an entry's colour stands for, such as "ballot" in Paxos.
	Term string
}

// Node is one node in the web page's picture of the cluster.
type Node struct {
	// Key identifies the node in the picture.
	Key string
	// Name is the name of the node.
	Name string
	// Status says whether the node is down or paused, and is otherwise "".
	Status stepper.NodeStatus
	// StatusText is Status in the reader's language.
	StatusText string
	// Role is the node's role in its protocol, such as "follower".
	Role string
	// Leads is true if the node believes that it is the leader.
	Leads bool
	// State is the line of text that is drawn below the role, such as "term 2".
	State string
	// Colour is the index of the colour of the node's term, or -1 if it has no term.
	Colour int
	// IsApplication is true if the node runs an application that uses the protocol's servers.
	IsApplication bool
	// HasLog is true if the node keeps a log, even if Log is empty.
	HasLog bool
	// Log holds the last entries of the node's log, each of which is drawn as a cell.
	Log []Cell
	// Removed holds the log entries that have just been truncated or overwritten.
	Removed []Cell
	// Facts holds further lines of text about the node's state, each a name and a value, such as "x
	// = A".
	Facts []string
	// Countdown says when the node's election timer expires. It is nil if the picture shows no such timer.
	Countdown *Countdown `json:",omitempty"`
}

// Countdown is stepper.Countdown in the reader's language. All times are virtual, in milliseconds.
type Countdown struct {
	// Set is the time at which the node set the timer.
	Set int64
	// Earliest is the earliest time at which the timer can expire.
	Earliest int64
	// Latest is the latest time at which the timer can expire.
	Latest int64
	// Longest is the duration for which a full bar stands.
	Longest int64
	// Text gives the time that is left.
	Text string
}

// Cell is one entry of a node's log in the web page's picture.
type Cell struct {
	// Index is the cell's column in the grid of all logs.
	Index uint64
	// Position names the entry's place, such as the index "3" or the zxid "1:2".
	Position string
	// Term is the entry's term, epoch or ballot, or "" if it has none.
	Term string
	// Colour is the index of the colour of Term.
	Colour int
	// Text is the content of the entry, such as "x=A".
	Text string
	// Committed is true if the node knows that the entry is committed.
	Committed bool
	// CommittedElsewhere is true if the entry is committed, but the node does not know it yet.
	CommittedElsewhere bool `json:",omitempty"`
}

// Client is one client in the web page's picture.
type Client struct {
	stepper.SceneClient
	// Key identifies the client in the picture.
	Key string
	// Home is the key of the node at which the client is located, or "".
	Home string
}

// Message is a message between nodes, or a client's request or response, as the web page draws it
// in its animation of a simulated cluster.
type Message struct {
	// ID identifies the message, and stays the same from one simulation step to the next.
	ID string
	// From identifies the sending node or client, as in "n1" or "c2".
	From string
	// To identifies the receiver, in the same form as From.
	To string
	// Label gives the message's name and what it carries.
	Label string
	// Name is the first word of Label. It is shown in place of Label when the drawing is crowded.
	Name string
	// Detail is the part of Label that follows Name, or "".
	Detail string
	// IsRoutine is true for a message, such as a heartbeat, that is shown only at the user's request.
	IsRoutine bool
	// Progress is the fraction of the message's travel time that has passed, from 0 to 1.
	Progress float64
	// EndStep is the step in which the message arrives or is lost, or 0 if that is not known.
	EndStep int
	// WillBeLost is true if the message never arrives.
	WillBeLost bool
	// Outcome is "arrived" or "lost" if that happened to the message in the step being viewed, and
	// otherwise "".
	Outcome string
}

// maxPictureCells is how many entries at the end of each node's log are sent to the web page, which
// draws each entry as a cell.
const maxPictureCells = 16

// endpointKey returns the key, such as "n1" or "c2", by which the web page's diagram of the cluster
// refers to a node or a client. It returns "" for the zero Endpoint.
func endpointKey(e stepper.Endpoint) string {
	switch {
	case e.Node != 0:
		return fmt.Sprint("n", int(e.Node))
	case e.Client != 0:
		return fmt.Sprint("c", int(e.Client))
	}
	return ""
}

// picture converts scene, the debugger's picture of the cluster at the step being viewed, to the
// data that the web page draws. If withArrivals is true, it includes the message that has just
// arrived, so that a caption can refer to it.
func (b *viewBuilder) picture(scene *stepper.Scene, withArrivals bool) Picture {
	t := b.controller.Tree
	p := Picture{Step: scene.Step, Cut: scene.Cut, Legend: b.logLegend(), Room: b.room()}
	for _, node := range b.startedNodes(scene) {
		p.Nodes = append(p.Nodes, b.node(&node))
		if node.Countdown != nil {
			p.Time = scene.Time.Milliseconds()
		}
	}
	for _, c := range scene.Clients {
		if t.IsSimulated() && c.IsIdle {
			continue
		}
		p.Clients = append(p.Clients, Client{c, endpointKey(stepper.Endpoint{Client: c.ID}), endpointKey(stepper.Endpoint{Node: c.Home})})
	}
	for i := range scene.Messages {
		m := &scene.Messages[i]
		isRoutine := m.Routine && t.IsSimulated() && !b.playback.isAboutMessage(t.Branch(), m)
		hasArrived := m.EndStep == scene.Step && !m.Lost
		if (!isRoutine || b.playback.showsRoutine) && (!hasArrived || withArrivals) {
			p.Messages = append(p.Messages, b.message(m, scene, isRoutine))
		}
	}
	if len(scene.Nodes) == 0 {
		for _, row := range b.controller.Summary() {
			p.Variables = append(p.Variables, [2]string{b.render(row.Name), b.render(row.Values[0])})
		}
	}
	return p
}

// maxSampledScenes limits how many moments of a run are looked at to find out how much room its nodes need.
const maxSampledScenes = 40

// room returns Picture.Room for the run being viewed.
func (b *viewBuilder) room() [2][]string {
	t := b.controller.Tree
	if b.isPlayground() { // Its run is not known in advance, and is executed anew for each request.
		return [2][]string{{"", ""}, {"x: AAAAAAA"}}
	}
	origin := t.Origin().Branch
	if b.roomOf == origin {
		return b.factRoom
	}
	b.roomOf, b.factRoom = origin, [2][]string{}
	later, steps := t.CloneCurrent(), origin.NotableSteps()
	if len(steps) > maxSampledScenes {
		steps = origin.KeySteps()
	}
	for _, step := range steps[:min(len(steps), maxSampledScenes)] {
		later.GoTo(stepper.Position{Branch: origin, Step: step})
		nodes := later.Scene().Nodes
		for i := range nodes {
			if nodes[i].IsApplication && len(nodes) > maxRingNodes {
				continue
			}
			facts := b.node(&nodes[i]).Facts
			if len(facts) > len(b.factRoom[0]) {
				b.factRoom[0] = facts
			}
			if longest := slices.Concat(b.factRoom[1], facts); longest != nil {
				b.factRoom[1] = []string{slices.MaxFunc(longest, func(x, y string) int { return len(x) - len(y) })}
			}
		}
	}
	return b.factRoom
}

// maxRingNodes is the size of the largest cluster in which application nodes get cards, as in layout.js.
const maxRingNodes = 9

// startedNodes returns the nodes to draw for scene, which are normally scene.Nodes. However, a
// simulated run begins with steps that only start its cluster. For these steps, startedNodes returns
// the nodes as they are once all have started, so that the picture already has their roles and
// values.
func (b *viewBuilder) startedNodes(scene *stepper.Scene) []stepper.SceneNode {
	if started := b.controller.Tree.Started(); started.Step() > scene.Step {
		return started.Scene().Nodes
	}
	return scene.Nodes
}

// logLegend returns the legend for the nodes' logs: the current protocol's words for a committed
// entry, an uncommitted entry and a term. Raft's words are used unless the translations have
// special ones for this protocol.
func (b *viewBuilder) logLegend() LogLegend {
	protocol, _, _ := strings.Cut(b.controller.Tree.World().Setup().Protocol.Name, " ") // The name may go on "with applications".
	word := func(id string) string {
		return b.render(i18n.Lookup(id+"."+protocol, b.render(i18n.New(id))))
	}
	return LogLegend{word("page.log.committed"), word("page.log.committed-elsewhere"), word("page.log.uncommitted"), word("page.log.term")}
}

// node converts the debugger's description of one cluster node to the form that the web page draws.
func (b *viewBuilder) node(n *stepper.SceneNode) Node {
	node := Node{
		Key: endpointKey(stepper.Endpoint{Node: n.ID}), Name: n.Name, Role: b.render(display.Word(n.Role)), Leads: n.Leads,
		State: b.render(n.State), Colour: -1, IsApplication: n.IsApplication,
		HasLog: n.HasLog, Log: b.cells(n.Log), Removed: b.cells(n.Removed),
	}
	if slices.Contains([]stepper.NodeStatus{stepper.NodeDown, stepper.NodePaused}, n.Status) {
		node.Status, node.StatusText = n.Status, b.render(n.Status.Describe())
	}
	if c := n.Countdown; c != nil {
		node.Countdown = &Countdown{c.Set.Milliseconds(), c.Earliest.Milliseconds(), c.Latest.Milliseconds(), max(1, c.Longest.Milliseconds()), b.render(c.Text)}
	}
	if n.Term != 0 {
		node.Colour = display.Colour(n.Term)
	}
	for _, fact := range n.Facts {
		node.Facts = append(node.Facts, b.render(i18n.New("page.fact", "Name", fact.Name, "Value", fact.Value)))
	}
	return node
}

// cells converts the boxes that depict a node's log entries to the form that the web page draws. It
// keeps only the last maxPictureCells boxes.
func (b *viewBuilder) cells(log []display.Cell) (cells []Cell) {
	for _, c := range log[max(0, len(log)-maxPictureCells):] {
		cell := Cell{Index: c.Index, Position: c.Position, Colour: display.Colour(c.Term), Text: b.render(display.Word(c.Text)), Committed: c.Committed}
		cell.CommittedElsewhere = c.CommittedElsewhere
		if c.Term != 0 {
			cell.Term = display.Term(c.Term)
		}
		cells = append(cells, cell)
	}
	return cells
}

// nameEndings holds the characters that can end the message's name at the start of a label, such as
// the space in "Accept 1.1: x=A". It includes the Chinese colon and comma.
const nameEndings = " :,：，"

// message converts m, a network message in the debugger's picture of the cluster (scene), to the
// data from which the web page draws it. isRoutine is true for background traffic, such as
// heartbeats.
func (b *viewBuilder) message(m *stepper.SceneMessage, scene *stepper.Scene, isRoutine bool) Message {
	label := b.render(m.Label)
	message := Message{
		ID: m.ID, From: endpointKey(m.From), To: endpointKey(m.To), Label: label, Name: label,
		IsRoutine: isRoutine, EndStep: m.EndStep, WillBeLost: m.Lost,
	}
	if end := strings.IndexAny(label, nameEndings); end > 0 {
		message.Name, message.Detail = label[:end], strings.TrimLeft(label[end:], nameEndings)
	}
	switch {
	case m.EndStep == scene.Step && m.Lost:
		message.Outcome = "lost"
	case m.EndStep == scene.Step:
		message.Outcome = "arrived"
	case m.EndAt > m.SentAt: // Rounding keeps an exported page small.
		message.Progress = math.Round(10*float64(scene.Time-m.SentAt)/float64(m.EndAt-m.SentAt)) / 10
	}
	return message
}
