package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"quorumlab/protocols"
)

// Members is the body of PUT /members, at the operators' address: the nodes that are to vote.
type Members struct {
	Members []protocols.NodeID `json:"members"`
}

// memberHints explain why a change of members is refused.
var memberHints = map[string]string{
	protocols.Conflict: "another change is under way, or a node is named that the others do not know",
	protocols.NoQuorum: "most of the present members have to run, and most of the new ones, and to be up to date; if they are gone for good: quorumlab cluster backup --help",
	protocols.Aborted:  "name at least one node, and only nodes that all others have among their peers",
}

// reconfigure has the cluster change its members. A request without a name gets a session of
// its own.
func (d *Door) reconfigure(r *request) (any, error) {
	var wanted Members
	if err := decode(r.Body, &wanted); err != nil {
		return nil, err
	}
	slices.Sort(wanted.Members)
	wanted.Members = slices.Compact(wanted.Members)
	if who, of := r.node.Unaware(r.Context(), slices.Concat(d.view.now().members, wanted.Members)); who != 0 {
		return nil, &Fault{
			Kind: protocols.Aborted, Done: "no", Message: fmt.Sprintf("node %d was not told where node %d is", who, of),
			Hint: "name it among the peers there (server.N in a zoo.cfg), and have the configuration read again: POST /reload",
		}
	}
	client, request, err := d.identity(r)
	if err == nil && client == 0 {
		client, err = d.open(r)
	}
	if err != nil {
		return nil, err
	}
	if _, err := d.ask(r, "members", client, request, protocols.Reconfigure{Members: wanted.Members}); err != nil {
		fault := faultOf(err)
		fault.Hint = cmp.Or(memberHints[fault.Kind], fault.Hint)
		return nil, fault
	}
	return wanted, nil
}

// Leader is the body of PUT /leader, at the leader's operator address: the node that is to
// lead next, 0 for any other member.
type Leader struct {
	Leader protocols.NodeID `json:"leader"`
}

// transfer has the node hand over leadership.
func (d *Door) transfer(r *request) (any, error) {
	var wanted Leader
	if err := decode(r.Body, &wanted); err != nil {
		return nil, err
	}
	_, err := d.ask(r, "leader", 0, d.request.Add(1), protocols.TransferLeadership{To: wanted.Leader})
	if fault, refused := errors.AsType[*Fault](err); refused {
		switch fault.Kind {
		case protocols.NoQuorum:
			fault.Message = "no such member is up to date"
		case protocols.NotLeader:
			fault.Hint = "ask the node that leads: GET /v1/status tells"
		}
	}
	return wanted, err
}

// HandOver has another member lead, if this node does, and returns when the node has heard of
// that one's epoch, or the context ends.
func (d *Door) HandOver(ctx context.Context) {
	node, role := d.node.Load(), d.view.now()
	if node == nil || !role.leading || d.config.Fixed {
		return
	}
	if a := node.Request(ctx, 0, d.request.Add(1), protocols.TransferLeadership{}); a.Err == nil && a.Refusal == "" {
		select {
		case <-role.reign.Done():
		case <-ctx.Done():
		}
	}
}
