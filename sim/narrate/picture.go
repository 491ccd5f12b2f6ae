package narrate

import (
	"maps"
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/display"
	"quorumlab/sim"
)

// This file says what a picture of a run shows of nodes, messages and commands. It asks the protocol
// if that implements display.Describer.

// implementers returns those values in `types` that implement the interface T. `types` is a
// protocol's registry of types, each represented by a zero value or a nil pointer, and includes
// those of any protocol that it wraps. The result is computed once and kept in *cache.
func implementers[T any](types protocols.Types, cache *[]T) []T {
	if *cache == nil {
		*cache = []T{}
		for _, name := range slices.Sorted(maps.Keys(types)) {
			if implementer, ok := types[name].(T); ok {
				*cache = append(*cache, implementer)
			}
		}
	}
	return *cache
}

// abbreviateValue shortens a stored value for display, for example a lease to the name of its
// holder. It asks each registered display.ValueAbbreviator, and returns the value unchanged if none
// of them has a short form.
func (n *Narrator) abbreviateValue(value string) string {
	for _, abbreviator := range implementers(n.types, &n.abbreviators) {
		if short := abbreviator.AbbreviateValue(value, n.formatter()); short != "" {
			return short
		}
	}
	return value
}

// abbreviateCommand returns a copy of a key-value command whose values are shortened for display.
func (n *Narrator) abbreviateCommand(c kv.Command) kv.Command {
	c.Value, c.Expect = n.abbreviateValue(c.Value), n.abbreviateValue(c.Expect)
	return c
}

// formatter returns the functions with which a protocol formats node names and commands.
func (n *Narrator) formatter() display.Formatter {
	return display.Formatter{NodeName: n.NodeName, Command: n.ShortCommand, Value: n.abbreviateValue}
}

// DescribeNode returns the role, the term and the log of a node of w. Of a node that is down it
// returns only the term and the log that the node would find on its disk. The result is the zero Node
// if the node does not implement display.Describer.
func (n *Narrator) DescribeNode(w *sim.World, id protocols.NodeID) display.Node {
	machine := &w.Nodes[id-1]
	node := machine.Node
	if !machine.Up && len(implementers(n.types, &n.describers)) > 0 {
		node = recoveredNode(w, machine)
	}
	describer, ok := protocols.As[display.Describer](node)
	if !ok {
		return display.Node{}
	}
	disk := display.DiskLog{Synced: machine.Disk.Durable.Log}
	for _, persist := range machine.Disk.Pending {
		for _, write := range persist.Writes {
			if appended, ok := write.(protocols.Append); ok {
				disk.Unsynced = append(disk.Unsynced, appended.Record)
			}
		}
	}
	d := describer.DescribeNode(disk, n.formatter())
	if !machine.Up {
		return display.Node{Term: d.Term, HasLog: d.HasLog, Log: slices.DeleteFunc(d.Log, func(c display.Cell) bool { return c.Unsynced })}
	}
	hasSentRequest := func(c sim.Client) bool { return c.Next > 0 && len(c.Contacts) > 0 && c.Contacts[0] == id }
	if d.ContactRole != "" && slices.ContainsFunc(w.Clients, hasSentRequest) {
		d.Role = d.ContactRole
	}
	return d
}

// recoveredNode builds the node that would run on machine after a restart, from the machine's disk
// and without changing w. It returns nil if that node would refuse to start or would panic, which
// can happen in a protocol with a deliberately planted bug.
func recoveredNode(w *sim.World, machine *sim.Machine) (node protocols.Node) {
	defer func() {
		if recover() != nil {
			node = nil
		}
	}()
	node, err := w.Setup().NewNode(machine.ID, sim.Edit{})
	if err != nil {
		return nil
	}
	node.Step(machine.Clock.Read(w.Now), protocols.Recovered{Disk: machine.Disk.Image()}, new(protocols.Effects))
	return node
}

// MessageLabel returns the short label of a message in a picture: its name and what it carries.
func (n *Narrator) MessageLabel(message protocols.Message) i18n.Message {
	for _, describer := range implementers(n.types, &n.labellers) {
		if label := describer.DescribeMessage(message, n.formatter()); !label.IsZero() {
			return label
		}
	}
	if abbreviator, ok := message.(display.Abbreviator); ok {
		return i18n.Plain(abbreviator.Abbreviate())
	}
	return i18n.Plain(n.labelFromFields(message))
}

// IsRoutine reports whether a message is background traffic, such as a heartbeat. Diagrams of a run
// hide such a message unless it changes something.
func IsRoutine(message protocols.Message) bool {
	routine, ok := message.(display.Routine)
	return ok && routine.IsRoutine()
}

// maxShortCommand is the number of characters after which the short form of a command is cut off.
const maxShortCommand = 24

// ShortCommand returns a command in a few characters, such as "x=A" for a write. It also accepts a
// log entry that holds a command.
func (n *Narrator) ShortCommand(command protocols.Command) string {
	var text string
	switch c := command.(type) {
	case nil:
		text = display.NoOp
	case protocols.CommandCarrier:
		text = n.ShortCommand(c.ClientCommand())
	case display.Abbreviator:
		text = c.Abbreviate()
	case kv.Command:
		short := n.abbreviateCommand(c)
		if short.Op == kv.CAS && short.Value != c.Value { // There is room for only one such value.
			short.Op = kv.Put
		}
		text = shortKVCommand(short)
	case kv.Transaction:
		text = display.List(c.Commands, shortKVCommand)
	case protocols.Reconfigure:
		text = display.Members
	case describer:
		text = c.Describe()
	default:
		text = strings.ToLower(TypeName(command))
	}
	if runes := []rune(text); len(runes) > maxShortCommand {
		return string(runes[:maxShortCommand-1]) + "…"
	}
	return text
}

// shortKVCommand formats a command of the key-value store in a few characters, as a label for a
// diagram.
func shortKVCommand(c kv.Command) string {
	switch {
	case c.Op == kv.Put, c.Op == kv.CAS && c.Absent:
		return c.Key + "=" + formatString(c.Value)
	case c.Op == kv.CAS:
		return c.Key + ":" + formatString(c.Expect) + "→" + formatString(c.Value)
	case c.Op == kv.Add && strings.HasPrefix(c.Value, "-"):
		return c.Key + c.Value
	case c.Op == kv.Add, c.Op == kv.Append:
		return c.Key + "+" + formatString(c.Value)
	}
	return formatCommand(&c)
}
