package door

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/machine"
)

// Client sends a request to a cluster and retries it, on one node after another, until it
// is answered or its context ends: each command takes effect at most once, whatever breaks.
// It runs one command at a time; several goroutines need several Clients.
type Client struct {
	nodes []string
	// attempt is how long one node is given to answer.
	attempt time.Duration
	// once asks each node once, starting with the first.
	once bool

	mu      sync.Mutex
	at      int // the node that is asked first
	session string
	request uint64
}

// ClientOptions are the settings of a Client. The zero value is usable.
type ClientOptions struct {
	// Attempt is how long one node is given, 2s if it is 0.
	Attempt time.Duration
	// First is the position of the node that is asked first.
	First int
	// Once sends each request to each node once, in order, instead of retrying until the
	// context ends.
	Once bool
}

// NewClient returns a client of the nodes whose gateways are at these addresses
// (host:port), at least one. Nothing is asked yet.
func NewClient(nodes []string, options ClientOptions) *Client {
	return &Client{nodes: nodes, attempt: cmp.Or(options.Attempt, 2*time.Second), at: options.First, once: options.Once}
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
		err := c.pose(ctx, "/v1/session", "", nil, &given)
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

// Do executes a command, a machine.Command or a machine.Transaction, and returns its
// machine.Result or machine.TransactionResult. An UnknownError says that it may have
// been executed; any other error, that it was not and will not be.
func (c *Client) Do(ctx context.Context, command protocols.Command) (protocols.Result, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch command := command.(type) {
	case machine.Command:
		sent := commandOf(command)
		if _, err := sent.command(); err != nil { // JSON would make another one of some
			return nil, err
		}
		var result Result
		if err := c.execute(ctx, "/v1/command", command.Op == machine.Get, sent, &result); err != nil {
			return nil, err
		}
		return result.result()
	case machine.Transaction:
		sent := transactionOf(command)
		if _, err := sent.transaction(); err != nil {
			return nil, err
		}
		var result TransactionResult
		if err := c.execute(ctx, "/v1/transaction", false, sent, &result); err != nil {
			return nil, err
		}
		return result.result()
	}
	return nil, fmt.Errorf("a command of type %T cannot be asked", command)
}

// execute asks for something that takes effect once, unless it only reads.
func (c *Client) execute(ctx context.Context, path string, reads bool, body, into any) error {
	text, err := json.Marshal(body)
	if err != nil {
		return err
	}
	name := ""
	if !reads {
		if name, err = c.name(ctx); err != nil {
			return err
		}
	}
	err = c.pose(ctx, path, name, text, into)
	if fault, ok := errors.AsType[*Fault](err); ok && fault.Kind == protocols.SessionGone {
		c.session = ""
	}
	return err
}

// attemptMost is the most time that a node is given to answer.
const attemptMost = 30 * time.Second

// pose asks one node after another, and decodes the answer. Each gets more time than the one before: a
// large value may take longer than usual, and a client with a fixed timeout would never write it.
func (c *Client) pose(ctx context.Context, path, name string, body []byte, into any) error {
	patience := c.attempt
	return c.retry(ctx, name != "", func(node string) error {
		ctx, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		if !c.once {
			patience = min(patience*3/2, max(c.attempt, attemptMost))
		}
		answer, err := ask(ctx, http.MethodPost, node, path, name, bytes.NewReader(body))
		if err == nil {
			err = readJSON(answer, into)
		}
		if err != nil && name == unrepeatable {
			return lastAttempt(err)
		}
		return err
	})
}

func readJSON(answer io.ReadCloser, into any) error {
	defer answer.Close()
	text, err := io.ReadAll(io.LimitReader(answer, 2*bodyMost)) // to its end: the connection is kept
	if err != nil {
		return err
	}
	return json.Unmarshal(text, into)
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
func (c *Client) retry(ctx context.Context, named bool, ask func(node string) error) error {
	pause := pauseMin
	unknown := false
	var why error // what a node said tells more than that another is gone
	if c.once {
		c.at = 0
	}
	for asked := 1; ; asked++ {
		err := ask(c.nodes[c.at%len(c.nodes)])
		if err == nil {
			return nil
		}
		fault, told := errors.AsType[*Fault](err)
		_, spared := errors.AsType[unasked](err)
		if unknown = unknown || !spared && (!told || fault.Unknown()); told && final(fault) {
			if unknown && named {
				return &UnknownError{err}
			}
			return err
		}
		if why == nil || told {
			why = err
		}
		c.at++
		if asked%len(c.nodes) == 0 {
			if !c.once && wait(ctx, pause) {
				pause = min(2*pause, pauseMax)
				continue
			}
		} else if ctx.Err() == nil {
			continue
		}
		if unknown && named {
			return &UnknownError{why}
		}
		return fmt.Errorf("no node serves: %w", why)
	}
}

// final reports whether retrying is pointless.
func final(fault *Fault) bool {
	switch fault.Kind {
	case protocols.NoQuorum, protocols.NotLeader, "stopped", "busy", "timeout":
		return false
	}
	return true
}

func wait(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}
