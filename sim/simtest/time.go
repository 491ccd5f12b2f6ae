package simtest

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/sim"
)

// maxSettleSteps limits the deliveries and fsyncs of the test script command "settle", which runs
// until none is pending. Without a limit it would never end if messages kept causing more messages.
const maxSettleSteps = 10_000

// settle executes the test script command "settle". It delivers packets and completes fsyncs until
// none is pending, without firing timers.
func (p *player) settle(words []string) {
	if len(words) > 0 {
		fail("settle stands alone")
	}
	for range maxSettleSteps {
		if !p.settleOne() {
			return
		}
	}
	fail("the cluster does not settle: messages keep causing messages")
}

// settleOne delivers the oldest deliverable packet or else completes one fsync. It reports whether
// it did either.
func (p *player) settleOne() (moved bool) {
	for _, q := range p.packetsInFlight(p.parseLinks(nil)) {
		if !p.sim.Held(q.from, q.to) && p.applyToPacket(sim.Deliver, q) {
			return true
		}
	}
	for i := range p.sim.World.Nodes {
		machine := &p.sim.World.Nodes[i]
		if machine.Up && machine.Disk.Syncing > 0 && p.choose(sim.Choice{Kind: sim.Sync, Node: machine.ID}) {
			return true
		}
	}
	return false
}

// defaultRunLimit is the simulated time after which the script command "run until CONDITION" fails,
// unless it sets another limit with "within".
const defaultRunLimit = time.Minute

// run executes the script command "run DURATION" or "run until CONDITION [within DURATION]", which
// lets simulated time pass, with random message delays and timers firing.
func (p *player) run(words []string) {
	if len(words) == 0 {
		fail(`write "run DURATION" or "run until CONDITION"`)
	}
	p.brief = p.verbosity != "closely"
	p.count.delivered, p.count.lost, p.count.fsyncs = 0, 0, 0
	start := p.sim.World.Now
	if words[0] != "until" {
		_, err := p.sim.RunUntil(start+parseDuration(words), nil)
		must(err)
		p.summarize("")
		return
	}
	limit := defaultRunLimit
	words = words[1:]
	if at := slices.Index(words, "within"); at >= 0 {
		limit, words = parseDuration(words[at+1:]), words[:at]
	}
	holds := p.parseCondition(words)
	stopped := holds()
	if !stopped {
		var err error
		stopped, err = p.sim.RunUntil(start+limit, holds)
		must(err)
	}
	p.summarize(fmt.Sprintf("after %v: ", (p.sim.World.Now - start).Round(time.Millisecond)))
	if !stopped {
		fail("the condition did not become true within %v", limit)
	}
}

// parseDuration parses a positive duration, or aborts the script.
func parseDuration(words []string) time.Duration {
	d, err := time.ParseDuration(strings.Join(words, " "))
	if err != nil || d <= 0 {
		fail("%q is not a duration", strings.Join(words, " "))
	}
	return d
}

// summarize prints how many packets arrived or were lost, and how many fsyncs completed, during a
// test script's "run" command. The line begins with prefix, such as "after 2s: ".
func (p *player) summarize(prefix string) {
	p.printLine("  (%sarrived %d, lost %d, forced %d)", prefix, p.count.delivered, p.count.lost, p.count.fsyncs)
}

// parseCondition parses the condition of the script command "run until", and returns a function
// that evaluates it. A condition that waits for a node to report an event counts only events
// reported after this call.
func (p *player) parseCondition(words []string) func() bool {
	switch {
	case len(words) == 0:
		fail("until what?")
	case len(words) == 1 && words[0] == "quiet":
		return p.isQuiet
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
		what, at = p.cutAtNode(words)
	}
	from, phrase := len(p.notes), strings.Join(what, " ")
	return func() bool { return p.countNotes(from, phrase, at) > 0 }
}

// isQuiet reports whether no packet, fsync, or client request or reply is in flight. Timers do not
// count, nor do packets that the script is holding back.
func (p *player) isQuiet() bool {
	w := p.sim.World
	return !slices.ContainsFunc(p.packetsInFlight(p.parseLinks(nil)), func(q packet) bool { return !p.sim.Held(q.from, q.to) }) &&
		!slices.ContainsFunc(w.Nodes, func(c sim.Machine) bool { return c.Up && c.Disk.Syncing > 0 }) &&
		!slices.ContainsFunc(w.Calls, func(c sim.Call) bool { return !c.Waiting || c.Answered })
}

// countNotes counts the events, such as elections won, that nodes have reported and that match a
// phrase in a test script. The phrase has the form KIND, "TEXT" or KIND TEXT, where KIND and TEXT
// are compared with the fields of protocols.Note. Only the events in p.notes[from:] count. If the
// argument `node` is not 0, only that node's events count.
func (p *player) countNotes(from int, phrase string, node protocols.NodeID) (n int) {
	for _, noted := range p.notes[from:] {
		kind, text := string(noted.note.Kind), noted.note.Text
		if (node == 0 || node == noted.node) && (phrase == kind || phrase == `"`+text+`"` || phrase == kind+" "+text) {
			n++
		}
	}
	return n
}

// fromHere executes the test script command "from here on". It forgets the messages sent and the
// milestones reported so far, so that the script's later assertions see only what happens
// afterwards.
func (p *player) fromHere(words []string) {
	if strings.Join(words, " ") != "here on" {
		fail(`write "from here on"`)
	}
	p.notes, p.sent = nil, nil
}
