package admin

import (
	"cmp"
	"context"
	"errors"
	"time"

	"quorumlab/network/internal/realnode"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// serveCommand serves POST /v1/command: it executes one key-value command or transaction.
func (s *Service) serveCommand(r *request) (any, error) {
	var body adminapi.Command
	if err := r.decodeBody(&body); err != nil {
		return nil, err
	}
	command, err := body.Decode()
	if err != nil {
		return nil, err
	}
	submit := s.submitWrite
	if body.Op == kv.Get {
		submit = s.submitOnce
	}
	result, err := s.execute(r, cmp.Or(string(body.Op), "transaction"), submit, command)
	if err != nil {
		return nil, err
	}
	if single, ok := result.(kv.Result); ok && single.Error != "" {
		return nil, errors.New(single.Error)
	}
	return adminapi.EncodeResult(result)
}

// A submitFunc passes a state machine command to the consensus node, and waits for the answer until
// ctx is canceled. The implementations differ in when they retry.
type submitFunc func(ctx context.Context, command protocols.Command) tcp.Response

// execute runs a client's command for the HTTP request r, and waits at most for that request's
// timeout. The callback submit passes the command to the consensus node. execute returns the
// command's result, or the error to send to the client. The parameter operation is the Prometheus
// label under which a successful command's latency is recorded.
func (s *Service) execute(r *request, operation string, submit submitFunc, command protocols.Command) (protocols.Result, error) {
	ctx, cancel, err := r.withTimeout()
	if err != nil {
		return nil, err
	}
	defer cancel()
	start := time.Now()
	answer := submit(ctx, command)
	if answer.Refusal == protocols.NoQuorum && s.DiskStall() != "" { // The other nodes may be sound.
		return nil, adminapi.NewError(answer.Refusal, "the node's disk is stalled", "send the request to another node")
	}
	if err := answerError(answer); err != nil {
		return nil, err
	}
	if result, ok := answer.Result.(kv.Result); ok && result.Error == kv.ResultTooLarge {
		return nil, adminapi.NewUnknownError(adminapi.TooLarge, result.Error, "read the keys that you need one by one")
	}
	if s.acquireLargeSlot(r, int64(kv.SizeOf(answer.Result))) != nil {
		return nil, answerError(tcp.Response{Err: tcp.ErrUnknown})
	}
	s.metrics.requestLatency.histogram("operation", operation).Update(time.Since(start).Seconds())
	return answer.Result, nil
}

// checkOutcome is the hint for a command whose outcome is unknown.
const checkOutcome = "check whether the request took effect before you send it again"

// answerError converts the consensus node's answer to a request into an error for the HTTP client.
// It returns nil if the node executed the request and returned a result.
func answerError(answer tcp.Response) error {
	switch {
	case errors.Is(answer.Err, tcp.ErrBusy):
		return busyError(answer.Err.Error())
	case errors.Is(answer.Err, tcp.ErrStopped):
		return stoppedError()
	case answer.Err != nil:
		return adminapi.NewUnknownError(adminapi.Timeout, "the node did not get a result in time", checkOutcome)
	case answer.Refusal == protocols.SessionExpired:
		return adminapi.NewUnknownError(answer.Refusal, "the replicas no longer know whether they have executed this request", checkOutcome)
	case answer.Refusal == protocols.Busy:
		return busyError("the node has more requests than the cluster can replicate")
	case answer.Refusal != "":
		return adminapi.NewError(answer.Refusal, refusalMessages[answer.Refusal], "")
	}
	return nil
}

// refusalMessages explains each reason for which a node can refuse a request.
var refusalMessages = map[string]string{
	protocols.NoQuorum:    "the node has no leader, or no quorum of the nodes that the request needs",
	protocols.NotCaughtUp: "a node that the change needs is down, or has not caught up",
	protocols.NotLeader:   "the node is not the leader",
	protocols.Aborted:     "the transaction was aborted",
	protocols.Conflict:    "the command conflicts with another one",
	protocols.Unsupported: "the protocol cannot execute such a command, or not on so much data at once",
}

// submitOnce passes a state machine command to the consensus node once, without retries, and waits
// for the answer. The command must still be harmless to execute twice: it is normally sent without
// a client ID, so the replicas cannot detect a copy that the network has duplicated.
func (s *Service) submitOnce(ctx context.Context, command protocols.Command) tcp.Response {
	if s.config.Store == OpaqueStore { // Such a protocol need not support client 0.
		return s.submitWrite(ctx, command)
	}
	return s.node.Driver().Request(ctx, 0, s.node.NextNumber(), command)
}

// submitWrite passes a state machine command to the consensus node so that it takes effect at most
// once, and waits for the answer. Protocols with a replicated log discard duplicates, so for
// them it retries whenever the leader changes.
func (s *Service) submitWrite(ctx context.Context, command protocols.Command) tcp.Response {
	if s.config.Store != OpaqueStore {
		return s.node.SubmitWrite(ctx, command)
	}
	return s.node.WithSession(ctx, func(session realnode.Session) tcp.Response {
		return s.node.Driver().Request(ctx, session.Client, session.Request, command)
	})
}
