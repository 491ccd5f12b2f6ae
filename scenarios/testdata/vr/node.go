package vr

import (
	"slices"
	"time"

	p "quorumlab/protocols"
	"quorumlab/protocols/kv"
)

type Entry struct {
	Via     p.NodeID
	Client  p.ClientID
	Request uint64
	Command p.Command
}
type Prepare struct {
	View, After, Commit int
	Entries             []Entry
}
type PrepareOK struct{ View, Op int }
type StartViewChange struct{ View int }
type DoViewChange struct {
	View, LastNormal, Commit int
	Log                      []Entry
}
type StartView struct {
	View, Commit int
	Log          []Entry
}
type GetState struct{ View int }
type Recovery struct{ Nonce, View int }
type RecoveryResponse struct {
	Nonce, View, Commit int
	Log                 []Entry
}

// Meta holds the counter for the nonce, and with view=disk the view.
type Meta struct{ Boots, View int }

type Node struct {
	Self                     p.NodeID
	Nodes                    []p.NodeID
	Tick                     time.Duration
	Truncates, Diskless      bool
	Status                   string
	View, LastNormal, Commit int
	Meta                     Meta
	Log                      []Entry
	Acked                    map[p.NodeID]int
	Starts                   map[p.NodeID]bool
	Dos                      map[p.NodeID]DoViewChange
	Responses                map[p.NodeID]RecoveryResponse
	Sessions                 kv.Sessions
}

var timer = p.Timer{Name: "tick"}

func (n *Node) primaryOf(v int) p.NodeID { return n.Nodes[v%len(n.Nodes)] }
func (n *Node) leads() bool              { return n.Status == "normal" && n.primaryOf(n.View) == n.Self }
func (n *Node) all(m p.Message, out *p.Effects) {
	for _, to := range n.Nodes {
		if to != n.Self {
			out.Send(to, m)
		}
	}
}
func (n *Node) arm(out *p.Effects) {
	if n.leads() || n.Status == "recovering" {
		out.SetTimer(timer, n.Tick, n.Tick)
	} else {
		out.SetTimer(timer, 4*n.Tick, 8*n.Tick)
	}
}

func (n *Node) Step(_ time.Duration, event p.Event, out *p.Effects) {
	switch e := event.(type) {
	case p.Recovered:
		n.Meta, _ = e.Disk.Meta.(Meta)
		n.Meta.Boots++
		out.Persist(1, p.SetMeta{Meta: n.Meta})
	case p.Persisted:
		switch {
		case n.Status == "" && n.Meta.Boots == 1:
			n.enter(0, nil, 0, out)
		case n.Status == "":
			n.Status, n.Responses = "recovering", map[p.NodeID]RecoveryResponse{}
			n.all(Recovery{n.Meta.Boots, n.Meta.View}, out)
			n.arm(out)
		case n.Status == "changing" && int(e.Mark) == n.View+1:
			n.doViewChange(out)
		}
	case p.Requested:
		if entry := (Entry{n.Self, e.Client, e.Request, e.Command}); n.leads() {
			n.receive(n.Self, entry, out)
		} else if n.Status == "normal" {
			out.Send(n.primaryOf(n.View), entry)
		}
	case p.TimerFired:
		switch {
		case n.Status == "recovering":
			n.all(Recovery{n.Meta.Boots, n.Meta.View}, out)
		case n.leads():
			n.all(Prepare{n.View, len(n.Log), n.Commit, nil}, out)
		default:
			n.change(n.View+1, out)
		}
		n.arm(out)
	case p.Received:
		if r, ok := e.Message.(RecoveryResponse); ok && n.Status == "recovering" && r.Nonce == n.Meta.Boots {
			n.Responses[e.From] = r
			view := n.Meta.View
			for _, r := range n.Responses {
				view = max(view, r.View)
			}
			if r, ok := n.Responses[n.primaryOf(view)]; ok && r.View == view && len(n.Responses) > len(n.Nodes)/2 {
				n.enter(view, r.Log, r.Commit, out)
			}
		} else if n.Status == "normal" || n.Status == "changing" {
			n.receive(e.From, e.Message, out)
		}
	}
}

func (n *Node) change(view int, out *p.Effects) {
	if view > n.View {
		n.View, n.Status, n.Acked = view, "changing", nil
		n.Starts, n.Dos = map[p.NodeID]bool{}, map[p.NodeID]DoViewChange{}
		n.all(StartViewChange{view}, out)
		n.arm(out)
	}
}

func (n *Node) doViewChange(out *p.Effects) {
	if m := (DoViewChange{n.View, n.LastNormal, n.Commit, slices.Clone(n.Log)}); n.primaryOf(n.View) == n.Self {
		n.receive(n.Self, m, out)
	} else {
		out.Send(n.primaryOf(n.View), m)
	}
}

func (n *Node) enter(view int, log []Entry, commit int, out *p.Effects) {
	n.Status, n.View, n.LastNormal, n.Log = "normal", view, view, slices.Clone(log)
	n.Acked, n.Starts, n.Dos, n.Responses = map[p.NodeID]int{}, nil, nil, nil
	n.apply(commit, out)
	n.arm(out)
	if n.leads() {
		out.Note(p.Note{Kind: p.Leading, Term: uint64(view + 1)})
	} else if len(log) > commit {
		out.Send(n.primaryOf(view), PrepareOK{view, len(log)})
	}
}

func (n *Node) receive(from p.NodeID, message p.Message, out *p.Effects) {
	f := len(n.Nodes) / 2
	switch m := message.(type) {
	case Entry:
		if n.leads() {
			n.all(Prepare{n.View, len(n.Log), n.Commit, []Entry{m}}, out)
			n.Log = append(n.Log, m)
		}
	case Prepare:
		if m.View < n.View {
			return
		}
		if m.View > n.View && n.Status == "normal" && n.Truncates { // Section 5.2.
			n.View, n.LastNormal, n.Log = m.View, m.View, slices.Clone(n.Log[:min(n.Commit, len(n.Log))])
		}
		n.arm(out)
		if m.View > n.View || n.Status != "normal" || m.After > len(n.Log) {
			out.Send(from, GetState{m.View})
			return
		}
		if m.After == len(n.Log) {
			n.Log = append(n.Log, m.Entries...)
		}
		if n.apply(m.Commit, out); len(n.Log) > m.Commit {
			out.Send(from, PrepareOK{n.View, len(n.Log)})
		}
	case PrepareOK:
		if n.leads() && m.View == n.View {
			n.Acked[from], n.Acked[n.Self] = max(n.Acked[from], m.Op), len(n.Log)
			var ops []int
			for _, id := range n.Nodes {
				ops = append(ops, n.Acked[id])
			}
			slices.Sort(ops)
			n.apply(ops[len(ops)-f-1], out)
		}
	case GetState:
		if n.leads() && m.View == n.View {
			out.Send(from, StartView{n.View, n.Commit, slices.Clone(n.Log)})
		}
	case StartView:
		if m.View > n.View || m.View == n.View && (n.Status != "normal" || len(m.Log) > len(n.Log)) {
			n.enter(m.View, m.Log, m.Commit, out)
		}
	case StartViewChange:
		if n.change(m.View, out); m.View == n.View && n.Status == "changing" && !n.Starts[from] {
			if n.Starts[from] = true; len(n.Starts) == f && n.Diskless {
				n.doViewChange(out)
			} else if len(n.Starts) == f {
				n.Meta.View = n.View
				out.Persist(uint64(n.View+1), p.SetMeta{Meta: n.Meta})
			}
		}
	case DoViewChange:
		if n.change(m.View, out); m.View == n.View && n.Status == "changing" {
			n.Dos[from] = m
			if best, ok := n.Dos[n.Self]; ok && len(n.Dos) > f {
				commit := 0
				for _, id := range n.Nodes {
					d := n.Dos[id]
					if commit = max(commit, d.Commit); d.LastNormal > best.LastNormal || d.LastNormal == best.LastNormal && len(d.Log) > len(best.Log) {
						best = d
					}
				}
				n.enter(n.View, best.Log, commit, out)
				n.all(StartView{n.View, commit, best.Log}, out)
			}
		}
	case Recovery:
		if n.change(m.View, out); n.leads() {
			out.Send(from, RecoveryResponse{m.Nonce, n.View, n.Commit, slices.Clone(n.Log)})
		} else if n.Status == "normal" {
			out.Send(from, RecoveryResponse{Nonce: m.Nonce, View: n.View})
		}
	}
}

func (n *Node) apply(index int, out *p.Effects) {
	for n.Commit < min(index, len(n.Log)) {
		e := n.Log[n.Commit]
		n.Commit++
		out.Note(p.Note{Kind: p.Delivered, Term: 1, Slot: uint64(n.Commit), Value: e})
		if result, _ := n.Sessions.Apply(e.Client, e.Request, e.Command); result != nil && e.Via == n.Self {
			out.Reply(e.Client, e.Request, result)
		}
	}
}
