package story

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/sim"
)

func (p *player) boot(words []string) {
	for _, id := range p.nodes(words) {
		if p.cell(id).Up {
			fail("%s runs already", p.name(id))
		}
		p.injectFault(sim.Fault{Kind: sim.RestartNode, Node: id})
	}
}

// crash: NODES [keeping all|none|N].
func (p *player) crash(words []string) {
	f := sim.Fault{Kind: sim.CrashNode}
	if last := len(words) - 1; last > 1 && words[last-1] == "keeping" {
		switch words[last] {
		case "all":
			f.Keep = -1
		case "none":
		default:
			f.Keep = number(words[last])
		}
		words = words[:last-1]
	}
	for _, id := range p.nodes(words) {
		unforced := p.cell(id).Disk.Unforced()
		switch {
		case !p.cell(id).Up:
			fail("%s is down already", p.name(id))
		case f.Keep > unforced:
			fail("%s has %d unforced writes", p.name(id), unforced)
		}
		f.Node = id
		p.injectFault(f)
	}
}

func (p *player) pause(words []string)  { p.pausing(words, sim.PauseNode) }
func (p *player) resume(words []string) { p.pausing(words, sim.ResumeNode) }

func (p *player) pausing(words []string, kind sim.FaultKind) {
	for _, id := range p.nodes(words) {
		if cell := p.cell(id); !cell.Up || cell.Paused == (kind == sim.PauseNode) {
			fail("%s is %s", p.name(id), condition(cell))
		}
		p.injectFault(sim.Fault{Kind: kind, Node: id})
	}
}

// condition says how a node is.
func condition(cell *sim.Cell) string {
	switch {
	case !cell.Up:
		return "down"
	case cell.Paused:
		return "paused"
	}
	return "up"
}

// sync: NODES, or all nodes with a force in progress.
func (p *player) sync(words []string) {
	done := 0
	for _, id := range p.nodes(words) {
		if p.cell(id).Disk.Syncing == 0 && words[0] == "all" {
			continue
		}
		if !p.choose(sim.Choice{Kind: sim.Sync, Node: id}) {
			if cell := p.cell(id); !cell.Up || cell.Paused {
				fail("%s is %s", p.name(id), condition(cell))
			}
			fail("nothing is being forced at %s", p.name(id))
		}
		done++
	}
	if done == 0 {
		fail("nothing is being forced anywhere")
	}
}

// fire: TIMER [KEY] at NODE.
func (p *player) fire(words []string) {
	what, id := p.at(words)
	armed, err := p.timer(what, id)
	must(err)
	if !p.choose(sim.Choice{Kind: sim.Fire, Node: id, ID: armed.ID}) {
		fail("%s is %s", p.name(id), condition(p.cell(id)))
	}
}

// at splits words that end in "at NODE".
func (p *player) at(words []string) (what []string, id protocols.NodeID) {
	last := len(words) - 1
	if last < 2 || words[last-1] != "at" {
		fail(`write "WHAT at NODE"`)
	}
	return words[:last-1], p.node(words[last])
}

// timer returns the named armed timer, with the key if one is given.
func (p *player) timer(what []string, id protocols.NodeID) (sim.Armed, error) {
	var found, set []string
	var armed sim.Armed
	for _, t := range p.cell(id).Timers {
		withKey := protocols.TimerText(t.Timer)
		set = append(set, withKey)
		if wanted := strings.Join(what, " "); wanted == withKey || wanted == t.Timer.Name {
			armed, found = t, append(found, withKey)
		}
	}
	switch {
	case len(found) > 1:
		return armed, fmt.Errorf("which of the timers %s?", strings.Join(found, ", "))
	case len(set) == 0:
		return armed, fmt.Errorf("no timer is set at %s", p.name(id))
	case len(found) == 0:
		return armed, fmt.Errorf("no such timer is set at %s: set are %s", p.name(id), strings.Join(set, ", "))
	}
	return armed, nil
}

// rot: record N of NODE, meta of NODE or snapshot of NODE.
func (p *player) rot(words []string) {
	last := len(words) - 1
	if last < 2 || words[last-1] != "of" {
		fail(`write "rot record N of NODE", "rot meta of NODE" or "rot snapshot of NODE"`)
	}
	f := sim.Fault{Node: p.node(words[last])}
	disk := &p.cell(f.Node).Disk.Durable
	switch {
	case words[0] == "meta" && disk.Meta != nil:
		f.Kind = sim.RotMeta
	case words[0] == "snapshot" && disk.Snapshot != nil:
		f.Kind = sim.RotSnapshot
	case words[0] == "record" && last == 3:
		n, err := strconv.ParseUint(words[1], 10, 64)
		if err != nil || n < disk.First || n >= disk.Next() {
			fail("%s has the records %d to %d", p.name(f.Node), disk.First, disk.Next()-1)
		}
		f.Kind, f.Count = sim.RotRecord, n-disk.First
	default:
		fail("%s has no such thing on its disk", p.name(f.Node))
	}
	p.injectFault(f)
}

func (p *player) copyDisk(words []string) {
	id := p.ofDisk("copy", words)
	p.copies[id] = p.cell(id).Disk.Copy()
}

func (p *player) loseDisk(words []string)    { p.replaceDisk("lose", words, nil) }
func (p *player) restoreDisk(words []string) { p.replaceDisk("restore", words, p.copies) }

func (p *player) replaceDisk(command string, words []string, copies map[protocols.NodeID]protocols.Disk) {
	id := p.ofDisk(command, words)
	if p.cell(id).Up {
		fail("%s is up: crash it first", p.name(id))
	}
	p.injectFault(sim.Fault{Kind: sim.LoseDisk, Node: id, Disk: copies[id]})
}

// ofDisk returns the node whose disk a command is about.
func (p *player) ofDisk(command string, words []string) protocols.NodeID {
	if len(words) != 2 || words[0] != "disk" {
		fail("write \"%s disk NODE\"", command)
	}
	return p.node(words[1])
}

// jump: clock NODE by DURATION.
func (p *player) jump(words []string) {
	if len(words) != 4 || words[0] != "clock" || words[2] != "by" {
		fail(`write "jump clock NODE by 5s"`)
	}
	by, err := time.ParseDuration(words[3])
	must(err)
	p.injectFault(sim.Fault{Kind: sim.JumpClock, Node: p.node(words[1]), By: by})
}
