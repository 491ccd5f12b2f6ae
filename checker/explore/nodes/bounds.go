package nodes

import (
	"fmt"
	"strings"

	"quorumlab/checker/invariant"
	"quorumlab/protocols"
	"quorumlab/sim/render"
)

// Bounds describes which of the world's runs are explored, one bound per line.
func (m *Model) Bounds() []string {
	b, l := &m.config.Budgets, &m.config.Limits
	streams := m.config.Protocol.Links == protocols.Stream
	bounds := []string{counted(m.nodes, "node") + "; " + m.asking()}
	add := func(n int, what, each string) {
		if n > 0 {
			bounds = append(bounds, "up to "+counted(n, what)+each)
		}
	}
	restarts := "a restart at any time"
	if l.Deathly {
		restarts = "and no restart"
	}
	sent := ""
	if streams && l.Power {
		sent = ", and any number of the last messages sent"
	}
	add(b.Crashes, "crash", ", which may lose any number of the last writes not yet forced to disk"+sent+"; "+restarts)
	if b.Crashes > 0 && !l.Deathly {
		add(b.Losses, "disk", " lost while the node is down: it restarts with an empty one, or with an older copy that lacks the last forced write")
		add(b.Edits, "node", " upgraded while it is down: its messages have one more field and one more kind, and the parameters that may differ between nodes do")
	}
	if streams {
		add(b.Breaks, "break", " of a stream: any message may be lost, together with all that follow it in its direction")
	}
	add(b.Drops, "datagram", " lost")
	add(b.Duplicates, "datagram", " duplicated")
	add(b.Cuts, "cut", ", each of one node from all others, until it heals at any time")
	add(b.Timers, "timer", " running out at any time")
	add(b.Changes, "change", " of the members, each adding or removing any one node")
	if m.config.Members != nil {
		bounds = append(bounds, "at the start "+strings.Join(m.config.Names[:len(m.config.Members)], ", ")+" vote")
	}
	if m.config.AtLast {
		turns := ""
		if m.config.Turns {
			turns = ", and the nodes' clocks tick in turn"
		}
		bounds = append(bounds, "timers that run out, as often as they like, when nothing else can happen but a fault or a restart"+turns)
		if m.serving {
			bounds = append(bounds, "clients ask until they are answered; what comes after that is not explored")
		}
	} else {
		add(b.Idle, "timer", " running out when nothing else can happen but a fault or a restart")
	}
	if len(l.Fires) > 0 && b.Timers+b.Idle > 0 {
		bounds = append(bounds, "the only timers that fire: "+strings.Join(l.Fires, ", "))
	}
	add(b.Expirations, "time", " that a client gives up waiting")
	if b.Ticks > 0 {
		bounds = append(bounds, "up to "+counted(b.Ticks, "tick")+" of time pass on the nodes' clocks, "+m.skewed())
	}
	if streams {
		bounds = append(bounds, "streams deliver in order")
	} else {
		bounds = append(bounds, "datagrams arrive in any order")
	}
	bounds = append(bounds, m.beginning()...)
	bounds = append(bounds, l.prompt()...)
	for _, i := range m.config.Protocol.Lab.Invariants {
		if why, _ := invariant.WhyUnknown(i, Lacks()); !why.IsZero() && !m.config.AtLast && !m.ended(i.Name) {
			bounds = append(bounds, i.Name+" is not judged: "+render.English(why))
		}
	}
	return bounds
}

// prompt says in words what takes no time.
func (l *Limits) prompt() (bounds []string) {
	if l.PromptDisks {
		bounds = append(bounds, "a node handles no event while its disk is busy")
	}
	if l.AllHints {
		bounds = append(bounds, "every message arrives at once, in one order, unless a timer or a fault comes first")
	} else if l.PromptHints {
		bounds = append(bounds, "messages that are only hints (votes in elections) arrive at once, in one order")
	}
	return bounds
}

// asking says in words how many clients ask how much.
func (m *Model) asking() string {
	clients, commands := m.config.Clients[:m.clientCount()], 0
	for _, c := range clients {
		commands = max(commands, len(c.Commands))
	}
	each := ""
	switch {
	case commands == 0:
		return "no clients"
	case len(clients) > 1:
		each = ", each"
	}
	return counted(len(clients), "client") + each + " with up to " + counted(commands, "command")
}

// skewed says in words how wrong clocks may be.
func (m *Model) skewed() string {
	if m.config.Skew == 0 {
		return "which all agree"
	}
	return fmt.Sprintf("one of which at most lags in each: as far as two clocks can part whose rates are wrong by %g %%",
		float64(m.config.Skew)*100/million)
}

// counted counts things in words.
func counted(n int, what string) string {
	switch {
	case n == 1:
		return "1 " + what
	case strings.HasSuffix(what, "sh"):
		what += "e"
	}
	return fmt.Sprintf("%d %ss", n, what)
}
