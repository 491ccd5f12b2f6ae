package recorded

import (
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"

	"quorumlab/protocols"
	"quorumlab/sim"
)

// This file finds out where records are missing.

// ready reports whether a node's next step can be taken: nothing it needs is still to come
// or unknown.
func (r *Run) ready(n *node) bool {
	if _, receives := n.next.Event.(protocols.Received); !receives {
		return n.why == ""
	}
	return n.needs.from > protocols.MaxNodeID || r.sent[n.needs] > 0 || r.nodes[n.needs.from-1] == nil
}

// MissingRecords says, after the last step, which missing records kept the run from continuing; ""
// if all nodes reached their ends.
func (r *Run) MissingRecords() string {
	var first *node
	for _, n := range r.nodes {
		if n != nil && n.next != nil && (first == nil || n.at.Before(first.at)) {
			first = n
		}
	}
	if first == nil {
		return ""
	}
	why := first.why
	if why == "" {
		why = fmt.Sprintf("received from %s what that is not known to have sent", r.setup.Name(first.needs.from))
	}
	return fmt.Sprintf("records are missing: %.3f s after the beginning %s %s, and nothing is known from there on",
		first.at.Sub(r.began).Seconds(), r.setup.Name(first.id), why)
}

// recovers checks that a starting node finds on its disk what it could have left there:
// everything forced, plus a prefix of the other writes; or nothing, if its disk was lost. A
// disk that it never had may hold any earlier contents. A disk in the same state as at an
// earlier start is an older copy.
func (n *node) recovers(found *protocols.Disk) {
	last, had := n.disk, found.Serial == n.disk.Durable.Serial
	if !had {
		last, had = n.former[found.Serial]
	}
	if found.IsEmpty() || !had {
		n.older = 0
		return
	}
	if n.older > 0 && found.Serial == n.starts[n.older-1].serial {
		return
	}
	n.older = 0
	left := sim.Disk{Durable: last.Image(), Saving: last.Saving}
	var writes []protocols.Write
	for _, persist := range last.Pending {
		writes = append(writes, persist.Writes...)
	}
	for !alike(outlineOf(left.Left(false)), found) && !alike(outlineOf(left.Left(true)), found) {
		if len(writes) == 0 {
			n.older = 1 + slices.IndexFunc(n.starts, func(o outline) bool { return o.serial == found.Serial && alike(o, found) })
			if n.older == 0 {
				n.why = "found on its disk what it is not known to have written"
			}
			return
		}
		left.Pending = []protocols.Persist{{Writes: writes[:1]}}
		left.Start()
		left.Complete()
		writes = writes[1:]
	}
}

// pass plays a life on an older copy of the disk that no peer recognized as such when it began. The first
// peer that does ends the life (tcp.ErrOlderCopy), and nobody has heard from it before then: otherwise a
// received message has no sender, and the run ends there. So the life is not part of the run.
func (n *node) pass() error {
	for {
		if err := n.player.Next(); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
	}
}

// outline is the part of a disk that missing records change.
type outline struct {
	serial, first, next uint64
	snapshot            bool
	meta, last          protocols.Record
}

func outlineOf(d protocols.Disk) outline {
	o := outline{serial: d.Serial, first: max(d.First, 1), next: d.NextIndex(), snapshot: d.Snapshot != nil, meta: d.Meta}
	if len(d.Log) > 0 {
		o.last = d.Log[len(d.Log)-1]
	}
	return o
}

// alike reports whether a disk that was found can match an outline.
func alike(left outline, found *protocols.Disk) bool {
	left.serial = found.Serial
	return found.DescribeDamage() != "" || // it rotted; what was written cannot be told any more
		reflect.DeepEqual(left, outlineOf(*found))
}

// persisted records that all writes up to a mark have been forced.
func (n *node) persisted(mark uint64) {
	for len(n.disk.Pending) > 0 && n.disk.Pending[0].Mark <= mark {
		n.disk.Syncing = 1
		n.disk.Complete()
	}
}
