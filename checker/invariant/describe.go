package invariant

import (
	"fmt"
	"reflect"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/display"
	"quorumlab/sim/narrate"
)

// nodeName returns the name that the scenario gives a node, or a default name.
func (s *Set) nodeName(node protocols.NodeID) string {
	if name := s.view.Setup().Name(node); name != "" {
		return name
	}
	return display.PeerName(node)
}

// clientName returns the name that the scenario gives a client, or the client's ID as text.
func (s *Set) clientName(id protocols.ClientID) string {
	if clients := s.view.Setup().Clients; id > 0 && int(id) <= len(clients) && clients[id-1].Name != "" {
		return clients[id-1].Name
	}
	return fmt.Sprint(id)
}

// describeNodes returns the names of the nodes in brackets, such as "[n1, n2]".
func (s *Set) describeNodes(nodes []protocols.NodeID) i18n.Message {
	names := make([]string, len(nodes))
	for i, node := range nodes {
		names[i] = s.nodeName(node)
	}
	return i18n.New("invariant.node-set", "Nodes", i18n.List(names...))
}

// narrator returns what gives terms, log entries and values their names in the run's protocol.
func (s *Set) narrator() *narrate.Narrator { return narrate.Of(s.view.Setup()) }

// describeValue returns a phrase for a value that a node proposed or delivered: the client request
// that it represents, with what that writes, or else the value with its fields.
func (s *Set) describeValue(value any) i18n.Message {
	if q := requestOf(value); q.client != 0 {
		if carrier, ok := value.(protocols.CommandCarrier); ok {
			if c, ok := carrier.ClientCommand().(kv.Command); ok && (c.Op == kv.Put || c.Op == kv.CAS) {
				return i18n.New("invariant.write-request", "Client", s.clientName(q.client), "Request", q.number, "Write", c.Key+"="+c.Value)
			}
		}
		return i18n.New("invariant.request", "Client", s.clientName(q.client), "Request", q.number)
	}
	if carrier, ok := value.(protocols.CommandCarrier); ok {
		return i18n.Plain(s.narrator().ShortCommand(carrier.ClientCommand()))
	}
	if short, ok := value.(display.Abbreviator); ok && reflect.TypeOf(value).Size() == 0 {
		return display.Word(short.Abbreviate())
	}
	return i18n.Plain(s.narrator().Value(value))
}

// describeTxn returns a phrase with the slot and value of a transaction that was broadcast or
// delivered. tx is the number that the checker gave the transaction when it first saw it.
func (s *Set) describeTxn(tx int32) i18n.Message {
	t := &s.tree.transactions[tx]
	return i18n.New("invariant.txn", "Slot", s.narrator().Entry(t.slot, t.term), "Value", s.describeValue(t.value))
}

// formatValue formats a command, result or other protocol value with its field names.
func formatValue(value any) string { return fmt.Sprintf("%+v", value) }
