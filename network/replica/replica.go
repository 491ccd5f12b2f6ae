package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"time"

	"quorumlab/network/internal/realnode"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/support/statemachine"
)

// Replica is one node of a cluster that replicates a state machine of the type M, with commands of the type C and results of
// the type R. Any goroutine may call its methods.
type Replica[M, C, R any] struct {
	host *host
	// stateOf returns the state machine inside a node.
	stateOf func(protocols.Node) M
	backups backups
}

// Open starts a replica. newMachine returns the state machine before its first command, and may be called several times.
//
// Open returns when the replica has read its folder and listens for its peers. Requests then wait until it has found a leader. The error says what
// is wrong with config or with the types, or why the folder cannot be used: it may be in use, belong to another replica, or
// have been written with types that this program would misread.
func Open[M StateMachine[C, R, S], C, R, S any](newMachine func() M, config Config) (*Replica[M, C, R], error) {
	config = config.withDefaults(reflect.TypeFor[M]())
	protocol, err := statemachine.Replicate(config.Protocol.Description(), newMachine)
	if err = cmp.Or(config.validate(), err); err != nil {
		return nil, fmt.Errorf("replica: %w", err)
	}
	protocol.NewMachine = func(map[string]string) protocols.StateMachine {
		return &statemachine.Machine[C, R, S]{State: newMachine(), Nonce: 1 + rand.Uint64()>>1}
	}
	protocol.Types = protocol.Types.With(digestTypes())
	h, err := openHost(config, protocol, typesOf[C, R, S](), func(h *host, node protocols.Node, nodes []ID) protocols.Node {
		return &guardedNode[C, R, S]{
			Node: node, host: h, nodes: nodes, machine: machineOf[C, R, S](node), digests: map[ID][]digest{},
			isOrdered: reflect.TypeFor[M]() == reflect.TypeFor[*S](),
		}
	})
	if err != nil {
		return nil, fmt.Errorf("replica: %w", err)
	}
	stateOf := func(node protocols.Node) M { return machineOf[C, R, S](node).State.(M) }
	return &Replica[M, C, R]{host: h, stateOf: stateOf, backups: typedBackups[C, R, S]{h}}, nil
}

func machineOf[C, R, S any](node protocols.Node) *statemachine.Machine[C, R, S] {
	replica, _ := protocols.As[protocols.Replica](node)
	return replica.StateMachine().(*statemachine.Machine[C, R, S])
}

// Submit has all replicas apply a command, and returns its result. Any replica accepts it. Submit goes on trying across
// changes of the leader until ctx ends, and the command is applied at most once. The error wraps ErrNotDone or ErrUnknown.
func (r *Replica[M, C, R]) Submit(ctx context.Context, command C) (R, error) {
	return r.submit(ctx, command, r.host.submitWrite)
}

// MaxClient is the highest client ID for SubmitAs.
const MaxClient = math.MaxInt32

// SubmitAs is like Submit for a command that the caller identifies, so that the caller can repeat it after an error, at any replica.
// A repetition gets the result of the first execution. ErrNotDone then says nothing about the earlier calls.
//
// client is from 1 to MaxClient. A client has one command at a time, and gives each a higher number than the one before. The cluster
// keeps the last result of each of the 1,024 latest clients, and the last number of 8,192 more. Beyond that it forgets the
// lowest IDs and refuses them, so new clients should get higher ones.
func (r *Replica[M, C, R]) SubmitAs(ctx context.Context, client uint32, number uint64, command C) (result R, err error) {
	if client == 0 || client > MaxClient || number == 0 {
		return result, notDone(fmt.Errorf("the client is %d and the number %d, but both begin at 1, and clients end at %d", client, number, MaxClient))
	}
	return r.submit(ctx, command, func(ctx context.Context, command protocols.Command) tcp.Response {
		return r.host.submitIn(ctx, realnode.Session{Client: protocols.ClientID(client), Request: number}, command)
	})
}

// submitIn submits a command in a session of the caller's. A node does not answer a request that a later one has superseded, so
// submitIn watches for that. A replica that lags behind learns it only while the request waits.
func (h *host) submitIn(ctx context.Context, session realnode.Session, command protocols.Command) tcp.Response {
	expired := tcp.Response{Refusal: protocols.SessionExpired}
	if h.isSuperseded(ctx, session) {
		return expired
	}
	errSuperseded := errors.New("superseded")
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		for tcp.Sleep(ctx, h.failureTimeout) {
			if h.isSuperseded(ctx, session) {
				cancel(errSuperseded)
			}
		}
	}()
	answer := h.client.Submit(ctx, session, command)
	if (answer.Err != nil || answer.Refusal != "") && errors.Is(context.Cause(ctx), errSuperseded) {
		return expired
	}
	return answer
}

// isSuperseded reports whether the local state shows that a request will never be executed or answered.
func (h *host) isSuperseded(ctx context.Context, session realnode.Session) (isSuperseded bool) {
	if driver, err := h.awaitDriver(ctx); err == nil {
		inspect(ctx, driver, func(node protocols.Node) {
			cache, _ := protocols.As[protocols.ResultCache](node)
			_, _, isSuperseded = cache.CachedResult(session.Client, session.Request)
		})
	}
	return isSuperseded
}

// submitWrite submits a command in one of the replica's own sessions, whose numbers are known once the node runs.
func (h *host) submitWrite(ctx context.Context, command protocols.Command) tcp.Response {
	if h.client.Driver() == nil {
		if _, err := h.awaitDriver(ctx); err != nil {
			return tcp.Response{Refusal: protocols.NoQuorum}
		}
	}
	return h.client.SubmitWrite(ctx, command)
}

func (r *Replica[M, C, R]) submit(ctx context.Context, command C, send submitFunc) (none R, _ error) {
	if size, err := codec.CheckedSize(command); err != nil {
		return none, notDone(fmt.Errorf("%w: %w", ErrTooLarge, err))
	} else if size > MaxCommandBytes {
		return none, notDone(fmt.Errorf("%w: it has %d bytes, and the limit is %d", ErrTooLarge, size, MaxCommandBytes))
	}
	answer, err := r.host.execute(ctx, statemachine.NewCommand(command, time.Now().UnixNano()), send)
	if err != nil {
		return none, err
	}
	result, isKept := answer.(statemachine.Result[R])
	if !isKept {
		return none, unknown(errors.New("the command has been applied, but its result was too large to be kept for a repetition"))
	}
	return codec.Copy(result.Value), nil
}

// submitFunc is one of the ways in which a realnode.Client submits a command.
type submitFunc func(context.Context, protocols.Command) tcp.Response

func (h *host) execute(ctx context.Context, command protocols.Command, send submitFunc) (protocols.Result, error) {
	if err := h.checkUsable(ctx); err != nil {
		return nil, err
	}
	answer := send(ctx, command)
	return answer.Result, h.errorOf(ctx, answer)
}

// Read calls read with the state machine, once that has all commands that were acknowledged anywhere before the call. Such a read is
// linearizable. It needs a majority, but writes nothing. read is called once, unless there is an error, which wraps ErrNotDone.
//
// The replica stands still during read, so that must be quick and must not call the replica. It must neither change the state,
// nor keep its maps and slices.
func (r *Replica[M, C, R]) Read(ctx context.Context, read func(M)) error {
	return r.host.inspectLatest(ctx, func(node protocols.Node) { read(r.stateOf(node)) })
}

// ReadLocal is like Read, but asks no other replica. The state may be arbitrarily old, and after a restart older than it was before.
func (r *Replica[M, C, R]) ReadLocal(ctx context.Context, read func(M)) error {
	return r.host.inspectLocal(ctx, func(node protocols.Node) { read(r.stateOf(node)) })
}

// inspectLocal calls f with the node, once that runs.
func (h *host) inspectLocal(ctx context.Context, f func(protocols.Node)) error {
	for {
		driver, err := h.awaitDriver(ctx)
		if err != nil || inspect(ctx, driver, f) {
			return err
		}
	}
}

// inspectLatest calls f with the node, once that has applied all acknowledged commands.
func (h *host) inspectLatest(ctx context.Context, f func(protocols.Node)) error {
	for {
		driver := h.client.Driver() // A node that restarts after the barrier begins with an older state.
		_, err := h.execute(ctx, statemachine.Barrier{}, func(ctx context.Context, barrier protocols.Command) tcp.Response {
			answer := h.client.SubmitIdempotent(ctx, barrier)
			if errors.Is(answer.Err, tcp.ErrUnknown) {
				return tcp.Response{Refusal: protocols.NoQuorum}
			}
			return answer
		})
		if err != nil || driver != nil && inspect(ctx, driver, f) {
			return err
		}
	}
}

// inspect calls f in the event loop, and reports whether that has happened. A panic of f goes on in the caller's goroutine.
func inspect(ctx context.Context, driver *tcp.Driver, f func(protocols.Node)) bool {
	var panicked any
	isCalled := driver.Inspect(ctx, func(node protocols.Node, _ time.Duration) {
		defer func() { panicked = recover() }()
		f(node)
	})
	if panicked != nil {
		panic(panicked)
	}
	return isCalled
}

// Close stops the replica, and returns what Err then returns. A leader first hands over to another member. Requests in flight fail.
func (r *Replica[M, C, R]) Close() error {
	r.host.stop()
	<-r.host.done
	return r.host.err
}

// Done returns a channel that is closed when the replica has stopped, because of Close or of a failure.
func (r *Replica[M, C, R]) Done() <-chan struct{} { return r.host.done }

// Err returns why the replica has failed, such as a panic of the state machine or an error of the disk. It returns nil
// while the replica runs, and after a clean Close.
func (r *Replica[M, C, R]) Err() error {
	if !tcp.IsClosed(r.host.done) {
		return nil
	}
	return r.host.err
}
