package simtest

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/support/hint"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// player executes one test script, a text that drives a simulated cluster line by line, and
// collects the output.
type player struct {
	setup    sim.Setup
	seed     uint64
	sim      *sim.Simulator
	text     strings.Builder // the output so far
	narrator *narrate.Narrator
	// brief limits the script's output to replies to clients and milestones that nodes report.
	brief bool
	// verbosity is the word with which the current line asks for more output ("closely") or less
	// ("quietly"), or "" if it has neither.
	verbosity string
	// invariants holds those that are checked, and violates names those that the script is to violate.
	invariants []*ownInvariant
	violates   []string
	// muted suppresses all output.
	muted bool
	// notes holds the milestones that nodes have reported since the script began, or since its last
	// command "from here on".
	notes []nodeNote
	// sent holds the messages that nodes have sent since the script began, or since its last
	// command "from here on".
	sent []packet
	// answers holds the last reply to each client, as a script writes it.
	answers map[protocols.ClientID]string
	// copies holds the latest copy that "copy disk" made of each node's disk.
	copies map[protocols.NodeID]protocols.Disk
	// currentPacket is the packet that a command is acting on. Its kind is "" if there is none.
	currentPacket packet
	// cuts counts the partitions so far, to give each a unique name.
	cuts int
	// count holds the numbers of delivered packets, lost packets and fsyncs since the script's last
	// "run" command began.
	count struct{ delivered, lost, fsyncs int }
}

// nodeNote is a milestone, such as an election won, together with the node that reported it.
type nodeNote struct {
	node protocols.NodeID
	note protocols.Note
}

// scriptError is an error in one line of a test script. The functions that implement the script's
// commands panic with it, and the interpreter recovers, so that they need not return errors.
type scriptError struct {
	error
	canContinue bool // An expectation failed, and the script can continue.
}

// fail aborts the whole script with an error.
func fail(format string, args ...any) { panic(scriptError{fmt.Errorf(format, args...), false}) }

// failExpectation reports that an assertion in a test script has failed. It aborts the script's
// current line with the formatted error; the script then continues with its next line.
func failExpectation(format string, args ...any) {
	panic(scriptError{fmt.Errorf(format, args...), true})
}

// must aborts the script if err is not nil.
func must(err error) {
	if err != nil {
		panic(scriptError{err, false})
	}
}

// commands maps the first word of a test script's line, such as "crash" or "expect", to the
// function that executes the line. Lines that begin with a client's name are handled separately.
func (p *player) commands() map[string]func(words []string) {
	return map[string]func([]string){
		"boot": p.faultCommand(sim.RestartNode, "down"), "restart": p.faultCommand(sim.RestartNode, "down"), "crash": p.crash,
		"pause": p.faultCommand(sim.PauseNode, "up"), "resume": p.faultCommand(sim.ResumeNode, "paused"),
		"sync": p.sync, "fire": p.fire, "jump": p.jump,
		"rot": p.rot, "lose": p.replaceDisk(nil), "copy": p.copyDisk, "restore": p.replaceDisk(p.copies),
		"hang": p.hangDisk(true), "repair": p.hangDisk(false),
		"deliver": p.packetCommand(sim.Deliver), "drop": p.packetCommand(sim.Drop), "duplicate": p.packetCommand(sim.Duplicate),
		"hold": p.hold, "release": p.release, "cut": p.cut, "split": p.split, "heal": p.heal, "break": p.breakStream,
		"settle": p.settle, "run": p.run, "from": p.fromHere, "expect": p.expect, "each": p.each,
	}
}

// catch calls do and returns the scriptError with which it panics, or nil. Other panics propagate.
func catch(do func()) (failure *scriptError) {
	defer func() {
		switch thrown := recover().(type) {
		case nil:
		case scriptError:
			failure = &thrown
		default:
			panic(thrown)
		}
	}()
	do()
	return nil
}

// executeLine copies one line of the script to the output and executes it.
func (p *player) executeLine(text string) {
	comment := strings.HasPrefix(text, "#")
	if comment && p.text.Len() > 0 {
		p.printLine("")
	}
	if p.printLine("%s", text); comment {
		return
	}
	words := strings.Fields(strings.NewReplacer("<->", "↔", "->", "→").Replace(text))
	p.brief, p.verbosity = false, ""
	if first := words[0]; (first == "closely" || first == "quietly") && len(words) > 1 {
		p.brief, p.verbosity = first == "quietly", first
		words = words[1:]
	}
	if id := p.clientNamed(words[0]); id != 0 {
		p.clientCommand(id, words[1:])
	} else if do := p.commands()[words[0]]; do != nil {
		do(words[1:])
	} else {
		fail("no command %q: %s", words[0], hint.For(words[0], slices.Sorted(maps.Keys(p.commands()))))
	}
}

// printLine appends a formatted line to the script's output, unless output is currently suppressed.
func (p *player) printLine(format string, args ...any) {
	if !p.muted {
		fmt.Fprintf(&p.text, format+"\n", args...)
	}
}

// name returns the name by which the script refers to a node, such as "n1".
func (p *player) name(id protocols.NodeID) string { return p.narrator.NodeName(id) }

// machine returns the simulated machine of a node.
func (p *player) machine(id protocols.NodeID) *sim.Machine { return &p.sim.World.Nodes[id-1] }

// node returns the ID of the named node, and aborts the script if there is none.
func (p *player) node(name string) protocols.NodeID {
	known := p.setup.Names
	at := slices.Index(known, name)
	if at < 0 {
		fail("no node %q: %s", name, hint.For(name, known))
	}
	return protocols.NodeID(at + 1)
}

// nodes returns the IDs of the named nodes, or of every node if the only name is "all".
func (p *player) nodes(names []string) (ids []protocols.NodeID) {
	if len(names) == 0 {
		fail("name the nodes")
	}
	if len(names) == 1 && names[0] == "all" {
		names = p.setup.Names
	}
	for _, name := range names {
		ids = append(ids, p.node(name))
	}
	return ids
}

// choose makes the event c happen at once, such as a packet's delivery, and reports whether that
// was possible. It then delivers pending client requests and replies.
func (p *player) choose(c sim.Choice) (done bool) {
	done, err := p.sim.Choose(c)
	must(err)
	p.deliverClientCalls()
	return done
}

// injectFault injects a fault for a test script, and then delivers the pending client requests and
// replies.
func (p *player) injectFault(f sim.Fault) {
	must(p.sim.InjectFault(f))
	p.deliverClientCalls()
}

// deliverClientCalls delivers requests and replies between clients and nodes until no more can be
// delivered. In scripts they have no delay.
func (p *player) deliverClientCalls() {
	for again := true; again; {
		again = false
		for _, call := range slices.Clone(p.sim.World.Calls) {
			done, err := p.sim.Choose(sim.Choice{Kind: sim.Arrive, ID: call.ID})
			must(err)
			again = again || done
		}
	}
}
