package simtest

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/hint"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// player plays one story.
type player struct {
	setup    sim.Setup
	seed     uint64
	sim      *sim.Simulator
	text     strings.Builder
	narrator *narrate.Narrator
	// brief: only the notes and answers of steps are shown. asked is what a line asked for,
	// "" if nothing.
	brief bool
	asked string
	// muted: nothing is told.
	muted bool
	// notes and sent are what nodes noted and sent since the start or the last
	// "from here on"; answers is what each client was last told.
	notes   []noted
	sent    []packet
	answers map[protocols.ClientID]string
	// copies are the latest copies made of disks.
	copies map[protocols.NodeID]protocols.Disk
	// moved is the packet that is being moved by hand, if its kind is not "".
	moved packet
	cuts  int
	count struct{ delivered, lost, forces int }
}

// noted is a note that a node made.
type noted struct {
	node protocols.NodeID
	note protocols.Note
}

// problem is an error in a line of a script. Code that finds one throws it, and play
// catches it, so the code that plays a line needs no error handling.
type problem struct {
	error
	unmet bool // an expectation does not hold: the story goes on
}

func fail(format string, args ...any)  { panic(problem{fmt.Errorf(format, args...), false}) }
func unmet(format string, args ...any) { panic(problem{fmt.Errorf(format, args...), true}) }

func must(err error) {
	if err != nil {
		panic(problem{err, false})
	}
}

// commands lists the verbs of a script, except client actions.
func (p *player) commands() map[string]func(words []string) {
	return map[string]func([]string){
		"boot": p.strike(sim.RestartNode, "down"), "restart": p.strike(sim.RestartNode, "down"), "crash": p.crash,
		"pause": p.strike(sim.PauseNode, "up"), "resume": p.strike(sim.ResumeNode, "paused"),
		"sync": p.sync, "fire": p.fire, "jump": p.jump,
		"rot": p.rot, "lose": p.replaceDisk(nil), "copy": p.copyDisk, "restore": p.replaceDisk(p.copies),
		"hang": p.hangDisk(true), "repair": p.hangDisk(false),
		"deliver": p.handle(sim.Deliver), "drop": p.handle(sim.Drop), "duplicate": p.handle(sim.Duplicate),
		"hold": p.hold, "release": p.release, "cut": p.cut, "split": p.split, "heal": p.heal, "break": p.breakStream,
		"settle": p.settle, "run": p.run, "from": p.fromHere, "expect": p.expect, "each": p.each,
	}
}

// catch calls a function, and returns the problem that it throws, nil if none.
func catch(do func()) (wrong *problem) {
	defer func() {
		switch thrown := recover().(type) {
		case nil:
		case problem:
			wrong = &thrown
		default:
			panic(thrown)
		}
	}()
	do()
	return nil
}

// perform plays one line of a script.
func (p *player) perform(text string) {
	comment := strings.HasPrefix(text, "#")
	if comment && p.text.Len() > 0 {
		p.say("")
	}
	if p.say("%s", text); comment {
		return
	}
	words := strings.Fields(strings.NewReplacer("<->", "↔", "->", "→").Replace(text))
	p.brief, p.asked = false, ""
	if first := words[0]; (first == "closely" || first == "quietly") && len(words) > 1 {
		p.brief, p.asked = first == "quietly", first
		words = words[1:]
	}
	if id := p.clientNamed(words[0]); id != 0 {
		p.clientDoes(id, words[1:])
	} else if do := p.commands()[words[0]]; do != nil {
		do(words[1:])
	} else {
		fail("no command %q: %s", words[0], hint.For(words[0], slices.Sorted(maps.Keys(p.commands()))))
	}
}

func (p *player) say(format string, args ...any) {
	if !p.muted {
		fmt.Fprintf(&p.text, format+"\n", args...)
	}
}

func (p *player) name(id protocols.NodeID) string { return p.narrator.NodeName(id) }

func (p *player) cell(id protocols.NodeID) *sim.Machine { return &p.sim.World.Nodes[id-1] }

// node returns the node of a name.
func (p *player) node(name string) protocols.NodeID {
	known := p.setup.Names
	at := slices.Index(known, name)
	if at < 0 {
		fail("no node %q: %s", name, hint.For(name, known))
	}
	return protocols.NodeID(at + 1)
}

// nodes returns the named nodes, or all.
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

// choose makes a choice, and delivers messages between co-located clients and nodes at
// once.
func (p *player) choose(c sim.Choice) (done bool) {
	done, err := p.sim.Choose(c)
	must(err)
	p.carry()
	return done
}

// injectFault has a fault strike.
func (p *player) injectFault(f sim.Fault) {
	must(p.sim.InjectFault(f))
	p.carry()
}

// carry delivers requests and answers.
func (p *player) carry() {
	for again := true; again; {
		again = false
		for _, call := range slices.Clone(p.sim.World.Calls) {
			done, err := p.sim.Choose(sim.Choice{Kind: sim.Arrive, ID: call.ID})
			must(err)
			again = again || done
		}
	}
}
