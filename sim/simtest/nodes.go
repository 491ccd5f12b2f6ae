package simtest

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/display"
	"quorumlab/sim"
)

// strike returns the command that lets a fault strike NODES, which must be in a condition.
func (p *player) strike(kind sim.FaultKind, from string) func([]string) {
	return func(words []string) {
		for _, id := range p.nodes(words) {
			p.require(id, from)
			p.injectFault(sim.Fault{Kind: kind, Node: id})
		}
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
		unforced := p.cell(id).Disk.Unsynced()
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

// require fails unless a node is down, paused or up, as wanted.
func (p *player) require(id protocols.NodeID, want string) {
	is := "up"
	if !p.cell(id).Up {
		is = "down"
	} else if p.cell(id).Paused {
		is = "paused"
	}
	if is != want {
		fail("%s is %s", p.name(id), is)
	}
}

// sync: NODES, or all nodes with a force in progress.
func (p *player) sync(words []string) {
	done := 0
	for _, id := range p.nodes(words) {
		if p.cell(id).Disk.Syncing == 0 && words[0] == "all" {
			continue
		}
		if p.require(id, "up"); !p.choose(sim.Choice{Kind: sim.Sync, Node: id}) {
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
	p.require(id, "up")
	p.choose(sim.Choice{Kind: sim.Fire, Node: id, ID: armed.ID})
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
func (p *player) timer(what []string, id protocols.NodeID) (sim.PendingTimer, error) {
	var found, set []string
	var armed sim.PendingTimer
	for _, t := range p.cell(id).Timers {
		withKey := display.Timer(t.Timer)
		set = append(set, withKey)
		if wanted := strings.Join(what, " "); wanted == withKey || wanted == t.Timer.Name {
			armed, found = t, append(found, withKey)
		}
	}
	switch {
	case len(found) > 1:
		return armed, fmt.Errorf("which of the timers %s?", strings.Join(found, ", "))
	case len(found) == 0:
		return armed, fmt.Errorf("no such timer is set at %s; it has: %s", p.name(id), cmp.Or(strings.Join(set, ", "), "none"))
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
		f.Kind = sim.CorruptMeta
	case words[0] == "snapshot" && disk.Snapshot != nil:
		f.Kind = sim.CorruptSnapshot
	case words[0] == "record" && last == 3:
		n, err := strconv.ParseUint(words[1], 10, 64)
		if err != nil || n < disk.First || n >= disk.NextIndex() {
			fail("%s has the records %d to %d", p.name(f.Node), disk.First, disk.NextIndex()-1)
		}
		f.Kind, f.Count = sim.CorruptRecord, n-disk.First
	default:
		fail("%s has no such thing on its disk", p.name(f.Node))
	}
	p.injectFault(f)
}

func (p *player) copyDisk(words []string) {
	id := p.ofDisk(words)
	p.copies[id] = p.cell(id).Disk.Copy()
}

// replaceDisk returns the command that gives a node its disk among the copies, or else an empty one.
func (p *player) replaceDisk(copies map[protocols.NodeID]protocols.Disk) func([]string) {
	return func(words []string) {
		id := p.ofDisk(words)
		p.require(id, "down")
		p.injectFault(sim.Fault{Kind: sim.LoseDisk, Node: id, Disk: copies[id]})
	}
}

// hangDisk returns the command that makes a node's disk hang, or work again.
func (p *player) hangDisk(hung bool) func([]string) {
	return func(words []string) { p.injectFault(sim.Fault{Kind: sim.HangDisk, Node: p.ofDisk(words), On: hung}) }
}

// ofDisk returns the node whose disk a command is about.
func (p *player) ofDisk(words []string) protocols.NodeID {
	if len(words) != 2 || words[0] != "disk" {
		fail(`write "disk NODE" after the command`)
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
