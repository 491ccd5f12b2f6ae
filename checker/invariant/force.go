package invariant

import (
	"fmt"

	"quorumlab/protocols"
	"quorumlab/sim/render"
)

// forceOrder: a message that is true only if something is on its sender's disk is sent only
// once it is there. The rule does not trust the node: it checks the message against the
// disk itself. A record that was forced and has since become unreadable counts as forced.
type forceOrder struct{ rule }

// sent checks one message. The step's own writes are not yet on the disk: an observer sees
// the disk as it was when the node sent the message.
func (r *forceOrder) sent(s *Set, send protocols.Send) {
	vow, ok := send.Message.(protocols.DurableClaim)
	if !ok || !r.open() {
		return
	}
	if missing := vow.CheckDurable(s.view.Durable(s.step.Node)); !missing.IsZero() {
		r.violate(s, fmt.Sprintf("%s sent %s %T%+v, but %s",
			s.name(s.step.Node), s.name(send.To), send.Message, send.Message, render.English(missing)))
	}
}
