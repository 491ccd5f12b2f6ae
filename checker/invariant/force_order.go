package invariant

import (
	"fmt"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// forceOrderMonitor checks "force-order": a node sends a protocols.DurableClaim only after the data
// that the message relies on is durable. The monitor inspects the sender's disk and does not trust
// the node. A record that was synced and later became unreadable counts as durable.
type forceOrderMonitor struct{ baseMonitor }

// onSend checks a message against its sender's disk. That disk does not yet contain the writes of
// the current step.
func (r *forceOrderMonitor) onSend(s *Set, send protocols.Send) {
	claim, ok := send.Message.(protocols.DurableClaim)
	if !ok || !r.beginCheck() {
		return
	}
	if missing := claim.CheckDurable(s.view.Durable(s.step.Node)); !missing.IsZero() {
		r.violate(s, i18n.New("invariant.force-order.unsynced", "Node", s.nodeName(s.step.Node), "To", s.nodeName(send.To),
			"Message", fmt.Sprintf("%T%+v", send.Message, send.Message), "Reason", missing))
	}
}
