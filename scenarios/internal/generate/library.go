package generate

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
)

// The lab's own protocols are checked at every step, so a bug shows as soon as a rule is broken. Of an
// adapted library only the outcome is seen, and a bug shows only if the run goes on to exploit it. Half
// of a library's runs therefore have one of two specialties, whose faults build on each other.

// drawLibrarySpecialty may replace the specialty of a run of an adapted library.
func (d *draft) drawLibrarySpecialty() {
	if _, isLibrary := protocols.As[protocols.OpaqueNode](d.node); !isLibrary || !d.mayChangeQuorums() {
		return
	}
	switch kind := d.below(4); {
	case kind == 0 && d.protocol.SupportsReconfigure:
		d.specialty, d.hasChurn = noSpecialty, true
	case kind == 1 && d.protocol.Links == protocols.Datagram:
		d.specialty, d.hasLateDuplicates = noSpecialty, true
	}
}

// drawChurn adds a rapid sequence of changes to arbitrary sets of voters, and interrupts many of them.
// The last change may be followed by a crash from which the node does not return.
func (d *draft) drawChurn(run *spec.Run) {
	for at := 3 * d.timeout; ; {
		run.Timeline = append(run.Timeline, spec.Entry{At: at, Action: spec.Reconfigure{Members: d.drawVoters(), MinMembers: 1}})
		interruption := spec.Entry{At: at + d.between(0, 3*d.commitLatency())}
		node := spec.Target{Node: pick(d, d.config.Nodes...)}
		if d.oneIn(2) {
			node, interruption.Within = spec.Target{Role: spec.Leader}, d.timeout
		}
		length := d.between(d.timeout/4, 4*d.timeout)
		if at += pick(d, d.between(d.timeout/8, d.timeout), length); at+6*d.timeout > d.faultsEnd {
			if interruption.Action = (spec.Crash{Node: node, Keep: spec.KeepAll}); d.oneIn(2) {
				run.Timeline = append(run.Timeline, interruption)
			}
			return
		}
		isolation := spec.Partition{Cut: isolate(node), For: length}
		interruption.Action = pick[spec.Action](d, nil, isolation, isolation,
			spec.Crash{Node: node, Keep: spec.KeepNone, For: length},
			spec.DiskFault{Node: node, Slow: new(d.between(d.timeout/8, d.timeout)), For: length})
		if interruption.Action != nil {
			run.Timeline = append(run.Timeline, interruption)
		}
	}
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

// isolate returns the cut between a node and all others.
func isolate(node spec.Target) spec.Cut {
	return spec.Cut{Shape: spec.ShapeGroups, Groups: [][]spec.Target{{node}, {{Role: spec.Rest}}}}
}
