package site

import (
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/stepper"
)

// Values is stepper.Values in the reader's language.
type Values struct {
	// Clusters holds one cluster or two, from left to right.
	Clusters []Cluster
	// Actions lists the requests and faults.
	Actions []Action
	// Key names the key whose values the nodes show, or is "".
	Key string
	// Explanation says why the last request has gone wrong or has different answers, or is "".
	Explanation string
	// Hint suggests what to do next, or is "".
	Hint string
}

// Cluster is stepper.Cluster in the reader's language.
type Cluster struct {
	// Title names the design or the run, or is "".
	Title string
	// Settings lists the design's settings, or is "".
	Settings string
	// Sides holds the groups of nodes that a partition separates.
	Sides []Side
	// Cuts lists the cut links within a side, or is "".
	Cuts string
	// Verdict says what the cluster has given up so far.
	Verdict Response
	// Rows holds the latest messages, if there are two clusters. One alone has a Picture.
	Rows []FoldedRow
}

// Side is a group of nodes that reach each other.
type Side struct {
	// Nodes holds them in the order of their IDs.
	Nodes []ValueNode
	// LacksLeader is true if none of them leads, although the protocol has a leader.
	LacksLeader bool
}

// ValueNode is stepper.ValueNode in the reader's language.
type ValueNode struct {
	// ID identifies the node.
	ID protocols.NodeID
	// Name is the name of the node.
	Name string
	// Lines holds the node's value, or a line for each of its keys.
	Lines []string
	// HasFacts is true if Lines is not just the value of Values.Key.
	HasFacts bool
	// Shade is the same for nodes with the same values, and 0 for the initial ones.
	Shade int
	// Status says whether the node is down, paused or the leader.
	Status stepper.NodeStatus
	// Note is a word such as "primary" or "in doubt", or "".
	Note string
	// Client names the client at the node, or is "".
	Client string
	// Request is the node's latest request, or "".
	Request string
	// Answer is the answer to Request.
	Answer Response
}

// Action is stepper.Action in the reader's language.
type Action struct {
	// Time is when it happens, such as "15 s".
	Time string
	// End is the time for the command stepper.GoToTime that shows its result.
	End time.Duration
	// Text says what happens.
	Text string
	// Answers holds the result in each cluster.
	Answers []Response
	// IsOwn is true for a request of the reader.
	IsOwn bool
	// IsCurrent is true for the last action that has happened.
	IsCurrent bool
	// IsLater is true if the action has not happened yet.
	IsLater bool
}

// Response is the result of a request; see stepper.Answer.
type Response struct {
	// Outcome classifies the result. It is "" for a fault.
	Outcome stepper.Outcome
	// Text describes it.
	Text string
}

// FoldedRow is stepper.FoldedRow in the reader's language.
type FoldedRow struct {
	// Label says what happens.
	Label string
	// Arrows holds the sender and the receiver of each message.
	Arrows []network.Pair
	// Nodes lists the nodes that get Glyph.
	Nodes []protocols.NodeID
	// Glyph is the symbol for the kind of step.
	Glyph string
}

// maxFoldedRows is the length of Cluster.Rows.
const maxFoldedRows = 8

// values converts the level of values to the form that the web page draws.
func (b *viewBuilder) values(from *stepper.Values) *Values {
	v := &Values{Key: from.Key, Explanation: b.render(from.Explanation), Hint: b.render(from.Hint)}
	for i := range from.Clusters {
		c := &from.Clusters[i]
		cluster := Cluster{
			Title: b.render(c.Title), Settings: b.render(c.Settings), Cuts: b.render(c.Cuts), Verdict: b.answer(stepper.Answer(c.Verdict)),
		}
		for _, side := range c.Sides {
			cluster.Sides = append(cluster.Sides, b.side(side))
		}
		if len(from.Clusters) > 1 {
			cluster.Rows = b.foldedRows(c.Tree)
		}
		v.Clusters = append(v.Clusters, cluster)
	}
	for _, a := range from.Actions {
		action := Action{Time: b.render(stepper.RoundTime(a.Time)), End: a.End, Text: b.render(a.Text), IsOwn: a.IsOwn, IsCurrent: a.IsCurrent, IsLater: a.IsLater}
		for _, answer := range a.Answers {
			action.Answers = append(action.Answers, b.answer(answer))
		}
		v.Actions = append(v.Actions, action)
	}
	return v
}

func (b *viewBuilder) side(from stepper.Side) Side {
	side := Side{LacksLeader: from.LacksLeader}
	for _, n := range from.Nodes {
		side.Nodes = append(side.Nodes, ValueNode{
			ID: n.ID, Name: n.Name, Lines: b.renderAll(n.Lines), HasFacts: n.HasFacts, Shade: n.Shade, Status: n.Status, Note: b.render(n.Note),
			Client: n.Client, Request: b.render(n.Request), Answer: b.answer(n.Answer),
		})
	}
	return side
}

func (b *viewBuilder) foldedRows(t *stepper.Tree) (rows []FoldedRow) {
	for _, row := range t.FoldedRows(maxFoldedRows) {
		glyph, nodes := row.Marks()
		rows = append(rows, FoldedRow{b.render(row.Label), row.Arrows, nodes, string(glyph)})
	}
	return rows
}

func (b *viewBuilder) answer(a stepper.Answer) Response { return Response{a.Outcome, b.render(a.Text)} }
