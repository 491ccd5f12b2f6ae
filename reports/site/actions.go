package site

import (
	"slices"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
	"quorumlab/scenarios/stepper"
)

// maxNodesWithLinkActions is the size of the largest cluster in which a node's menu has an entry for each
// of the node's links.
const maxNodesWithLinkActions = 7

// actions returns the menu of what the user can do to the node request.Node, or to the message
// whose ID is request.Text. If neither is set, the menu offers to partition or heal the network.
// Actions that are impossible at the current step are omitted. The web page asks for this menu with
// GetActions.
func (b *viewBuilder) actions(request stepper.Command) []stepper.MenuEntry {
	var entries []stepper.MenuEntry
	switch t := b.controller.Tree; {
	case int(request.Node) > len(t.NodeNames()):
	case request.Node != 0:
		entries = b.nodeActions(request.Node)
	case request.Text != "":
		entries = b.messageActions(request.Text)
	case len(b.controller.Scene().Nodes) > 0:
		entries = append([]stepper.MenuEntry{action("heal-all", stepper.Command{Name: stepper.HealLinks})}, t.PartitionPresets(max(t.Leader(), 1))...)
	}
	return slices.DeleteFunc(entries, func(entry stepper.MenuEntry) bool {
		_, _, refusal := b.controller.Tree.Translate(entry.Command)
		return !refusal.IsZero() || !entry.Refusal.IsZero()
	})
}

// action returns an entry for the web page's menu that executes a debugger command. The entry's
// label is the translatable text with the ID "page.action."+name, whose placeholders are filled
// from arguments.
func action(name string, command stepper.Command, arguments ...any) stepper.MenuEntry {
	return stepper.MenuEntry{Label: i18n.New("page.action."+name, arguments...), Command: command}
}

// nodeActions returns the menu of what the user can do to a node and its links, such as crashing
// the node or cutting a link. It includes actions that are not possible now, such as restarting a
// running node.
func (b *viewBuilder) nodeActions(node protocols.NodeID) (entries []stepper.MenuEntry) {
	t := b.controller.Tree
	requests := t.RequestMenu()
	for i := range requests {
		requests[i].Command.Node = node
	}
	common, others := requests[:2], requests[2:] // The first are the write and the read of the main key.
	entries = slices.Clone(common)
	for _, client := range t.MovableClients() {
		for _, entry := range common {
			if entry.Command.Client = client; t.PlaceOf(client) != node {
				entries = append(entries, action("move-client", entry.Command, "Client", client, "Request", entry.Label))
			}
		}
	}
	entries = append(entries, b.sideActions(node)...)
	for _, name := range []stepper.CommandName{stepper.Crash, stepper.Restart, stepper.Pause, stepper.Resume} {
		entries = append(entries, action(string(name), stepper.Command{Name: name, Node: node}))
	}
	if entries = append(entries, others...); b.controller.Level() == spec.Values || t.Beside() != nil { // Timers and single links are seen only in the picture of the messages.
		return entries
	}
	for _, entry := range b.controller.Tree.TimerMenu() {
		if entry.Command.Node == node {
			entries = append(entries, action("fire", entry.Command, "Timer", stepper.TimerName(protocols.Timer{Name: entry.Command.Text})))
		}
	}
	scene := b.controller.Scene()
	var links []stepper.MenuEntry
	for _, peer := range scene.Nodes {
		pairs := []network.Pair{{From: node, To: peer.ID}, {From: peer.ID, To: node}}
		switch {
		case peer.ID == node:
		case slices.Contains(scene.Cut, pairs[0]) || slices.Contains(scene.Cut, pairs[1]):
			links = append(links, action("heal", stepper.Command{Name: stepper.HealLinks, Links: pairs}, "Node", peer.Name))
		default:
			links = append(links, action("cut", stepper.Command{Name: stepper.CutLinks, Links: pairs}, "Node", peer.Name))
		}
	}
	if len(scene.Nodes) <= maxNodesWithLinkActions {
		entries = append(entries, links...)
	}
	return append(entries, action("heal-all", stepper.Command{Name: stepper.HealLinks}))
}

// sideActions returns the entries that move a node to each other side of a partition, and to a side of its own.
func (b *viewBuilder) sideActions(node protocols.NodeID) (entries []stepper.MenuEntry) {
	t := b.controller.Tree
	sides := t.Sides()
	for i, side := range sides {
		if slices.Index(sides, side) == i { // The first node stands for its side.
			command := stepper.Command{Name: stepper.MoveNode, Node: node, Peer: protocols.NodeID(i + 1)}
			entries = append(entries, action("join", command, "Node", t.NodeNames()[i]))
		}
	}
	return append(entries, action("isolate", stepper.Command{Name: stepper.MoveNode, Node: node}))
}

// messageActions returns the menu of what the user can do to the message in flight with the given
// ID, such as dropping it. It includes actions that are not possible now.
func (b *viewBuilder) messageActions(id string) (entries []stepper.MenuEntry) {
	for _, m := range b.controller.Scene().Messages {
		if m.ID != id || m.Item < 0 {
			continue
		}
		for _, name := range stepper.ItemCommands() {
			entries = append(entries, action(string(name), stepper.Command{Name: name, Number: m.Item}))
		}
		// A connection such as TCP's loses a message only if it breaks.
		if _, refusal := b.controller.Inbox()[m.Item].Intervention(stepper.Drop); !refusal.IsZero() {
			entries = append(entries, action("disconnect", stepper.Command{Name: stepper.Disconnect, Node: m.From.Node, Peer: m.To.Node}))
		}
	}
	return entries
}
