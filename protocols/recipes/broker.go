package recipes

import (
	"slices"
	"time"

	"quorumlab/protocols"
)

// Broker is a message queue with at-least-once delivery, like RocketMQ or Kafka. It acknowledges a
// message once that is on disk, and redelivers it until the consumer acknowledges it.
type Broker struct {
	// RedeliveryInterval is the time between deliveries of an unacknowledged message.
	RedeliveryInterval time.Duration
	// Queue holds the messages that their consumers have not acknowledged.
	Queue Backlog
	// Mark is the sequence number of the last disk write.
	Mark uint64
}

// Backlog is the record that a message broker keeps on its disk: the messages that their consumers
// have not acknowledged.
type Backlog []Publish

// Publish is the message that asks a Broker to deliver a request for a debit or credit to a bank.
type Publish struct {
	// To is the bank that receives the request.
	To protocols.NodeID
	// Request is the request to deliver.
	Request PostingRequest
	// Mark is the sequence number of the broker's disk write that stores the message. It is reset
	// to 0 once that write is synced.
	Mark uint64
}

// timerRedeliver fires when a Broker must deliver its unacknowledged messages again.
var timerRedeliver = protocols.Timer{Name: "redeliver"}

// Step handles one event. The broker writes a published message to disk, acknowledges and delivers
// it once it is synced, and redelivers it on a timer until the receiving bank responds.
func (b *Broker) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	due := func(*Publish) bool { return true }
	switch e := event.(type) {
	case protocols.Recovered:
		kept, _ := e.Disk.Meta.(Backlog)
		b.Queue = slices.Clone(kept)
	case protocols.Persisted:
		due = func(p *Publish) bool { return p.Mark != 0 && p.Mark <= e.Mark }
	case protocols.TimerFired:
		due = func(p *Publish) bool { return p.Mark == 0 }
	case protocols.Received:
		b.Mark++
		switch m := e.Message.(type) {
		case Publish:
			m.Request.From = e.From
			m.Mark = b.Mark
			b.Queue = append(b.Queue, m)
		case PostingResponse:
			b.Queue = slices.DeleteFunc(b.Queue, func(p Publish) bool { return p.Mark == 0 && p.Request.Transfer == m.Transfer })
			if len(b.Queue) == 0 {
				out.CancelTimer(timerRedeliver)
			}
		}
		out.Persist(b.Mark, protocols.SetMeta{Meta: slices.Clone(b.Queue)})
		return
	default:
		return
	}
	for i := range b.Queue {
		if p := &b.Queue[i]; due(p) {
			if p.Mark != 0 {
				out.Send(p.Request.From, PostingResponse{Transfer: p.Request.Transfer, Account: p.Request.Account, State: p.Request.State})
			}
			p.Mark = 0
			out.Send(p.To, p.Request)
			if i == 0 { // Later messages must not postpone the redelivery.
				out.SetTimer(timerRedeliver, b.RedeliveryInterval, b.RedeliveryInterval)
			}
		}
	}
}

// sendPosting sends a request for a debit or credit to the given bank. The request goes through the
// message broker at the node `broker`, or directly if that is 0.
func sendPosting(broker, bank protocols.NodeID, request PostingRequest, out *protocols.Effects) {
	if broker == 0 {
		out.Send(bank, request)
		return
	}
	out.Send(broker, Publish{To: bank, Request: request})
}

// brokerRecipe returns the definition of the simulated application "broker", a message queue for
// money transfers between banks. It delivers the request to credit the receiving account at least
// once.
func brokerRecipe() Recipe {
	return Recipe{
		Name: "broker", Standalone: true, Summary: "is a message queue that delivers the credit of a transfer at least once",
		Types: protocols.Types{
			"recipes.Broker":  (*Broker)(nil),
			"recipes.Backlog": Backlog{},
			"recipes.Publish": Publish{},
		},
		New: func(p *Environment) protocols.Node { return &Broker{RedeliveryInterval: 3 * p.Tick} },
	}
}
