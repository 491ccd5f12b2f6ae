package pending

import (
	"iter"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/flow"
	"quorumlab/protocols/kv"
)

// A write that is answered late may have waited in a full link or for a slow disk. Fewer writes help the link, but
// harm the disk, which syncs any number of them at once. So with each heartbeat the leader names the uncommitted writes that
// have reached a quorum, and their nodes take them out of their windows. With fast disks there are none.

// Receipt lists the flow.WriteID of writes that a quorum has received, and that wait only for disks.
type Receipt []uint64

// IssueReceipt returns the receipt for the given entries of the leader's log, and handles it for the leader's own clients.
// It returns nil if they are too small to matter.
func (q *Writes) IssueReceipt(now time.Duration, values iter.Seq[protocols.Record]) (r Receipt) {
	bytes := 0
	for value := range values {
		if carrier, ok := value.(protocols.CommandCarrier); ok {
			client, request := carrier.Origin()
			r = append(r, flow.WriteID(client, request))
			bytes += flow.WriteCost(client, flow.EntryOverhead+kv.SizeOf(carrier.ClientCommand()), q.Nodes)
		}
	}
	if bytes <= flow.LightLoad {
		return nil
	}
	q.OnReceipt(now, r)
	return r
}

// OnReceipt takes the writes in r out of the window.
func (q *Writes) OnReceipt(now time.Duration, r Receipt) {
	if len(r) == 0 {
		return
	}
	for _, id := range r {
		q.Window.Ack(now, id, q.Timeout)
	}
	for i := range q.Sent {
		if w := &q.Sent[i]; !w.AwaitsDisks && slices.Contains(r, w.id()) {
			w.AwaitsDisks = true
			q.Starvation.OnApplied(w.size())
		}
	}
}
