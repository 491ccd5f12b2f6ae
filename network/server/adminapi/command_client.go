package adminapi

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// A CommandClient sends key-value commands to a cluster over HTTP (POST /v1/command), and moves on
// to the next node when one fails. It executes one command at a time, so concurrent goroutines
// should each have their own.
type CommandClient struct {
	// mu is held while a command is executed.
	mu       sync.Mutex
	failover failover
}

// NewCommandClient returns a client for the nodes with the given client addresses (host:port), of which
// there must be at least one. It opens no connection yet.
func NewCommandClient(addresses []string, options RetryOptions) *CommandClient {
	return &CommandClient{failover: failover{addresses: addresses, options: options}}
}

// Do executes a kv.Command or a kv.Transaction, and returns its kv.Result or kv.TransactionResult. A write
// takes effect at most once, because it is not sent again once a node may have received it.
//
// If the error matches tcp.ErrUnknown, the command may have taken effect. After any other error it has
// had no effect and will have none.
func (c *CommandClient) Do(ctx context.Context, command protocols.Command) (protocols.Result, error) {
	switch command := command.(type) {
	case kv.Command:
		result, err := c.execute(ctx, encodeCommand(command))
		return result.decodeSingle(), err
	case kv.Transaction:
		result, err := c.execute(ctx, Command{Commands: convertAll(command.Commands, encodeCommand)})
		return kv.TransactionResult{Aborted: result.Aborted, Results: convertAll(result.Results, Result.decodeSingle), Error: result.Error}, err
	}
	return nil, fmt.Errorf("a command of type %T cannot be sent", command)
}

// maxAttemptTimeout is the longest time that a client waits for one node to answer a command. A
// retried read starts with a shorter timeout, which grows up to this limit.
const maxAttemptTimeout = 30 * time.Second

// execute sends a key-value command to one node after another, and returns the first result.
func (c *CommandClient) execute(ctx context.Context, command Command) (result Result, err error) {
	if _, err := command.Decode(); err != nil { // JSON would silently alter a key that is not UTF-8.
		return result, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.failover.options.SingleRound {
		c.failover.next = 0
	}
	isWrite, timeout := command.Op != kv.Get, c.failover.options.attemptTimeout()
	// A client that may keep trying gets only one real attempt at a write, so it checks the node first,
	// and then waits as long as it can.
	probesFirst := isWrite && !c.failover.options.SingleRound
	if probesFirst {
		timeout = maxAttemptTimeout
	}
	outcomeUnknown, err := c.failover.try(ctx, isWrite, func(address string) error {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		r := request{
			method: http.MethodPost, path: "/v1/command?timeout=" + min(timeout+time.Second, time.Minute).String(),
			body: command, response: &result,
		}
		if probesFirst {
			return r.sendIfAlive(ctx, address, "/v1/status")
		}
		if !c.failover.options.SingleRound { // A large value may need more time than the first attempt had.
			timeout = min(timeout*3/2, max(timeout, maxAttemptTimeout))
		}
		return r.send(ctx, address)
	})
	if outcomeUnknown && isWrite {
		err = fmt.Errorf("%w: %w", tcp.ErrUnknown, err)
	}
	return result, err
}
