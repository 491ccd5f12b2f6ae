package recipes

import (
	"slices"
	"time"

	"quorumlab/protocols"
)

// Broker is a message queue with at-least-once delivery (RocketMQ, Kafka). It acknowledges a message
// when that is on its disk, and delivers it again and again until the consumer has acknowledged it.
type Broker struct {
	// RedeliveryInterval is the time between two deliveries.
	RedeliveryInterval time.Duration
	Queue              Backlog
	Mark               uint64 // of the last write
}

// Backlog is what a broker has on its disk: the messages that their consumers have not acknowledged.
type Backlog []Publish

// Publish asks a broker to deliver an order. Mark is that of the write that stores it, 0 once it is stored.
type Publish struct {
	To      protocols.NodeID
	Request PostingRequest
	Mark    uint64
}

var timerRedeliver = protocols.Timer{Name: "redeliver"}

// Step implements protocols.Node.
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
			m.Request.From, m.Mark = e.From, b.Mark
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
			if i == 0 { // later messages must not put it off
				out.SetTimer(timerRedeliver, b.RedeliveryInterval, b.RedeliveryInterval)
			}
		}
	}
}

// sendPosting sends an order to a bank through a broker, or directly if that is 0.
func sendPosting(broker, bank protocols.NodeID, o PostingRequest, out *protocols.Effects) {
	if broker == 0 {
		out.Send(bank, o)
		return
	}
	out.Send(broker, Publish{To: bank, Request: o})
}

// brokerRecipe describes the recipe.
func brokerRecipe() Recipe {
	return Recipe{
		Name: "broker", Standalone: true, Summary: "carries the credit of a transfer by steps or by an outbox, and delivers it at least once",
		Types: protocols.Types{
			"recipes.Broker":  (*Broker)(nil),
			"recipes.Backlog": Backlog{},
			"recipes.Publish": Publish{},
		},
		New: func(p *Environment) protocols.Node { return &Broker{RedeliveryInterval: 3 * p.Tick} },
	}
}
