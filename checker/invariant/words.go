package invariant

import (
	"fmt"

	"quorumlab/protocols"
	"quorumlab/protocols/display"
)

// name returns what people call a node.
func (s *Set) name(node protocols.NodeID) string {
	if name := s.view.Setup().Name(node); name != "" {
		return name
	}
	return display.PeerName(node)
}

// client returns what people call a client.
func (s *Set) client(id protocols.ClientID) string {
	if clients := s.view.Setup().Clients; id > 0 && int(id) <= len(clients) && clients[id-1].Name != "" {
		return clients[id-1].Name
	}
	return fmt.Sprint(id)
}

// number names a slot, with its epoch unless it carries that in its upper half.
func (s *Set) number(term, slot uint64) string {
	if term == 0 || slot>>32 != 0 {
		return "slot " + display.Slot(slot)
	}
	return fmt.Sprintf("slot %d of epoch %s", slot, display.Term(term))
}

// words names a transaction: its slot, its request or else its value.
func (s *Set) words(tx int32) string {
	t := &s.history.transactions[tx]
	if q := requestOf(t.value); q.client != 0 {
		return fmt.Sprintf("%s (request %d of %s)", s.number(t.term, t.slot), q.number, s.client(q.client))
	}
	return fmt.Sprintf("%s (%+v)", s.number(t.term, t.slot), t.value)
}

// who says which node delivered an item first, and when.
func (s *Set) who(it item) string {
	return fmt.Sprintf("%s (step %d)", s.name(it.node), it.step)
}
