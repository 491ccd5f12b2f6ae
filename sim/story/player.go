package story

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

// player plays one tale.
type player struct {
	suite    Suite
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
	sent    []message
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

// message is one that was sent.
type message struct {
	from, to protocols.NodeID
	kind     string
}

// problem is an error in a line of a script. Code that finds one throws it, and perform
// catches it, so the code that plays a line needs no error handling.
type problem struct {
	error
	unmet bool // an expectation does not hold: the tale goes on
}

func fail(format string, args ...any)  { panic(problem{fmt.Errorf(format, args...), false}) }
func unmet(format string, args ...any) { panic(problem{fmt.Errorf(format, args...), true}) }

func must(err error) {
	if err != nil {
		panic(problem{err, false})
	}
}

type command func(p *player, words []string)

// commands lists the verbs of a script, except client actions.
func commands() map[string]command {
	return map[string]command{
		"boot": (*player).boot, "restart": (*player).boot, "crash": (*player).crash,
		"pause": (*player).pause, "resume": (*player).resume,
		"sync": (*player).sync, "fire": (*player).fire,
		"rot": (*player).rot, "lose": (*player).loseDisk, "copy": (*player).copyDisk, "restore": (*player).restoreDisk,
		"jump": (*player).jump, "deliver": (*player).deliver, "drop": (*player).drop, "duplicate": (*player).duplicate,
		"hold": (*player).hold, "release": (*player).release,
		"cut": (*player).cut, "split": (*player).split, "heal": (*player).heal, "break": (*player).breakStream,
		"settle": (*player).settle, "run": (*player).run,
		"from": (*player).fromHere, "expect": (*player).expect, "each": (*player).each,
	}
}

// perform plays one line of a script, and returns what is wrong with it, nil if nothing.
func (p *player) perform(text string) (wrong *problem) {
	defer func() {
		switch thrown := recover().(type) {
		case nil:
		case problem:
			wrong = &thrown
		default:
			panic(thrown)
		}
	}()
	if strings.HasPrefix(text, "#") {
		if p.text.Len() > 0 {
			p.text.WriteByte('\n')
		}
		fmt.Fprintln(&p.text, text)
		return nil
	}
	fmt.Fprintln(&p.text, text)
	words := strings.Fields(strings.NewReplacer("<->", "↔", "->", "→").Replace(text))
	p.brief, p.asked = false, ""
	if first := words[0]; (first == "closely" || first == "quietly") && len(words) > 1 {
		p.brief, p.asked = first == "quietly", first
		words = words[1:]
	}
	if id := p.clientNamed(words[0]); id != 0 {
		p.clientDoes(id, words[1:])
		return nil
	}
	known := commands()
	do := known[words[0]]
	if do == nil {
		fail("no command %q: %s", words[0], hint.For(words[0], slices.Sorted(maps.Keys(known))))
	}
	do(p, words[1:])
	return nil
}

func (p *player) say(format string, args ...any) {
	if !p.muted {
		fmt.Fprintf(&p.text, format+"\n", args...)
	}
}

// name returns a node's name.
func (p *player) name(id protocols.NodeID) string {
	if name := p.sim.World.Setup().Name(id); name != "" {
		return name
	}
	return "nobody"
}

func (p *player) cell(id protocols.NodeID) *sim.Cell { return &p.sim.World.Nodes[id-1] }

// node returns the node of a name.
func (p *player) node(name string) protocols.NodeID {
	known := p.sim.World.Setup().Names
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
		names = p.sim.World.Setup().Names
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
