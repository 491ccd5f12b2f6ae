package narrate

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"quorumlab/network"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// Disruption describes to the user a simulation step that is not an ordinary event at a node: a
// fault or its repair, a crash or restart, or the loss, duplication or corruption of a message.
func (n *Narrator) Disruption(s *sim.Step) i18n.Message {
	c := &s.Choice
	switch {
	case s.Released > 0:
		return i18n.New("narrate.fault.release", "Count", s.Released, "Links", n.describeLinks(s.Fault.Pairs))
	case s.Fault != nil && s.Fault.Kind == sim.ReleaseLinks:
		return i18n.New("narrate.fault.release-nothing", "Links", n.describeLinks(s.Fault.Pairs))
	case s.Fault != nil:
		return n.Fault(s.Fault)
	case s.Stopped != 0 && c.Kind == sim.FailSync:
		return i18n.New("narrate.fault.disk-failed", "Node", n.NodeName(s.Stopped))
	case s.Stopped != 0 && c.Kind == sim.Restart:
		return i18n.New("narrate.fault.start-refused", "Node", n.NodeName(s.Stopped), "Reason", Phrase(s.Refusal))
	case s.Stopped != 0 && c.ID&sim.PowerLost != 0:
		return i18n.New("narrate.fault.power-lost", "Node", n.NodeName(s.Stopped))
	case s.Stopped != 0:
		return i18n.New("narrate.fault.crash", "Node", n.NodeName(s.Stopped))
	}
	node, peer := n.NodeName(c.Node), n.NodeName(c.Peer)
	switch c.Kind {
	case sim.Restart:
		return i18n.New("narrate.fault.restart", "Node", node)
	case sim.Pause:
		return i18n.New("narrate.fault.pause", "Node", node)
	case sim.Resume:
		return i18n.New("narrate.fault.resume", "Node", node)
	case sim.Deliver, sim.Drop:
		return i18n.New("narrate.fault.message-lost", "Link", node+"→"+peer)
	case sim.Duplicate:
		return i18n.New("narrate.fault.message-duplicated", "Link", node+"→"+peer)
	case sim.Corrupt:
		return i18n.New("narrate.fault.message-corrupted", "Link", node+"→"+peer)
	case sim.Break:
		return i18n.New("narrate.fault.connection-breaks", "Link", node+"↔"+peer)
	case sim.Lose, sim.Arrive:
		if s.Lost > 0 {
			return i18n.New("narrate.fault.call-lost")
		} else if len(s.Calls) > 0 {
			return i18n.New("narrate.fault.call-to-down-node")
		}
		return i18n.New("narrate.fault.call-late")
	}
	return i18n.Plain(c.Kind.String())
}

// Fault describes to the user what an injected fault does. If there is no text for that kind of
// fault, it gives the node and the name of the kind. Only Disruption describes the end of a hold.
func (n *Narrator) Fault(f *sim.Fault) i18n.Message {
	node := n.NodeName(f.Node)
	switch f.Kind {
	case sim.CutLinks:
		return i18n.New("narrate.fault.cut", "Links", n.describeLinks(f.Pairs))
	case sim.HealLinks:
		if f.Pairs == nil {
			return i18n.New("narrate.fault.heal-all")
		}
		return i18n.New("narrate.fault.heal", "Links", n.describeLinks(f.Pairs))
	case sim.SetLinks:
		if mtu := f.Conditions.MTU; mtu > 0 {
			return i18n.New("narrate.fault.mtu", "Bytes", mtu, "Links", n.describeLinks(f.Pairs))
		}
		delay, links := f.Conditions.Delay.Typical(), n.describeLinks(f.Pairs)
		if loss := f.Conditions.Loss; loss > 0 {
			return i18n.New("narrate.fault.links-lose", "Delay", delay, "Percent", fmt.Sprintf("%.3g", 100*float64(loss)/float64(network.Certain)), "Links", links)
		}
		return i18n.New("narrate.fault.links-change", "Delay", delay, "Links", links)
	case sim.HoldLinks:
		if f.Copy {
			return i18n.New("narrate.fault.hold-copies", "Type", f.Message, "Links", n.describeLinks(f.Pairs))
		}
		return i18n.New("narrate.fault.hold", "Type", f.Message, "Links", n.describeLinks(f.Pairs))
	case sim.CrashAtSync:
		return i18n.New("narrate.fault.crash-at-fsync", "Node", node)
	case sim.SlowNode:
		if f.By == 0 {
			return i18n.New("narrate.fault.slow-node-ends", "Node", node)
		}
		return i18n.New("narrate.fault.slow-node", "Node", node, "Delay", f.By)
	case sim.PreemptNode:
		if !f.Starts() {
			return i18n.New("narrate.fault.preempt-ends", "Node", node)
		}
		return i18n.New("narrate.fault.preempt", "Node", node, "Longest", f.Preemption.Longest, "Lines", strings.ReplaceAll(f.Preemption.Lines, "\n", ", "))
	case sim.JumpClock:
		return i18n.New("narrate.fault.clock-jump", "Node", node, "Offset", f.By)
	case sim.DriftClock:
		return i18n.New("narrate.fault.clock-drift", "Node", node, "Drift", f.Drift)
	case sim.EditConfig:
		if settings := n.formatEdit(f.Edit); settings != "" {
			return i18n.New("narrate.fault.config-edited", "Node", node, "Settings", settings)
		}
		return i18n.New("narrate.fault.config-restored", "Node", node)
	}
	return i18n.First(n.describeDiskFault(f), i18n.New("narrate.fault.generic", "Node", node, "Kind", string(f.Kind)))
}

// describeDiskFault describes a fault of a node's disk. It returns the zero Message for other faults.
func (n *Narrator) describeDiskFault(f *sim.Fault) i18n.Message {
	node := n.NodeName(f.Node)
	switch f.Kind {
	case sim.SlowDisk:
		if f.By == 0 {
			return i18n.New("narrate.fault.slow-disk-ends", "Node", node)
		}
		return i18n.New("narrate.fault.slow-disk", "Node", node, "Delay", f.By)
	case sim.HangDisk:
		if !f.On {
			return i18n.New("narrate.fault.disk-hangs-ends", "Node", node)
		}
		return i18n.New("narrate.fault.disk-hangs", "Node", node)
	case sim.FillDisk:
		if !f.On {
			return i18n.New("narrate.fault.disk-full-ends", "Node", node)
		}
		return i18n.New("narrate.fault.disk-full", "Node", node)
	case sim.LoseDisk:
		switch {
		case f.Unnoticed:
			return i18n.New("narrate.fault.disk-rolled-back-unnoticed", "Node", node, "Age", f.By)
		case f.By > 0:
			return i18n.New("narrate.fault.disk-rolled-back-by", "Node", node, "Age", f.By)
		case !f.Disk.IsEmpty():
			return i18n.New("narrate.fault.disk-rolled-back", "Node", node)
		}
		return i18n.New("narrate.fault.disk-lost", "Node", node)
	case sim.ExchangeDisks:
		return i18n.New("narrate.fault.disks-exchanged", "Node", node, "Peer", n.NodeName(f.Peer))
	case sim.FailFsync:
		return i18n.New("narrate.fault.fsync-fails", "Node", node)
	case sim.CorruptRecord:
		return i18n.New("narrate.fault.record-damaged", "Node", node)
	case sim.CorruptMeta:
		return i18n.New("narrate.fault.metadata-damaged", "Node", node)
	case sim.CorruptSnapshot:
		return i18n.New("narrate.fault.snapshot-damaged", "Node", node)
	}
	return i18n.Message{}
}

// formatEdit lists the settings that an edit of a node's configuration changes, as name=value.
func (n *Narrator) formatEdit(edit sim.Edit) string {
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
	return strings.Join(settings, " ")
}

// maxListedLinks is the largest number of links that a description lists in full. Isolating
// one of 40 nodes cuts 39 links, which would fill several lines.
const maxListedLinks = 16

// describeLinks formats network links for the user. A link appears as "n1→n2", or as "n1↔n2" if
// pairs also holds the opposite direction.
func (n *Narrator) describeLinks(pairs []network.Pair) i18n.Message {
	var links []string
	for _, p := range pairs {
		switch {
		case !slices.Contains(pairs, network.Pair{From: p.To, To: p.From}):
			links = append(links, n.NodeName(p.From)+"→"+n.NodeName(p.To))
		case p.From < p.To:
			links = append(links, n.NodeName(p.From)+"↔"+n.NodeName(p.To))
		}
	}
	if len(links) > maxListedLinks {
		return i18n.New("narrate.fault.many-links", "Links", strings.Join(links[:maxListedLinks/2], " "), "Count", len(links))
	}
	return i18n.Plain(strings.Join(links, " "))
}
