package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

// Each error of a request wraps one of these two, and also its cause, such as context.DeadlineExceeded or ErrClosed.
var (
	// ErrNotDone means that the request has had no effect, and will have none.
	ErrNotDone = errors.New("not done")
	// ErrUnknown means that the request may have been executed, or may yet be.
	ErrUnknown = errors.New("outcome unknown")
)

// These are causes of an error.
var (
	// ErrClosed means that the replica was closed, or has failed.
	ErrClosed = errors.New("the replica has stopped")
	// ErrTooLarge means that a command exceeds MaxCommandBytes.
	ErrTooLarge = errors.New("the command is too large")
)

// MaxCommandBytes is the size of the largest command. Each integer in it counts with its full width.
const MaxCommandBytes = 4 << 20

func notDone(cause error) error { return fmt.Errorf("%w: %w", ErrNotDone, cause) }

func unknown(cause error) error { return fmt.Errorf("%w: %w", ErrUnknown, cause) }

// interruption returns why no request with this context can go on, or nil.
func (h *host) interruption(ctx context.Context) error {
	switch {
	case !tcp.IsClosed(h.done):
		return ctx.Err()
	case h.err != nil:
		return fmt.Errorf("%w: %w", ErrClosed, h.err)
	}
	return ErrClosed
}

// checkUsable returns the error for a request that need not begin, or nil.
func (h *host) checkUsable(ctx context.Context) error {
	if cause := h.interruption(ctx); cause != nil {
		return notDone(cause)
	}
	return nil
}

// errorOf returns the error for an answer of the node, or nil if that has a result.
func (h *host) errorOf(ctx context.Context, answer tcp.Response) error {
	switch {
	case answer.Err == nil && answer.Refusal == "":
		return nil
	case answer.Refusal == protocols.SessionExpired:
		return unknown(errors.New("the client has sent a later command, or the cluster has forgotten it"))
	case errors.Is(answer.Err, tcp.ErrUnknown):
		return unknown(cmp.Or(h.interruption(ctx), answer.Err))
	}
	cause := answer.Err
	if cause == nil {
		cause = errors.New(cmp.Or(h.describeRefusal(answer.Refusal), answer.Refusal))
	}
	if interruption := h.interruption(ctx); errors.Is(interruption, ErrClosed) {
		cause = interruption
	} else if interruption != nil {
		cause = fmt.Errorf("%w: %w", cause, interruption)
	}
	return notDone(cause)
}

func (h *host) describeRefusal(refusal string) string {
	switch disk := h.disk.Monitor.Stats(); {
	case h.client.Driver() == nil:
		return cmp.Or(h.describeConflict(), "the replica belongs to no cluster yet; a new one starts when all its peers are up")
	case refusal == protocols.NoQuorum && disk.Stalled:
		return disk.Describe()
	case refusal == protocols.NotCaughtUp:
		return "a replica that the change needs is down, or has not caught up"
	case refusal == protocols.NoQuorum, refusal == protocols.NotLeader:
		return "the replica reaches no leader with a majority; " + cmp.Or(h.describeConflict(), "if most folders are lost for good, see replica.Salvage")
	case refusal == protocols.Busy:
		return "the cluster has more requests than it can replicate"
	case refusal == protocols.Conflict:
		return "another change of the members is in progress"
	}
	return ""
}
