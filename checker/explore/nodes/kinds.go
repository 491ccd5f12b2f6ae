package nodes

import (
	"fmt"
	"os"
	"strings"

	"quorumlab/checker/explore"
	"quorumlab/protocols"
	"quorumlab/protocols/display"
)

// The kinds of step.
const (
	kindDeliver = iota
	kindLearn   // that a stream broke
	kindFire
	kindSync
	kindCrash
	kindRestart
	kindInvoke
	kindRequest
	kindAnswer
	kindExpire
	kindLate
	kindDrop
	kindDuplicate
	kindBreak
	kindCut
	kindHeal
	kindLost // to a cut
	kindMiss // what is lost because a node is down
	kindAnew // a client asks anew
	kindTurn // the clock of a node ticks
	kindPass // a tick of time passes on all clocks
	kindCount
)

// kind is what is known of the steps of a kind.
type kind struct {
	name string
	// ordinary steps are not faults, restarts or timer steps.
	ordinary bool
	// words describe a step, with placeholders that Explain fills in.
	words string
}

var kinds = [kindCount]kind{
	kindDeliver:   {"deliver", true, "$peer receives from $node: $message"},
	kindLearn:     {"learn of a break", true, "$peer: disconnected from $node"},
	kindFire:      {"fire", false, "$node's timer fires: $timer"},
	kindSync:      {"sync", true, "$node's fsync completes"},
	kindCrash:     {"crash", false, "$node crashes; of its unforced writes $kept are on the disk$losses"},
	kindRestart:   {"restart", false, "$node restarts$disk"},
	kindInvoke:    {"invoke", true, "$client asks: $command"},
	kindRequest:   {"request", true, "$peer receives the request of $client"},
	kindAnswer:    {"answer", true, "$client receives the answer of $peer"},
	kindExpire:    {"expire", false, "$client gives up on $peer"},
	kindLate:      {"late request", true, "$peer receives a request that $client has given up"},
	kindDrop:      {"drop", false, "a message is lost: $node→$peer: $message"},
	kindDuplicate: {"duplicate", false, "a message is duplicated: $node→$peer: $message"},
	kindBreak:     {"break", false, "the connection breaks: $node↔$peer; $arriving packets still arrive"},
	kindCut:       {"cut", false, "$node is cut off from all others"},
	kindHeal:      {"heal", false, "the cut of $node is healed"},
	kindLost:      {"lose to a cut", true, "a message is lost to the cut: $node→$peer: $message"},
	kindMiss:      {"lose to a crash", true, "a message is lost, for $peer is down: $node→$peer: $message"},
	kindAnew:      {"ask anew", false, "$client asks again"},
	kindTurn:      {"tick", false, "the clock of $node ticks"},
	kindPass:      {"pass of time", false, "$time"},
}

// parts returns what a label was made of, beside the kind.
func parts(label explore.Label) (a, b int, c uint32) {
	return int(label >> 8 & 0xff), int(label >> 16 & 0xff), uint32(label >> 24)
}

// Kinds implements explore.Model.
func (m *Model) Kinds() []string {
	var names []string
	for _, k := range kinds {
		names = append(names, k.name)
	}
	return names
}

// Actor implements explore.Model: nodes step, then clients, then the faults.
func (m *Model) Actor(label explore.Label) int {
	a, b, _ := parts(label)
	switch label.Kind() {
	case kindDeliver, kindLearn, kindRequest, kindLate:
		return b - 1
	case kindFire, kindSync, kindRestart:
		return a - 1
	case kindInvoke, kindAnswer, kindExpire:
		return m.nodes + a
	}
	return m.nodes + len(m.config.Clients)
}

// Explain implements explore.Model.
func (m *Model) Explain(label explore.Label) string {
	a, b, c := parts(label)
	if label.Kind() == kindInvoke && a == m.operator {
		var who []string
		for _, id := range membersOf(uint8(c)) {
			who = append(who, m.name(id))
		}
		return "the operator asks for the members " + strings.Join(who, ", ")
	}
	return os.Expand(kinds[label.Kind()].words, func(part string) string {
		switch part {
		case "node":
			return m.name(protocols.NodeID(a))
		case "peer":
			return m.name(protocols.NodeID(b))
		case "client":
			return m.config.Clients[a].Name
		case "command":
			return m.tellCommand(a, b+1)
		case "message":
			return m.narrator.Value(m.messages.At(c))
		case "timer":
			return display.Timer(m.timers.At(c))
		case "kept":
			if b&unsaved != 0 {
				return fmt.Sprintf("%d, and not the snapshot that was being written,", b&^unsaved)
			}
			return fmt.Sprint(b)
		case "disk":
			return [...]string{
				kept: "", emptied: " with an empty disk: the old one is lost",
				copied: " with an older state: what it stored last is lost",
				edited: " with a newer version and an edited configuration",
			}[b]
		case "losses":
			return m.tellLosses(losses(c))
		case "arriving":
			return fmt.Sprintf("%d and %d", c&0xff, c>>8)
		}
		if a == 0 {
			return fmt.Sprintf("%v pass on all clocks", m.config.Tick)
		}
		return fmt.Sprintf("%v pass on all clocks, but on that of %s %v", m.config.Tick, m.name(protocols.NodeID(a)), m.config.lagging())
	})
}
