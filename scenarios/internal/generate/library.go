package generate

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/external/adapter"
	"quorumlab/scenarios/spec"
)

// The lab's own protocols are checked at every step, so a bug shows as soon as a rule is broken. Of an
// adapted library only the outcome is seen, and a bug shows only if the run goes on to exploit it. Half
// of a library's runs therefore have a specialty whose faults build on each other.

// librarySpecialties lists those specialties. One that is listed twice gets twice as many runs.
var librarySpecialties = []specialty{membershipChurn, membershipChurn, lateDuplicates, lostWrites}

// drawLibrarySpecialty may replace the specialty of a run of an adapted library.
func (d *draft) drawLibrarySpecialty() {
	if _, isLibrary := protocols.As[protocols.OpaqueNode](d.node); !isLibrary || !d.mayChangeQuorums() || d.oneIn(2) {
		return
	}
	switch kind := pick(d, librarySpecialties...); {
	case kind == membershipChurn && d.protocol.SupportsReconfigure,
		kind == lateDuplicates && d.protocol.Links == protocols.Datagram,
		kind == lostWrites && len(d.config.Voters()) > 2:
		d.specialty = kind
	}
}

// drawMembershipChurn adds a rapid sequence of changes to arbitrary sets of voters, and interrupts many
// of them. The last change may be followed by a crash from which the node does not return.
func (d *draft) drawMembershipChurn(run *spec.Run) {
	for at := 3 * d.timeout; ; {
		run.Timeline = append(run.Timeline, spec.Entry{At: at, Action: spec.Reconfigure{Members: d.drawVoters(), MinMembers: 1}})
		length := d.between(d.timeout/4, 4*d.timeout)
		next := at + pick(d, d.between(d.timeout/8, d.timeout), length)
		if next+6*d.timeout > d.faultsEnd {
			if d.oneIn(2) {
				d.interruptChange(run, at, func(node spec.Target) spec.Action { return spec.Crash{Node: node, Keep: spec.KeepAll} })
			}
			return
		}
		for range pick(d, 0, 1, 1, 1, 2) {
			d.interruptChange(run, at, func(node spec.Target) spec.Action {
				isolation := spec.Partition{Cut: isolate(node), For: length}
				return pick[spec.Action](d, isolation, isolation, spec.Handover{To: node},
					spec.Crash{Node: node, Keep: spec.KeepNone, For: length},
					spec.DiskFault{Node: node, Slow: new(d.between(d.timeout/8, 2*d.timeout)), For: length})
			})
		}
		at = next
	}
}

// interruptChange adds a fault during a membership change that is requested at the given time. The
// function faultOf returns the fault, given the node that it affects: the leader or a random one.
func (d *draft) interruptChange(run *spec.Run, at time.Duration, faultOf func(spec.Target) spec.Action) {
	entry, node := spec.Entry{At: at + d.between(0, 3*d.commitLatency())}, spec.Target{Node: pick(d, d.config.Nodes...)}
	if d.oneIn(2) {
		node, entry.Within = spec.Target{Role: spec.Leader}, d.timeout
	}
	entry.Action = faultOf(node)
	run.Timeline = append(run.Timeline, entry)
}

// drawVoters returns a random set of at least one node.
func (d *draft) drawVoters() (voters []spec.Target) {
	for _, id := range d.config.Nodes {
		voters = append(voters, spec.Target{Node: id})
	}
	for count := pick(d, 1, 2, 3, 3, 3, 4, 5); len(voters) > count; {
		dropped := d.below(len(voters))
		voters = slices.Delete(voters, dropped, dropped+1)
	}
	return voters
}

// drawLateDuplicates cuts off one leader after another. When its links return, a leader first receives
// duplicates of old messages, which it may take for proof that it still leads. It may also have been
// paused, so that it has not noticed the time that has passed.
func (d *draft) drawLateDuplicates(run *spec.Run) {
	leader := spec.Target{Role: spec.Leader}
	add := func(at time.Duration, action spec.Action) {
		run.Timeline = append(run.Timeline, spec.Entry{At: at, Within: time.Microsecond, Action: action})
	}
	for at := 3 * d.timeout; ; {
		copying, absence := d.between(d.timeout/2, 2*d.timeout), d.between(2*d.timeout, 5*d.timeout)
		if at+copying+absence >= d.faultsEnd {
			return
		}
		add(at, spec.Hold{Links: isolate(leader), Copy: true, For: copying + absence + time.Microsecond})
		add(at+copying, spec.Partition{Cut: isolate(leader), For: absence})
		if d.oneIn(2) {
			add(at+copying, spec.Pause{Node: leader, For: absence})
		}
		at += copying + absence + d.timeout/2
	}
}

// drawLostWrites tests whether a node acts on writes that are not durable yet. The disk of one voter
// stalls, usually during an election, and the node then crashes and loses all that it has written
// meanwhile. It reaches one bare majority before the crash and another one afterwards, so no other node
// can remind it of what it has promised.
func (d *draft) drawLostWrites(run *spec.Run) {
	add := func(entry spec.Entry) { run.Timeline = append(run.Timeline, entry) }
	for at := 3 * d.timeout; ; {
		stall, aftermath := d.between(d.timeout, 3*d.timeout), d.between(2*d.timeout, 4*d.timeout)
		if at+stall+aftermath >= d.faultsEnd {
			return
		}
		voters := d.shuffleVoters()
		node, minority := voters[0], (len(voters)-1)/2
		add(spec.Entry{At: at, Action: spec.DiskFault{Node: node, Hung: true, For: stall}})
		if !d.oneIn(4) {
			restart := spec.Crash{Node: spec.Target{Role: spec.Leader}, Keep: spec.KeepAll, For: d.between(d.timeout/100, d.timeout/4)}
			add(spec.Entry{At: at, Within: time.Microsecond, Action: restart})
		}
		before := spec.Entry{At: at, Action: spec.Partition{Cut: isolate(voters[1 : 1+minority]...), For: stall}}
		if d.oneIn(2) { // All voters then take part in the election, but only some hear from its winner.
			before.On, before.Within = &spec.Event{Note: string(protocols.Role), Text: adapter.Leader}, stall
			before.Action = spec.Partition{Cut: isolate(voters[1 : 1+minority]...), For: min(stall, d.between(d.timeout/2, 2*d.timeout))}
		}
		add(before)
		crashAt := at + stall - time.Microsecond
		add(spec.Entry{At: crashAt, Action: spec.Crash{Node: node, Keep: spec.KeepNone, Power: true, For: d.between(d.timeout/100, d.timeout/4)}})
		add(spec.Entry{At: crashAt, Action: spec.Partition{Cut: isolate(voters[len(voters)-minority:]...), For: aftermath}})
		at += stall + aftermath + d.timeout
	}
}

// shuffleVoters returns the initial voters in a random order.
func (d *draft) shuffleVoters() (voters []spec.Target) {
	for _, id := range d.config.Voters() {
		voters = slices.Insert(voters, d.below(len(voters)+1), spec.Target{Node: id})
	}
	return voters
}

// isolate returns the cut between the given nodes and all others.
func isolate(nodes ...spec.Target) spec.Cut {
	return spec.Cut{Shape: spec.ShapeGroups, Groups: [][]spec.Target{nodes, {{Role: spec.Rest}}}}
}
