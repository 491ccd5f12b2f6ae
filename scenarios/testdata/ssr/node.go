// Package ssr is Raft with the single-server changes of Ongaro's thesis (2014), chapter 4. Its followers
// refer clients to the leader, and it does not say that it has sessions.
package ssr

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

type ID = protocols.NodeID

// Entry is a request, a configuration (Members), or a leader's empty first entry.
type Entry struct {
	Term    uint64
	Via     ID
	Client  protocols.ClientID
	Request uint64
	Command protocols.Command
	Members []ID
}

func (e Entry) Origin() (protocols.ClientID, uint64) { return e.Client, e.Request }

type Meta struct {
	Term uint64
	Vote ID
}
type RequestVote struct{ Term, LastIndex, LastTerm uint64 }
type Vote struct{ Term uint64 }
type Append struct {
	Term, After, AfterTerm, Commit uint64
	Entries                        []Entry
}
type Ack struct {
	Term, Index uint64
	OK          bool
}
type Held struct {
	Mark    uint64
	To      ID
	Message protocols.Message
}

type Node struct {
	Self           ID
	Nodes, Initial []ID
	Tick           time.Duration
	Fixed, Halted  bool
	Reports        bool
	Meta           Meta
	Log            []Entry
	Commit         uint64
	Leader         ID
	Votes          []ID
	Next, Match    map[ID]uint64
	Mark, Synced   uint64
	Held           []Held
	Sessions       kv.Sessions
}

var election, heartbeat = protocols.Timer{Name: "election"}, protocols.Timer{Name: "heartbeat"}

func (n *Node) StateMachine() protocols.StateMachine { return n.Sessions.Machine }
func (n *Node) last() uint64                         { return uint64(len(n.Log)) }

func (n *Node) termAt(index uint64) uint64 {
	if index == 0 {
		return 0
	}
	return n.Log[index-1].Term
}

// config returns the last configuration up to an index, and its index.
func (n *Node) config(upTo uint64) ([]ID, uint64) {
	for i := upTo; i > 0; i-- {
		if members := n.Log[i-1].Members; len(members) > 0 {
			return members, i
		}
	}
	return n.Initial, 0
}

func (n *Node) majority(has func(ID) bool) bool {
	members, _ := n.config(n.last())
	count := 0
	for _, id := range members {
		if has(id) {
			count++
		}
	}
	return count > len(members)/2
}

func (n *Node) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	if n.Halted {
		return
	}
	switch e := event.(type) {
	case protocols.Recovered:
		if e.Disk.Serial != 0 || e.Disk.DescribeDamage() != "" {
			n.Halted = true
			out.Note(protocols.Note{Kind: protocols.Halted, Text: "the disk was replaced or is damaged"})
			return
		}
		n.Meta, _ = e.Disk.Meta.(Meta)
		for _, record := range e.Disk.Log {
			n.Log = append(n.Log, record.(Entry))
		}
		out.SetTimer(election, 5*n.Tick, 10*n.Tick)
	case protocols.Requested:
		entry := Entry{Via: n.Self, Client: e.Client, Request: e.Request, Command: e.Command}
		if _, ok := e.Command.(protocols.TransferLeadership); ok {
			out.Refuse(e.Client, e.Request, protocols.Unsupported)
		} else if n.Leader != n.Self {
			out.Refuse(e.Client, e.Request, protocols.NotLeader)
		} else {
			n.onRequest(entry, out)
		}
	case protocols.Received:
		n.receive(e.From, e.Message, out)
	case protocols.Persisted:
		n.Synced = e.Mark
		for len(n.Held) > 0 && n.Held[0].Mark <= n.Synced {
			held := n.Held[0]
			n.Held = n.Held[1:]
			n.send(held.To, held.Message, out)
		}
	case protocols.TimerFired:
		if e.Timer == heartbeat {
			n.replicate(out)
		} else {
			n.campaign(out)
		}
	}
}

func (n *Node) send(to ID, m protocols.Message, out *protocols.Effects) {
	if to == n.Self {
		n.receive(to, m, out)
	} else {
		out.Send(to, m)
	}
}

func (n *Node) sendDurable(to ID, m protocols.Message, out *protocols.Effects) {
	if n.Synced == n.Mark {
		n.send(to, m, out)
	} else {
		n.Held = append(n.Held, Held{n.Mark, to, m})
	}
}

func (n *Node) persist(write protocols.Write, out *protocols.Effects) {
	n.Mark++
	out.Persist(n.Mark, write)
}

func (n *Node) follow(leader ID, out *protocols.Effects) {
	n.Leader, n.Votes, n.Next, n.Match = leader, nil, nil, nil
	out.CancelTimer(heartbeat)
	out.SetTimer(election, 5*n.Tick, 10*n.Tick)
}

// current adopts a higher term, and reports whether term is the node's.
func (n *Node) current(term uint64, out *protocols.Effects) bool {
	if term > n.Meta.Term {
		n.Meta = Meta{Term: term}
		n.persist(protocols.SetMeta{Meta: n.Meta}, out)
		if n.Leader == n.Self {
			n.follow(0, out)
		}
		n.Leader, n.Votes = 0, nil
	}
	return term == n.Meta.Term
}

func (n *Node) campaign(out *protocols.Effects) {
	n.follow(0, out)
	members, at := n.config(n.last())
	if !slices.Contains(members, n.Self) {
		if before, _ := n.config(max(at, 1) - 1); at <= n.Commit || !slices.Contains(before, n.Self) {
			return
		}
	}
	n.Meta = Meta{n.Meta.Term + 1, n.Self}
	n.persist(protocols.SetMeta{Meta: n.Meta}, out)
	n.Votes = []ID{0}
	n.sendDurable(n.Self, Vote{n.Meta.Term}, out)
	for _, to := range members {
		if to != n.Self {
			n.sendDurable(to, RequestVote{n.Meta.Term, n.last(), n.termAt(n.last())}, out)
		}
	}
}

func (n *Node) receive(from ID, message protocols.Message, out *protocols.Effects) {
	switch m := message.(type) {
	case RequestVote:
		mine := n.termAt(n.last())
		if n.current(m.Term, out) && (n.Meta.Vote == 0 || n.Meta.Vote == from) && (m.LastTerm > mine || m.LastTerm == mine && m.LastIndex >= n.last()) {
			n.Meta.Vote = from
			n.persist(protocols.SetMeta{Meta: n.Meta}, out)
			out.SetTimer(election, 5*n.Tick, 10*n.Tick)
			n.sendDurable(from, Vote{m.Term}, out)
		}
	case Vote:
		if n.current(m.Term, out) && len(n.Votes) > 0 && !slices.Contains(n.Votes, from) {
			n.Votes = append(n.Votes, from)
			slices.Sort(n.Votes)
			if n.majority(func(id ID) bool { return slices.Contains(n.Votes, id) }) {
				n.lead(out)
			}
		}
	case Append:
		n.onAppend(from, m, out)
	case Ack:
		if n.current(m.Term, out) && n.Leader == n.Self {
			n.onAck(from, m, out)
		}
	}
}

func (n *Node) lead(out *protocols.Effects) {
	n.Leader, n.Votes, n.Next, n.Match = n.Self, nil, map[ID]uint64{}, map[ID]uint64{}
	for _, id := range n.Nodes {
		n.Next[id] = n.last()
	}
	out.CancelTimer(election)
	out.Note(protocols.Note{Kind: protocols.Leading, Term: n.Meta.Term})
	n.propose(Entry{}, out)
}

func (n *Node) onRequest(entry Entry, out *protocols.Effects) {
	if change, ok := entry.Command.(protocols.Reconfigure); ok {
		members, at := n.config(n.last())
		differ := 0
		for _, id := range n.Nodes {
			if slices.Contains(members, id) != slices.Contains(change.Members, id) {
				differ++
			}
		}
		if differ > 1 {
			out.Refuse(entry.Client, entry.Request, protocols.Declined)
			return
		}
		// The repair of 2015: first commit an entry of the own term.
		if at > n.Commit || n.Fixed && n.termAt(n.Commit) != n.Meta.Term {
			out.Refuse(entry.Client, entry.Request, protocols.Busy)
			return
		}
		entry.Members = change.Members
	}
	n.propose(entry, out)
}

func (n *Node) propose(entry Entry, out *protocols.Effects) {
	entry.Term = n.Meta.Term
	n.Log = append(n.Log, entry)
	n.persist(protocols.Append{Record: entry}, out)
	n.sendDurable(n.Self, Ack{n.Meta.Term, n.last(), true}, out)
	n.replicate(out)
}

func (n *Node) replicate(out *protocols.Effects) {
	for _, to := range n.Nodes {
		if to != n.Self {
			n.sendAppend(to, out)
		}
	}
	out.SetTimer(heartbeat, n.Tick, n.Tick)
}

func (n *Node) sendAppend(to ID, out *protocols.Effects) {
	after := n.Next[to]
	n.Next[to] = min(after+64, n.last())
	out.Send(to, Append{n.Meta.Term, after, n.termAt(after), n.Commit, slices.Clone(n.Log[after:n.Next[to]])})
}

func (n *Node) onAppend(from ID, m Append, out *protocols.Effects) {
	if !n.current(m.Term, out) {
		n.sendDurable(from, Ack{Term: n.Meta.Term, Index: n.Commit}, out)
		return
	}
	n.follow(from, out)
	if m.After > n.last() {
		n.sendDurable(from, Ack{Term: m.Term, Index: n.last()}, out)
		return
	} else if n.termAt(m.After) != m.AfterTerm {
		n.sendDurable(from, Ack{Term: m.Term, Index: n.Commit}, out)
		return
	}
	index := m.After
	for _, entry := range m.Entries {
		if index++; index <= n.last() && n.termAt(index) != entry.Term {
			protocols.Assert(index > n.Commit, "a committed entry is never truncated")
			n.Log = slices.Clone(n.Log[:index-1])
			n.persist(protocols.Truncate{From: index}, out)
		}
		if index > n.last() {
			n.Log = append(n.Log, entry)
			n.persist(protocols.Append{Record: entry}, out)
		}
	}
	n.sendDurable(from, Ack{m.Term, index, true}, out)
	n.apply(min(m.Commit, index), out)
}

func (n *Node) onAck(from ID, m Ack, out *protocols.Effects) {
	if !m.OK {
		if after := max(m.Index, n.Match[from]); after < n.Next[from] {
			n.Next[from] = after
			n.sendAppend(from, out)
		}
		return
	}
	n.Match[from] = max(n.Match[from], m.Index)
	if n.termAt(m.Index) == n.Meta.Term && n.majority(func(id ID) bool { return n.Match[id] >= m.Index }) {
		n.apply(m.Index, out)
	}
	if members, at := n.config(n.last()); at <= n.Commit && !slices.Contains(members, n.Self) {
		n.replicate(out)
		n.follow(0, out)
	}
}

func (n *Node) apply(index uint64, out *protocols.Effects) {
	for n.Commit < index {
		entry := n.Log[n.Commit]
		n.Commit++
		out.Note(protocols.Note{Kind: protocols.Delivered, Term: entry.Term, Slot: n.Commit, Value: entry})
		mine := entry.Via == n.Self && n.Leader == n.Self && entry.Term == n.Meta.Term
		if len(entry.Members) > 0 && n.Reports {
			out.Note(protocols.Note{Kind: protocols.MembershipChanged, Slot: n.Commit, Value: protocols.Reconfigure{Members: entry.Members}})
		}
		if len(entry.Members) > 0 && mine {
			out.Reply(entry.Client, entry.Request, nil)
		} else if len(entry.Members) == 0 && entry.Command != nil {
			if result, _ := n.Sessions.Apply(entry.Client, entry.Request, entry.Command); result != nil && mine {
				out.Reply(entry.Client, entry.Request, result)
			}
		}
	}
}
