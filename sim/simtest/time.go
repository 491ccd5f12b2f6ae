package simtest

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/sim"
)

// settleMax is the number of choices after which settle gives up on a cluster that does not
// quiesce.
const settleMax = 10_000

// settle lets all packets arrive and all forces complete, and what follows
// from them, without a timer.
func (p *player) settle(words []string) {
	if len(words) > 0 {
		fail("settle stands alone")
	}
	for range settleMax {
		if !p.settleOne() {
			return
		}
	}
	fail("the cluster does not settle: messages keep causing messages")
}

// settleOne moves the oldest movable packet, or else completes a force.
func (p *player) settleOne() (moved bool) {
	for _, q := range p.flying(p.links(nil)) {
		if !p.sim.Held(q.from, q.to) && p.move(sim.Deliver, q) {
			return true
		}
	}
	for i := range p.sim.World.Nodes {
		cell := &p.sim.World.Nodes[i]
		if cell.Up && cell.Disk.Syncing > 0 && p.choose(sim.Choice{Kind: sim.Sync, Node: cell.ID}) {
			return true
		}
	}
	return false
}

// untilMax is the default time limit of "run until".
const untilMax = time.Minute

// run lets time pass: DURATION, or until CONDITION [within DURATION].
func (p *player) run(words []string) {
	if len(words) == 0 {
		fail(`write "run DURATION" or "run until CONDITION"`)
	}
	p.brief = p.asked != "closely"
	p.count.delivered, p.count.lost, p.count.forces = 0, 0, 0
	start := p.sim.World.Now
	if words[0] != "until" {
		_, err := p.sim.RunUntil(start+duration(words), nil)
		must(err)
		p.summarize("")
		return
	}
	limit := untilMax
	words = words[1:]
	if at := slices.Index(words, "within"); at >= 0 {
		limit, words = duration(words[at+1:]), words[:at]
	}
	holds := p.condition(words)
	stopped := holds()
	if !stopped {
		var err error
		stopped, err = p.sim.RunUntil(start+limit, holds)
		must(err)
	}
	p.summarize(fmt.Sprintf("after %v: ", (p.sim.World.Now - start).Round(time.Millisecond)))
	if !stopped {
		fail("it did not come to that within %v", limit)
	}
}

func duration(words []string) time.Duration {
	d, err := time.ParseDuration(strings.Join(words, " "))
	if err != nil || d <= 0 {
		fail("%q is not a duration", strings.Join(words, " "))
	}
	return d
}

func (p *player) summarize(when string) {
	p.say("  (%sarrived %d, lost %d, forced %d)", when, p.count.delivered, p.count.lost, p.count.forces)
}

// condition returns a test of whether the words have since come true.
func (p *player) condition(words []string) func() bool {
	switch {
	case len(words) == 0:
		fail("until what?")
	case len(words) == 1 && words[0] == "quiet":
		return p.quiet
	case len(words) == 3 && strings.Join(words[1:], " ") == "is answered":
		client := p.clientNamed(words[0])
		if client == 0 {
			fail("no client %q", words[0])
		}
		if _, answered := p.answers[client]; !answered && !p.sim.World.Clients[client-1].Open {
			fail("%s asked for nothing", words[0])
		}
		return func() bool { return !p.sim.World.Clients[client-1].Open }
	}
	what, at := words, protocols.NodeID(0)
	if slices.Contains(words, "at") {
		what, at = p.at(words)
	}
	from, phrase := len(p.notes), strings.Join(what, " ")
	return func() bool { return p.countNotes(from, phrase, at) > 0 }
}

// quiet reports whether nothing moves but timers.
func (p *player) quiet() bool {
	w := p.sim.World
	return !slices.ContainsFunc(p.flying(p.links(nil)), func(q packet) bool { return !p.sim.Held(q.from, q.to) }) &&
		!slices.ContainsFunc(w.Nodes, func(c sim.Machine) bool { return c.Up && c.Disk.Syncing > 0 }) &&
		!slices.ContainsFunc(w.Calls, func(c sim.Call) bool { return !c.Waiting || c.Answered })
}

// countNotes counts the notes that match a kind, a quoted text, or both (the text then
// unquoted), from a position on; at a node, or anywhere if that is 0.
func (p *player) countNotes(from int, phrase string, at protocols.NodeID) (n int) {
	for _, noted := range p.notes[from:] {
		kind, text := string(noted.note.Kind), noted.note.Text
		if (at == 0 || at == noted.node) && (phrase == kind || phrase == `"`+text+`"` || phrase == kind+" "+text) {
			n++
		}
	}
	return n
}

// fromHere: here on.
func (p *player) fromHere(words []string) {
	if strings.Join(words, " ") != "here on" {
		fail(`write "from here on"`)
	}
	p.notes, p.sent = nil, nil
}
