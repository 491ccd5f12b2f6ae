package adapter

import (
	"fmt"
	"slices"

	"quorumlab/protocols"
)

// A library may lose a read without notice, so a node submits it again after retryTicks, up to retriesMax
// times, as etcd does. Proposals are retried only by clients, because more would overload a slow cluster.
const retryTicks, retriesMax = 3, 2

// pendingRequest is a request whose client waits at this node.
type pendingRequest struct {
	protocols.Requested
	// Ticks counts the ticks since a read arrived, up to its last retry.
	Ticks int
	// ReadID is the argument of ReadIndexer.ReadIndex. It is "" if the request goes through the log.
	ReadID string
	// IsConfirmed is true once the library has supplied ReadIndex.
	IsConfirmed bool
	// ReadIndex is the index that must be applied before the read is answered.
	ReadIndex uint64
}

// onRequest passes a client's request to the library.
func (e *Env) onRequest(request protocols.Requested) {
	n := e.node
	_, reconfigures := e.server.(Reconfigurer)
	transfer, isTransfer := request.Command.(protocols.TransferLeadership)
	if _, changesVoters := request.Command.(protocols.Reconfigure); (changesVoters || isTransfer) && !reconfigures {
		e.output().Refuse(request.Client, request.Request, protocols.Unsupported)
		return
	}
	if isTransfer {
		e.transferLeadership(request, transfer.To)
		return
	}
	isFromClient := func(p pendingRequest) bool { return p.Client == request.Client }
	isRetry := slices.ContainsFunc(n.Pending, func(p pendingRequest) bool { return isFromClient(p) && p.Request == request.Request })
	pending := pendingRequest{Requested: request}
	if _, hasReadIndex := e.server.(ReadIndexer); hasReadIndex {
		if _, isRead := n.Sessions.Query(request.Command); isRead {
			pending.ReadID = fmt.Sprintf("%d/%d/%d", e.Config.Self, request.Client, request.Request)
		}
	}
	n.Pending = append(slices.DeleteFunc(n.Pending, isFromClient), pending)
	if err := e.submit(pending); err != nil && !isRetry { // An earlier attempt may still take effect.
		n.Pending = slices.DeleteFunc(n.Pending, isFromClient)
		e.output().Refuse(request.Client, request.Request, protocols.NotLeader)
	}
}

// submit passes a request to the library, unless it was executed before. It returns an error
// if the library drops it.
func (e *Env) submit(p pendingRequest) error {
	if _, isExecuted, isExpired := e.node.Sessions.CachedResult(p.Client, p.Request); isExecuted || isExpired {
		return nil
	}
	if p.ReadID != "" {
		e.server.(ReadIndexer).ReadIndex([]byte(p.ReadID))
		return nil
	}
	if change, ok := p.Command.(protocols.Reconfigure); ok {
		return e.server.(Reconfigurer).ProposeVoters(slices.Clone(change.Members), storeCodec.Canonical(p.Requested))
	}
	return e.server.Propose(storeCodec.Canonical(p.Requested))
}

// transferLeadership makes the leader hand over to the given node, or to another voter if that is 0.
func (e *Env) transferLeadership(request protocols.Requested, to protocols.NodeID) {
	if e.node.Role != Leader {
		e.output().Refuse(request.Client, request.Request, protocols.NotLeader)
		return
	}
	if voters := e.node.Applied.Voters; to == 0 {
		to = voters[(slices.Index(voters, e.Config.Self)+1)%len(voters)]
	}
	e.server.(Reconfigurer).TransferLeadership(to)
	e.output().Reply(request.Client, request.Request, nil)
}

// retryReads counts a tick, and submits the reads again whose retry is due.
func (e *Env) retryReads() {
	for i := range e.node.Pending {
		if p := &e.node.Pending[i]; p.ReadID != "" && !p.IsConfirmed && p.Ticks < retryTicks*retriesMax {
			p.Ticks++
			if p.Ticks%retryTicks == 0 {
				e.server.(ReadIndexer).ReadIndex([]byte(p.ReadID))
			}
		}
	}
}

// ConfirmRead lets the node answer the read with the given id as soon as it has applied the given
// index. It ignores a read that was confirmed before, or whose client no longer waits.
func (e *Env) ConfirmRead(id []byte, index uint64) {
	e.mustBeInStep()
	for i := range e.node.Pending {
		if p := &e.node.Pending[i]; p.ReadID != "" && p.ReadID == string(id) && !p.IsConfirmed {
			p.IsConfirmed, p.ReadIndex = true, index
		}
	}
}

// answerClients replies to the pending requests whose results are known, and forgets those.
func (e *Env) answerClients() {
	n := e.node
	n.Pending = slices.DeleteFunc(n.Pending, func(p pendingRequest) bool {
		if _, changesVoters := p.Command.(protocols.Reconfigure); changesVoters && n.Applied.IsChangingVoters {
			return false
		}
		result, isKnown, isExpired := n.Sessions.CachedResult(p.Client, p.Request)
		if p.IsConfirmed && p.ReadIndex <= n.Applied.Index {
			result, isKnown = n.Sessions.Query(p.Command)
		}
		if isKnown {
			e.output().Reply(p.Client, p.Request, result)
		}
		return isKnown || isExpired
	})
}
