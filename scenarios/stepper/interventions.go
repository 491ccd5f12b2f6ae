package stepper

import (
	"fmt"
	"slices"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// Translate converts a user's debugger command, such as crashing a node, to the changes that it
// makes to the run. at is the run and step at which they apply. If the command is
// impossible here, or is not one that changes a run, refusal gives the reason.
func (t *Tree) Translate(command Command) (at Position, interventions []trace.Intervention, refusal i18n.Message) {
	if command.Name == PreventFault {
		at, intervention, faultStep := t.at.Branch.PreventLastFault(t.at.Step)
		if faultStep == 0 {
			refusal = i18n.New("stepper.refusal.no-fault-yet")
		}
		return at, []trace.Intervention{intervention}, refusal
	}
	if !slices.Contains(ItemCommands(), command.Name) { // These refer to the step being viewed.
		t = t.Started()
	}
	switch command.Name {
	case Partition:
		interventions, refusal = t.partition(command.Sides)
	case AimFailure:
		interventions, refusal = t.aimFailure(command.Number)
		return t.at, interventions, refusal
	case Repair:
		if interventions = t.repairs(); interventions == nil {
			refusal = i18n.New("stepper.refusal.no-fault-yet")
		}
	case MoveNode:
		t, interventions, refusal = t.moveNode(command.Node, command.Peer)
	default:
		interventions = make([]trace.Intervention, 1)
		interventions[0], refusal = t.translateToOne(command)
	}
	for i := range interventions {
		in := &interventions[i]
		if in.Request != nil || in.InjectFault != nil && (t.IsPlayground() || t.Branch().beside != nil) {
			in.At = t.Now()
		} else if t.IsPlayground() {
			in.At = t.Branch().Time(t.Step())
		}
	}
	return t.at, interventions, refusal
}

// translateToOne translates a command that is a single intervention at the step being viewed.
func (t *Tree) translateToOne(command Command) (intervention trace.Intervention, refusal i18n.Message) {
	switch command.Name {
	case Read, Write, Transfer:
		return t.requestIntervention(command)
	case FireTimer:
		return t.timerIntervention(command)
	case Deliver, Drop, Duplicate, Delay:
		if items := t.Inbox(); command.Number >= 0 && command.Number < len(items) {
			return items[command.Number].Intervention(command.Name)
		}
		return intervention, i18n.New("stepper.refusal.no-such-item")
	case Crash, Restart, Pause, Resume, Isolate:
		return t.nodeIntervention(command.Name, command.Node)
	case Disconnect:
		intervention.Choose = &sim.Choice{Kind: sim.Break, Node: min(command.Node, command.Peer), Peer: max(command.Node, command.Peer)}
		return intervention, t.validateNodes(command.Node, command.Peer)
	case CutLinks:
		return t.cutLinks(command.Links)
	case HealLinks:
		if refusal = t.validateLinks(command.Links); len(t.World().Network.Partitions) == 0 && t.Branch().FaultsAt(t.Step()).heldLinks == 0 {
			refusal = i18n.New("stepper.refusal.nothing-cut")
		}
		return injectFault(sim.Fault{Kind: sim.HealLinks, Pairs: command.Links}), refusal
	}
	return intervention, i18n.New("stepper.refusal.no-such-command", "Command", string(command.Name))
}

// Started returns t, or a view at the run's opening step if its nodes have not all started yet. The
// first screen shows a running cluster, so that is where the user acts.
func (t *Tree) Started() *Tree {
	if b := t.Branch(); t.Step() < min(b.openingStep, len(t.NodeNames())) {
		t.opened = viewOf(t.opened, Position{b, b.openingStep}, 0)
		return t.opened
	}
	return t
}

// injectFault wraps a fault as an intervention, a change that the user of the debugger makes to a
// run by hand.
func injectFault(f sim.Fault) trace.Intervention { return trace.Intervention{InjectFault: &f} }

// validateNodes returns an error message if one of the IDs is not a node of the run, and otherwise
// the zero Message. Commands from a web page can contain any number.
func (t *Tree) validateNodes(nodes ...protocols.NodeID) i18n.Message {
	for _, node := range nodes {
		if node == 0 || int(node) > len(t.NodeNames()) {
			return i18n.New("stepper.refusal.no-such-node", "Node", int(node))
		}
	}
	return i18n.Message{}
}

// validateLinks returns an error message if an end of one of the links is not a node of the run,
// and otherwise the zero Message.
func (t *Tree) validateLinks(links []network.Pair) (refusal i18n.Message) {
	for _, link := range links {
		refusal = i18n.First(refusal, t.validateNodes(link.From, link.To))
	}
	return refusal
}

// nodeIntervention translates a user's debugger command into a change to the run. The command
// crashes, restarts, pauses, resumes or isolates the given node. If that is impossible, the result
// `refusal` gives the reason. A crash loses the node's unsynced writes.
func (t *Tree) nodeIntervention(command CommandName, node protocols.NodeID) (intervention trace.Intervention, refusal i18n.Message) {
	if refusal = t.validateNodes(node); !refusal.IsZero() {
		return intervention, refusal
	}
	cell, name := &t.World().Nodes[node-1], t.World().Setup().Name(node)
	switch {
	case command == Isolate:
		return t.cutLinks(network.Isolate(len(t.NodeNames()), node))
	case command == Restart && cell.Up:
		refusal = i18n.New("stepper.refusal.node-up", "Node", name)
	case command != Restart && !cell.Up:
		refusal = i18n.New("stepper.refusal.node-down", "Node", name)
	case command == Pause && cell.Paused:
		refusal = i18n.New("stepper.refusal.already-paused", "Node", name)
	case command == Resume && !cell.Paused:
		refusal = i18n.New("stepper.refusal.not-paused", "Node", name)
	}
	return injectFault(sim.Fault{Kind: nodeFaults[command], Node: node}), refusal
}

// nodeFaults maps the debugger commands that act on one node to the faults that they inject.
var nodeFaults = map[CommandName]sim.FaultKind{Crash: sim.CrashNode, Restart: sim.RestartNode, Pause: sim.PauseNode, Resume: sim.ResumeNode}

// cutLinks returns the change to a run that cuts the given directed links at the user's request. If
// that is impossible, refusal gives the reason.
func (t *Tree) cutLinks(links []network.Pair) (intervention trace.Intervention, refusal i18n.Message) {
	if len(links) == 0 {
		return intervention, i18n.New("stepper.refusal.no-links")
	}
	return cutByHand(len(t.Branch().interventionsUpTo(t.Step())), links), t.validateLinks(links)
}

// cutByHand returns the intervention that cuts links, after the given number of earlier interventions.
func cutByHand(earlier int, links []network.Pair) trace.Intervention {
	return injectFault(sim.Fault{Kind: sim.CutLinks, Cut: fmt.Sprint("by hand ", earlier+1), Pairs: links})
}

// PartitionPresets returns menu entries for network partitions of common shapes around the given
// node, such as one in which it is the only bridge between two groups.
func (t *Tree) PartitionPresets(node protocols.NodeID) (presets []MenuEntry) {
	n, name := len(t.NodeNames()), t.World().Setup().Name
	add := func(label i18n.Message, minNodes int, links func(int, protocols.NodeID) []network.Pair) {
		entry := MenuEntry{Label: label, Command: Command{Name: CutLinks}}
		if n < minNodes {
			entry.Refusal = i18n.New("stepper.refusal.too-few-nodes", "Count", minNodes)
		} else {
			entry.Command.Links = links(n, node)
		}
		presets = append(presets, entry)
	}
	if n > 1 && n <= maxPlaygroundNodes {
		sides := make([]int, n)
		for i := range n / 2 {
			sides[n-1-i] = 1
		}
		label := i18n.Plain(NameSides(t.NodeNames(), sides))
		presets = append(presets, MenuEntry{Label: label, Command: Command{Name: Partition, Sides: sides}})
	}
	add(i18n.New("stepper.partition.majority", "Node", name(node)), 3, network.Majority)
	add(i18n.New("stepper.partition.minority", "Node", name(node)), 2, network.Minority)
	leader := MenuEntry{Label: i18n.New("stepper.partition.leader", "Node", name(t.Leader())), Command: Command{Name: Isolate, Node: t.Leader()}}
	if t.Leader() == 0 {
		leader.Refusal = i18n.New("stepper.refusal.no-leader")
	}
	presets = append(presets, leader)
	add(i18n.New("stepper.partition.isolate", "Node", name(node)), 2, network.Isolate)
	next := protocols.NodeID(int(node)%n + 1)
	add(i18n.New("stepper.partition.one-way", "From", name(node), "To", name(next)), 2, func(int, protocols.NodeID) []network.Pair { return network.OneWay(node, next) })
	add(i18n.New("stepper.partition.ring"), 4, func(int, protocols.NodeID) []network.Pair { return network.Ring(n) })
	add(i18n.New("stepper.partition.bridge", "Node", name(node)), 3, network.Bridge)
	return presets
}

// PreventLastFault lets the debugger show what would have happened without a fault. It finds the
// last scheduled fault of this run at or before step maxStep. The results are the position just
// before that fault, the change to the run that cancels the fault, and the number of the fault's
// step. faultStep is 0 if there is no such fault.
func (b *Branch) PreventLastFault(maxStep int) (at Position, intervention trace.Intervention, faultStep int) {
	for _, state := range slices.Backward(b.faultStates) {
		for i, entry := range b.source.Scenario.Runs[b.runIndex].Timeline {
			before, time, takesPlace := b.plannedAt(i)
			if state.Step > maxStep || !takesPlace || time != b.Time(state.Step) || entry.IsNarration() || spec.IsRepair(entry) || b.isCancelled(i+1) {
				continue
			}
			if before < state.Step && !b.isRepairedAt(state.Step, before) {
				return Position{b, before}, trace.Intervention{Cancel: i + 1}, state.Step
			}
		}
	}
	return at, intervention, 0
}

// isRepairedAt reports whether the given step of the run results from a repair that the scenario
// schedules, such as the healing of a partition. The repair must happen at the same virtual time as
// that step, before it, and after the step numbered `earliest`. The time alone is not enough,
// because a fault and its repair may have the same time.
func (b *Branch) isRepairedAt(step, earliest int) bool {
	for i, entry := range b.Run.Timeline {
		before, time, takesPlace := b.plannedAt(i)
		if takesPlace && spec.IsRepair(entry) && time == b.Time(step) && earliest < before && before < step {
			return true
		}
	}
	return false
}

// isCancelled reports whether, in this run, the user has cancelled a fault that the scenario
// schedules. entryNumber is the fault's position in the scenario's timeline, from 1.
func (b *Branch) isCancelled(entryNumber int) bool {
	return slices.ContainsFunc(b.Interventions, func(i trace.Intervention) bool { return i.Cancel == entryNumber })
}
