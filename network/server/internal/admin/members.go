package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"quorumlab/network/internal/realnode"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

// membersHints maps each reason for refusing a membership change to advice for the operator.
var membersHints = map[string]string{
	protocols.Conflict:    "another change is in progress, or the other nodes do not know one of the named nodes",
	protocols.NotCaughtUp: "a majority of the current members and a majority of the new ones must be running and up to date",
	protocols.NoQuorum:    "a majority of the current members must be running; if they are gone for good, see quorumlab cluster backup --help",
	protocols.Aborted:     "name at least one node, and only nodes that all others have among their peers",
}

// serveMembers serves PUT /members: it changes the voting members, provided that they all know each
// other's addresses.
func (s *Service) serveMembers(r *request) (any, error) {
	var body adminapi.Members
	if err := r.decodeBody(&body); err != nil {
		return nil, err
	}
	slices.Sort(body.Members)
	body.Members = slices.Compact(body.Members)
	if node, unknownPeer := r.driver.FindMissingAddress(r.Context(), slices.Concat(s.node.Role().Members, body.Members)); node != 0 {
		return nil, adminapi.NewError(protocols.Aborted, fmt.Sprintf("node %d does not know the address of node %d", node, unknownPeer),
			"add it to that node's peers (server.N in a zoo.cfg), and then POST /reload there")
	}
	client, err := r.idempotencyKey()
	if err != nil {
		return nil, err
	}
	submit := func(ctx context.Context, command protocols.Command) tcp.Response {
		return s.node.Submit(ctx, realnode.Session{Client: client, Request: 1}, command)
	}
	if _, err := s.execute(r, "members", submit, protocols.Reconfigure{Members: body.Members}); err != nil {
		apiError := toAPIError(err)
		apiError.Hint = cmp.Or(apiError.Hint, membersHints[apiError.Kind])
		return nil, apiError
	}
	return body, nil
}

// idempotencyKey returns the client ID by which the replicas recognize a repetition of the request: the
// value of its Idempotency-Key header, or a random ID if there is no such header.
func (r *request) idempotencyKey() (protocols.ClientID, error) {
	text := r.Header.Get(adminapi.IdempotencyHeader)
	if text == "" {
		return protocols.ClientID(1 + rand.IntN(adminapi.MaxIdempotencyKey)), nil
	}
	key, err := strconv.Atoi(text)
	if err != nil || key < 1 || key > adminapi.MaxIdempotencyKey {
		return 0, fmt.Errorf("the header %s is %q: use a random number from 1 to %d", adminapi.IdempotencyHeader, text, adminapi.MaxIdempotencyKey)
	}
	return protocols.ClientID(key), nil
}

// serveLeader serves PUT /leader: it makes this node hand its leadership to another member.
func (s *Service) serveLeader(r *request) (any, error) {
	var body adminapi.Leader
	if err := r.decodeBody(&body); err != nil {
		return nil, err
	}
	_, err := s.execute(r, "leader", s.submitOnce, protocols.TransferLeadership{To: body.Leader})
	if apiError, ok := errors.AsType[*adminapi.Error](err); ok {
		switch apiError.Kind {
		case protocols.NotCaughtUp:
			apiError.Message = "that node is not a member, or is not up to date"
		case protocols.NotLeader:
			apiError.Hint = "send the request to the leader, whose GET /v1/status says \"leading\": true"
		}
	}
	if err == nil && body.Leader != 0 {
		err = awaitLeader(r, body.Leader)
	}
	return body, err
}

// awaitLeader waits until this node knows successor as the leader. The protocol replies when a transfer
// begins, and elects another node if the successor does not take over.
func awaitLeader(r *request, successor protocols.NodeID) error {
	ctx, cancel, err := r.withTimeout()
	if err != nil {
		return err
	}
	defer cancel()
	var isPending bool
	check := func(node protocols.Node, _ time.Duration) {
		replicator, knowsLeader := protocols.As[protocols.Replicator](node)
		isPending = knowsLeader && replicator.CurrentLeader() != successor
	}
	for r.driver.Inspect(ctx, check) {
		if !isPending {
			return nil
		} else if !tcp.Sleep(ctx, realnode.MinBackoff) {
			break
		}
	}
	return adminapi.NewUnknownError(adminapi.Timeout, fmt.Sprintf("the transfer has begun, but node %d has not taken over in time", successor), "")
}

// TransferLeadership makes any other member the leader, if this node leads, and waits up to a second for that.
func (s *Service) TransferLeadership() {
	if s.config.SupportsReconfigure {
		s.node.TransferLeadership()
	}
}
