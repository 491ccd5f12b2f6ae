package admin

import (
	"context"
	"math"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

// A bare protocol (Config.Bare) offers the contract and nothing more: it has no log that
// the door could keep sessions, marks or backups in, and it does not know client 0. So the
// door acts as its client, using a few client numbers of its own.

// callersMost is how many requests one node of a bare protocol has under way.
const callersMost = 128

// caller is a client number, with the number of its last request.
type caller struct {
	client  protocols.ClientID
	request uint64
}

// newCallers returns the idle callers of a node. No other node has their numbers. Their requests
// count on from the time of day, so that they are above those of the node's earlier lives.
func newCallers(node protocols.NodeID) chan caller {
	idle := make(chan caller, callersMost)
	for i := range protocols.ClientID(callersMost) {
		idle <- caller{
			client:  math.MaxUint32 - protocols.ClientID(node)*callersMost - i,
			request: uint64(time.Now().UnixMicro()),
		}
	}
	return idle
}

// unnamed has a node execute a command that has no name, and is asked only once.
func (d *Door) unnamed(ctx context.Context, node *tcp.Driver, command protocols.Command) tcp.Answer {
	if !d.config.Bare {
		return node.Request(ctx, 0, d.request.Add(1), command)
	}
	select {
	case c := <-d.callers:
		c.request++
		defer func() { d.callers <- c }()
		return node.Request(ctx, c.client, c.request, command)
	default:
		return tcp.Answer{Err: tcp.ErrBusy}
	}
}

// unless serves a request, unless the protocol lacks the needed feature.
func (d *Door) unless(lacks bool, what string, serve func(*request) (any, error)) func(*request) (any, error) {
	if !lacks {
		return serve
	}
	return func(*request) (any, error) { return nil, d.unsupported(what) }
}

func (d *Door) unsupported(what string) *Fault {
	return &Fault{Kind: protocols.Unsupported, Done: "no", Message: "the protocol " + d.config.Protocol + " has no " + what}
}
