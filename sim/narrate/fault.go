package narrate

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"quorumlab/sim"
)

// Fault tells what a fault does.
func (n *Narrator) Fault(f *sim.Fault) string {
	name := n.Node(f.Node)
	switch f.Kind {
	case sim.CutLinks:
		return "cut: " + n.links(f)
	case sim.HealLinks:
		if f.Pairs != nil {
			return "healed: " + n.links(f)
		}
		return "healed"
	case sim.SetLinks:
		if mtu := f.Conditions.MTU; mtu > 0 {
			return fmt.Sprintf("messages above %d bytes are lost: %s", mtu, n.links(f))
		}
		return "links change: " + n.links(f)
	case sim.CrashAtSync:
		return name + " will crash at an fsync"
	case sim.SlowNode:
		return name + ": every step takes " + longer(f.By)
	case sim.JumpClock:
		return fmt.Sprintf("%s: the clock jumps by %v", name, f.By)
	case sim.DriftClock:
		return fmt.Sprintf("%s: the clock drifts by %d ppm", name, f.Drift)
	case sim.SlowDisk:
		return name + ": every fsync takes " + longer(f.By)
	case sim.HangDisk:
		if !f.On {
			return name + ": the disk works again"
		}
		return name + ": the disk hangs"
	case sim.FillDisk:
		if !f.On {
			return name + ": the disk has room again"
		}
		return name + ": the disk is full"
	case sim.LoseDisk:
		switch {
		case f.By > 0:
			return fmt.Sprintf("%s: the disk is replaced by a copy that is %v old", name, f.By)
		case !f.Disk.IsEmpty():
			return name + ": the disk is replaced by an older copy"
		}
		return name + ": the disk is lost and replaced by an empty one"
	case sim.ExchangeDisks:
		return fmt.Sprintf("%s and %s: their disks are exchanged", name, n.Node(f.Peer))
	case sim.EditConfig:
		return name + ": " + n.edited(f.Edit)
	}
	return name + ": " + cmp.Or(damages[f.Kind], string(f.Kind))
}

var damages = map[sim.FaultKind]string{
	sim.FailForce: "the next fsync fails", sim.RotRecord: "a record is damaged",
	sim.RotMeta: "the metadata is damaged", sim.RotSnapshot: "the snapshot is damaged",
}

func (n *Narrator) edited(edit sim.Edit) string {
	var settings []string
	for _, name := range slices.Sorted(maps.Keys(edit.Parameters)) {
		settings = append(settings, name+"="+edit.Parameters[name])
	}
	if edit.Tick != 0 {
		settings = append(settings, "tick="+edit.Tick.String())
	}
	if edit.Peers != nil {
		settings = append(settings, "peers="+n.Value(edit.Peers))
	}
	if edit.Newer {
		settings = append(settings, "version=newer")
	}
	if settings == nil {
		return "the original configuration is restored"
	}
	return "the configuration is edited: " + strings.Join(settings, " ")
}

func longer(by time.Duration) string {
	if by == 0 {
		return "its usual time again"
	}
	return by.String() + " longer"
}

// links describes a fault's ordered pairs; both directions of a pair become one arrow.
func (n *Narrator) links(f *sim.Fault) string {
	var words []string
	for _, p := range f.Pairs {
		back := p
		back.From, back.To = p.To, p.From
		switch {
		case !slices.Contains(f.Pairs, back):
			words = append(words, n.Node(p.From)+"→"+n.Node(p.To))
		case p.From < p.To:
			words = append(words, n.Node(p.From)+"↔"+n.Node(p.To))
		}
	}
	if len(words) > linksTold {
		words = append(words[:linksTold/2], fmt.Sprintf("… (%d links)", len(words)))
	}
	return strings.Join(words, " ")
}

// linksTold is the most links that are all named: one node among forty is cut off by 39.
const linksTold = 16
