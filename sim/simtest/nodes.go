package simtest

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/support/display"
	"quorumlab/sim"
)

// faultCommand returns a test script command that injects a fault of the given kind into the nodes
// listed after it. Each node must be in requiredState beforehand: "up", "down" or "paused".
func (p *player) faultCommand(kind sim.FaultKind, requiredState string) func([]string) {
	return func(words []string) {
		for _, id := range p.nodes(words) {
			p.requireState(id, requiredState)
			p.injectFault(sim.Fault{Kind: kind, Node: id})
		}
	}
}

// crash executes the script command "crash NODES [keeping all|none|N]". The option says how many of
// a node's unsynced writes survive; by default none does.
func (p *player) crash(words []string) {
	f := sim.Fault{Kind: sim.CrashNode}
	if last := len(words) - 1; last > 1 && words[last-1] == "keeping" {
		switch words[last] {
		case "all":
			f.Keep = -1
		case "none":
		default:
			f.Keep = parseNumber(words[last])
		}
		words = words[:last-1]
	}
	for _, id := range p.nodes(words) {
		unsynced := p.machine(id).Disk.Unsynced()
		switch {
		case !p.machine(id).Up:
			fail("%s is down already", p.name(id))
		case f.Keep > unsynced:
			fail("%s has only %d unsynced writes", p.name(id), unsynced)
		}
		f.Node = id
		p.injectFault(f)
	}
}

// requireState aborts the script unless the node is in the wanted state: "up", "down" or "paused".
func (p *player) requireState(id protocols.NodeID, want string) {
	is := "up"
	if !p.machine(id).Up {
		is = "down"
	} else if p.machine(id).Paused {
		is = "paused"
	}
	if is != want {
		fail("%s is %s", p.name(id), is)
	}
}

// sync executes the test script command "sync NODES", which completes the pending fsyncs of those
// nodes. "sync all" skips nodes that have none.
func (p *player) sync(words []string) {
	done := 0
	for _, id := range p.nodes(words) {
		if p.machine(id).Disk.Syncing == 0 && words[0] == "all" {
			continue
		}
		if p.requireState(id, "up"); !p.choose(sim.Choice{Kind: sim.Sync, Node: id}) {
			fail("no fsync is pending at %s", p.name(id))
		}
		done++
	}
	if done == 0 {
		fail("no fsync is pending at any node")
	}
}

// fire executes the script command "fire TIMER [KEY] at NODE", which makes a node's pending timer
// fire now.
func (p *player) fire(words []string) {
	what, id := p.cutAtNode(words)
	armed, err := p.findTimer(what, id)
	must(err)
	p.requireState(id, "up")
	p.choose(sim.Choice{Kind: sim.Fire, Node: id, ID: armed.ID})
}

// cutAtNode removes the final "at NODE" from the words of a script line, and returns the other
// words and the node's ID.
func (p *player) cutAtNode(words []string) (what []string, id protocols.NodeID) {
	last := len(words) - 1
	if last < 2 || words[last-1] != "at" {
		fail(`write "WHAT at NODE"`)
	}
	return words[:last-1], p.node(words[last])
}

// findTimer returns the pending timer that a test script refers to on the node with the given id.
// words holds the timer's name, optionally followed by its key. It returns an error unless exactly
// one timer matches.
func (p *player) findTimer(words []string, id protocols.NodeID) (sim.PendingTimer, error) {
	var found, set []string
	var armed sim.PendingTimer
	for _, t := range p.machine(id).Timers {
		withKey := display.Timer(t.Timer)
		set = append(set, withKey)
		if wanted := strings.Join(words, " "); wanted == withKey || wanted == t.Timer.Name {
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

// rot executes the script command "rot record N of NODE", "rot meta of NODE" or "rot snapshot of
// NODE". It simulates bit rot by making a log record, the metadata or the snapshot on a node's disk
// unreadable.
func (p *player) rot(words []string) {
	last := len(words) - 1
	if last < 2 || words[last-1] != "of" {
		fail(`write "rot record N of NODE", "rot meta of NODE" or "rot snapshot of NODE"`)
	}
	f := sim.Fault{Node: p.node(words[last])}
	disk := &p.machine(f.Node).Disk.Durable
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

// copyDisk executes the test script command "copy disk NODE", which saves the content of a node's
// disk for a later "restore disk NODE".
func (p *player) copyDisk(words []string) {
	id := p.parseDiskNode(words)
	p.copies[id] = p.machine(id).Disk.Copy()
}

// replaceDisk returns the handler of a test script's command that replaces the disk of a stopped
// node. The new disk has the contents copies[node], or is empty if the map has no such entry.
func (p *player) replaceDisk(copies map[protocols.NodeID]protocols.Disk) func([]string) {
	return func(words []string) {
		id := p.parseDiskNode(words)
		p.requireState(id, "down")
		p.injectFault(sim.Fault{Kind: sim.LoseDisk, Node: id, Disk: copies[id]})
	}
}

// hangDisk returns a script command that blocks a node's fsyncs if hung is true, and unblocks them
// otherwise.
func (p *player) hangDisk(hung bool) func([]string) {
	return func(words []string) {
		p.injectFault(sim.Fault{Kind: sim.HangDisk, Node: p.parseDiskNode(words), On: hung})
	}
}

// parseDiskNode parses the words "disk NODE" and returns the node's ID.
func (p *player) parseDiskNode(words []string) protocols.NodeID {
	if len(words) != 2 || words[0] != "disk" {
		fail(`write "disk NODE" after the command`)
	}
	return p.node(words[1])
}

// jump executes the script command "jump clock NODE by DURATION", which moves a node's clock
// forward or backward.
func (p *player) jump(words []string) {
	if len(words) != 4 || words[0] != "clock" || words[2] != "by" {
		fail(`write "jump clock NODE by 5s"`)
	}
	by, err := time.ParseDuration(words[3])
	must(err)
	p.injectFault(sim.Fault{Kind: sim.JumpClock, Node: p.node(words[1]), By: by})
}
