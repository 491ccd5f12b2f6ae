package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Client sends a request to a cluster and retries it, on one node after another, until it
// is answered or its context ends: each command takes effect at most once, whatever breaks.
// It runs one command at a time; several goroutines need several Clients.
type Client struct {
	nodes   []string
	options ClientOptions

	mu      sync.Mutex
	at      int // the node that is asked first
	session string
	request uint64
}

// ClientOptions are the settings of a Client. The zero value is usable.
type ClientOptions struct {
	// Attempt is how long one node is given, 2s if it is 0.
	Attempt time.Duration
	// Once sends each request to each node once, in order, instead of retrying until the
	// context ends.
	Once bool
}

// NewClient returns a client of the nodes whose gateways are at these addresses
// (host:port), at least one. Nothing is asked yet.
func NewClient(nodes []string, options ClientOptions) *Client {
	options.Attempt = cmp.Or(options.Attempt, 2*time.Second)
	return &Client{nodes: nodes, options: options}
}

// UnknownError means that nobody knows whether a command took, or will take, effect.
type UnknownError struct{ Why error }

func (e *UnknownError) Error() string {
	return "nobody knows whether it was done: " + e.Why.Error()
}

func (e *UnknownError) Unwrap() error { return e.Why }

// pauses between two rounds of all nodes.
const (
	pauseMin = 5 * time.Millisecond
	pauseMax = 200 * time.Millisecond
)

// unrepeatable stands for the name of a write to a protocol without sessions: it is not sent again
// once a node may have got it.
const unrepeatable = "-"

// name returns the name of the client's next request. A session request that goes to waste
// is harmless.
func (c *Client) name(ctx context.Context) (string, error) {
	if c.session == "" {
		var given Session
		err := c.pose(ctx, question{path: "/v1/session", into: &given})
		if fault, told := errors.AsType[*Fault](err); told && fault.Kind == protocols.Unsupported {
			given.Session = unrepeatable
		} else if err != nil {
			return "", err
		}
		c.session, c.request = given.Session, 0
	}
	if c.session == unrepeatable {
		return unrepeatable, nil
	}
	c.request++
	return fmt.Sprintf("%s/%d", c.session, c.request), nil
}

// Do executes a command, a kv.Command or a kv.Transaction, and returns its
// kv.Result or kv.TransactionResult. An UnknownError says that it may have
// been executed; any other error, that it was not and will not be.
func (c *Client) Do(ctx context.Context, command protocols.Command) (protocols.Result, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch command := command.(type) {
	case kv.Command:
		sent := commandOf(command)
		if _, err := sent.command(); err != nil { // JSON would make another one of some
			return nil, err
		}
		var result Result
		err := c.execute(ctx, command.Op == kv.Get, question{path: "/v1/command", body: sent, into: &result})
		return result.result(), err
	case kv.Transaction:
		sent := Transaction{each(command.Commands, commandOf)}
		if _, err := sent.transaction(); err != nil {
			return nil, err
		}
		var result TransactionResult
		err := c.execute(ctx, false, question{path: "/v1/transaction", body: sent, into: &result})
		return kv.TransactionResult{Aborted: result.Aborted, Results: each(result.Results, Result.result), Error: result.Error}, err
	}
	return nil, fmt.Errorf("a command of type %T cannot be asked", command)
}

// execute asks for something that takes effect once, unless it only reads.
func (c *Client) execute(ctx context.Context, reads bool, q question) (err error) {
	if !reads {
		if q.name, err = c.name(ctx); err != nil {
			return err
		}
	}
	err = c.pose(ctx, q)
	if fault, ok := errors.AsType[*Fault](err); ok && fault.Kind == protocols.SessionExpired {
		c.session = ""
	}
	return err
}

// attemptMost is the most time that a node is given to answer.
const attemptMost = 30 * time.Second

// pose asks one node after another, and decodes the answer. Each gets more time than the one before: a
// large value may take longer than usual, and a client with a fixed timeout would never write it.
func (c *Client) pose(ctx context.Context, q question) error {
	patience := c.options.Attempt
	q.method = http.MethodPost
	return c.retry(ctx, q.name != "", func(node string) error {
		ctx, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		if !c.options.Once {
			patience = min(patience*3/2, max(c.options.Attempt, attemptMost))
		}
		err := q.ask(ctx, node)
		if err != nil && q.name == unrepeatable {
			return lastAttempt(err)
		}
		return err
	})
}

// lastAttempt makes the error of an unrepeatable request final, unless it surely had no effect.
func lastAttempt(err error) error {
	if failed, ok := errors.AsType[*net.OpError](err); ok && failed.Op == "dial" {
		return unasked{err}
	}
	if fault, told := errors.AsType[*Fault](err); told && !fault.Unknown() {
		return err
	}
	return &Fault{Kind: "unanswered", Done: "unknown", Message: err.Error()}
}

// retry asks one node after another. If the request has a name (named), an unknown outcome
// does not end the retries; if it has none, asking twice has no effect.
func (c *Client) retry(ctx context.Context, named bool, ask func(node string) error) (err error) {
	pause, unknown := pauseMin, false
	var why error // what a node said tells more than that another is gone
	if c.options.Once {
		c.at = 0
	}
	for asked := 1; ; asked++ {
		if err = ask(c.nodes[c.at%len(c.nodes)]); err == nil {
			return nil
		}
		fault, told := errors.AsType[*Fault](err)
		_, spared := errors.AsType[unasked](err)
		unknown = unknown || !spared && (!told || fault.Unknown())
		if why == nil || told {
			why = err
		}
		if told && !slices.Contains(transient, fault.Kind) {
			break
		}
		c.at++
		round := asked%len(c.nodes) == 0
		if ctx.Err() != nil || round && (c.options.Once || !tcp.Rest(ctx, pause)) {
			err = fmt.Errorf("no node serves: %w", why)
			break
		}
		if round {
			pause = min(2*pause, pauseMax)
		}
	}
	if unknown && named {
		return &UnknownError{why}
	}
	return err
}

// transient are the kinds of fault after which it is worth asking again.
var transient = []string{protocols.NoQuorum, protocols.NotLeader, "stopped", "busy", "timeout"}
