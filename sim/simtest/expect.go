package simtest

import (
	"bytes"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/hint"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// expect executes a test script's line that begins with "expect", an assertion. It dispatches on
// what is asserted: the milestones that nodes have reported, timers, messages, a client's reply or
// the nodes' state.
func (p *player) expect(words []string) {
	no := len(words) > 0 && words[0] == "no"
	rest := words
	if no {
		rest = words[1:]
	}
	if len(rest) < 2 {
		fail("expect what? The documentation of package simtest lists the forms")
	}
	switch {
	case rest[0] == "note":
		p.expectNote(no, rest[1:])
	case rest[0] == "timer":
		what, id := p.cutAtNode(rest[1:])
		if _, err := p.findTimer(what, id); (err == nil) == no {
			failExpectation("that is not the case: %v", err)
		}
	case slices.Contains(rest, "sent") || strings.Contains(strings.Join(rest, " "), "in flight"):
		p.expectMessages(words)
	case p.clientNamed(rest[0]) != 0:
		p.expectClient(p.clientNamed(rest[0]), rest[1:])
	case strings.Contains(rest[0], "."):
		p.expectField(rest)
	default:
		p.expectNodes(rest)
	}
}

// expectNote executes the script assertion "expect [no] note PHRASE [at NODE] [once | N times]". It
// checks how often nodes have reported a note, a milestone such as becoming leader. negated is true
// if the line says "no", and words holds what follows "note".
func (p *player) expectNote(negated bool, words []string) {
	want := -1
	if last := len(words) - 1; words[last] == "once" {
		want, words = 1, words[:last]
	} else if words[last] == "times" && last > 1 {
		want, words = parseNumber(words[last-1]), words[:last-1]
	}
	at := protocols.NodeID(0)
	if slices.Contains(words, "at") {
		words, at = p.cutAtNode(words)
	}
	n := p.countNotes(0, strings.Join(words, " "), at)
	if negated && n == 0 || !negated && (n == want || n > 0 && want < 0) {
		return
	}
	var made []string
	for _, noted := range p.notes[max(0, len(p.notes)-8):] {
		made = append(made, p.name(noted.node)+" "+strings.TrimSpace(string(noted.note.Kind)+" "+noted.note.Text))
	}
	failExpectation("noted %d times; the last notes are: %s", n, strings.Join(made, ", "))
}

// expectMessages executes the script assertion "expect N|no TYPE sent|in flight [LINKS]", which
// checks how many messages of a type were sent or are in flight.
func (p *player) expectMessages(words []string) {
	want := 0
	if words[0] != "no" {
		want = parseNumber(words[0])
	}
	kind, where := words[1], strings.Join(words[2:], " ")
	links, sent := strings.CutPrefix(where, "sent")
	if !sent {
		var flying bool
		if links, flying = strings.CutPrefix(where, "in flight"); !flying {
			fail(`write "expect N|no TYPE sent|in flight [LINKS]"`)
		}
	}
	pairs := p.parseLinks(strings.Fields(links))
	n, among := 0, p.sent
	if !sent {
		among = p.packetsInFlight(pairs)
	}
	for _, m := range among {
		if m.kind == kind && slices.ContainsFunc(pairs, func(q network.Pair) bool { return q.From == m.from && q.To == m.to }) {
			n++
		}
	}
	if n != want {
		failExpectation("there were %d", n)
	}
	p.requireMessageType(kind)
}

// parseNumber parses an integer, or aborts the script.
func parseNumber(word string) int {
	n, err := strconv.Atoi(word)
	if err != nil {
		fail("%q is not a number", word)
	}
	return n
}

// requireMessageType aborts the test script if the protocol has no message type named kind, so that
// an assertion such as "expect no Akc sent" cannot pass because of a typo.
func (p *player) requireMessageType(kind string) {
	known := []string{breakKind}
	for _, v := range p.setup.Protocol.Types.Values() {
		known = append(known, narrate.TypeName(v))
	}
	if !slices.Contains(known, kind) {
		fail("no type %q: %s", kind, hint.For(kind, known))
	}
}

// expectClient executes the script assertion "expect CLIENT got TEXT" or "expect CLIENT waits",
// which checks a client's last reply, or that it has none yet.
func (p *player) expectClient(id protocols.ClientID, words []string) {
	answer, answered := p.answers[id]
	state := "was told: " + answer
	if !answered {
		state = "has no answer"
	}
	switch {
	case words[0] == "waits" && len(words) == 1:
		if !p.sim.World.Clients[id-1].Open {
			failExpectation("it does not wait, it %s", state)
		}
	case words[0] == "got" && len(words) > 1:
		if want := strings.Join(words[1:], " "); !answered || answer != want {
			failExpectation("it %s", state)
		}
	default:
		fail(`write "expect CLIENT got TEXT" or "expect CLIENT waits"`)
	}
}

// expectNodes executes the script assertion "expect NODES hold KEY = VALUE", "expect NODES hold no
// KEY" or "expect NODES agree", which checks the contents of the nodes' state machines.
func (p *player) expectNodes(words []string) {
	at := slices.IndexFunc(words, func(w string) bool { return w == "hold" || w == "holds" || w == "agree" })
	if at < 1 {
		fail("%q is nothing to expect: the documentation of package simtest lists the forms", strings.Join(words, " "))
	}
	ids, rest := p.nodes(words[:at]), words[at+1:]
	if words[at] == "agree" {
		p.expectAgree(ids)
		return
	}
	for _, id := range ids {
		switch {
		case len(rest) == 2 && rest[0] == "no":
			p.expectValue(id, rest[1], "nothing")
		case len(rest) == 3 && rest[1] == "=":
			p.expectValue(id, rest[0], rest[2])
		default:
			fail(`write "NODES hold KEY = VALUE" or "NODES hold no KEY"`)
		}
	}
}

// stateMachine returns a node's copy of the replicated state machine. The script's current line
// fails if the node is down or has no such copy.
func (p *player) stateMachine(id protocols.NodeID) protocols.StateMachine {
	if !p.machine(id).Up {
		failExpectation("%s is down", p.name(id))
	}
	replica, is := protocols.As[protocols.Replica](p.machine(id).Node)
	if !is {
		fail("the protocol's nodes show no state machine")
	}
	return replica.StateMachine()
}

// expectValue checks, for a test script, that key has the value want in the state machine of node
// id. If want is "nothing", the key must be absent.
func (p *player) expectValue(id protocols.NodeID, key, want string) {
	get := kv.Command{Op: kv.Get, Key: key}
	result, is := p.stateMachine(id).Query(get)
	if !is {
		fail("the state machine is not a kv.KV")
	}
	if holds := formatReply(p.narrator.Outcome(&sim.ClientStep{Outcome: sim.OK, Command: get, Result: result})); holds != want {
		failExpectation("%s holds %s = %s", p.name(id), key, holds)
	}
}

// expectAgree checks that the nodes' state machines have equal snapshots.
func (p *player) expectAgree(ids []protocols.NodeID) {
	codec := p.setup.Codec
	first := codec.Canonical(p.stateMachine(ids[0]).Snapshot())
	for _, id := range ids[1:] {
		if !bytes.Equal(first, codec.Canonical(p.stateMachine(id).Snapshot())) {
			failExpectation("%s differs from %s", p.name(id), p.name(ids[0]))
		}
	}
}

// expectField executes the script assertion "expect NODE.PATH is [not] VALUE" or "expect NODE.PATH
// has N", which checks the value or the length of a field in a node's state.
func (p *player) expectField(words []string) {
	if len(words) < 3 {
		fail(`write "NODE.PATH is [not] VALUE" or "NODE.PATH has N"`)
	}
	name, path, _ := strings.Cut(words[0], ".")
	id := p.node(name)
	var root any = p.machine(id).Node
	if below, disk := strings.CutPrefix(path, "disk."); disk {
		root, path = p.machine(id).Disk.AfterCrash(true), below
	} else if !p.machine(id).Up {
		failExpectation("%s is down", name)
	}
	v, err := narrate.FieldByPath(root, path)
	must(err)
	if words[1] == "has" {
		if k := v.Kind(); k != reflect.Slice && k != reflect.Map {
			fail("%s is not a list", words[0])
		}
		if parseNumber(words[2]) != v.Len() {
			failExpectation("it has %d", v.Len())
		}
		return
	}
	not := words[2] == "not" && len(words) > 3
	want := strings.Join(words[2:], " ")
	if not {
		want = strings.Join(words[3:], " ")
	}
	if is := p.narrator.Value(v.Interface()); words[1] != "is" || (is == want) == not {
		failExpectation("it is %s", is)
	}
}
