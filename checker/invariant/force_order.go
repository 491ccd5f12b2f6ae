package invariant

import (
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// forceOrderMonitor checks "force-order": a node sends a message that depends on a disk write, such
// as a vote, only after that write is durable. The monitor inspects the sender's disk and does not
// trust the node. A record that was synced and later became unreadable counts as durable.
type forceOrderMonitor struct{ baseMonitor }

// onSend checks that the data on which a message depends, such as a vote, is already durable on the
// sender's disk. Writes that the node issued together with the message do not count.
func (m *forceOrderMonitor) onSend(s *Set, send protocols.Send) {
	claim, ok := send.Message.(protocols.DurableClaim)
	if !ok || !m.beginCheck() {
		return
	}
	if missing := claim.CheckDurable(s.view.Durable(s.step.Node)); !missing.IsZero() {
		m.violate(s, i18n.New("invariant.force-order.unsynced", "Node", s.nodeName(s.step.Node), "To", s.nodeName(send.To),
			"Message", s.narrator().Value(send.Message), "Reason", missing))
	}
}
