package external

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/support/guest"
	"quorumlab/protocols/support/maelstrom"
)

// This file translates between the lab's membership commands and a program's messages.

// operatorRequest returns the message body for a membership change or a leadership transfer. ok is
// false for any other command.
func (c *Cluster) operatorRequest(command protocols.Command) (request guest.Request, ok bool) {
	switch command := command.(type) {
	case protocols.Reconfigure:
		return guest.Request(`{"type":"reconfigure","members":` + c.marshalNames(command.Members) + "}"), true
	case protocols.TransferLeadership:
		body := `{"type":"transfer_leadership"}`
		if command.To != 0 {
			body = maelstrom.WithField(body, "successor", maelstrom.MustMarshal(c.Names[command.To-1]))
		}
		return guest.Request(body), true
	}
	return "", false
}

// marshalNames returns the names of the given nodes as a JSON list.
func (c *Cluster) marshalNames(nodes []protocols.NodeID) string {
	names := make([]string, len(nodes))
	for i, id := range nodes {
		names[i] = c.Names[id-1]
	}
	return maelstrom.MustMarshal(names)
}

// parseMembers returns the membership that consists of the named nodes. ok is false if a name is
// unknown.
func (c *Cluster) parseMembers(names []string) (membership protocols.Reconfigure, ok bool) {
	for _, name := range names {
		membership.Members = append(membership.Members, protocols.NodeID(slices.Index(c.Names, name)+1))
	}
	slices.Sort(membership.Members)
	return membership, !slices.Contains(membership.Members, 0)
}
