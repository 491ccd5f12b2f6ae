package zookeeper

import (
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// The log holds requests, not their effects, so a client without any right could fill it, and push out the history that an
// undo needs. A server therefore tries a large write on its own tree first. One that changes nothing there is withheld: a
// Sync takes its place in the log, and the client's later requests wait. After the Sync the server tries the write again.
// If it still changes nothing, it is answered like a read, and otherwise it is replicated after all.
//
// That answer is linearizable, because the tree then has every write that was acknowledged before the request arrived.

// MaxSmallRequestBytes is the tree.Operation.Size up to which a request is replicated without a trial. That
// leaves about 200 bytes for its path and data.
const MaxSmallRequestBytes = 512

// newPendingRequest returns the record of a request that arrives on the connection now.
func (c *Connection) newPendingRequest(request protocols.Message) PendingRequest {
	operation := request.(Request).Operation
	w := PendingRequest{Request: request, Op: operation.Op, ArrivedAfter: c.Number, IsWithheld: operation.Size() > MaxSmallRequestBytes}
	if c.awaitsReconfig() { // Its number does not count yet.
		w.ArrivedAfter = c.Pending[0].Number
	}
	return w
}

// holdsBackWrites reports whether the client's later writes must wait until the request is answered or replicated.
func (w PendingRequest) holdsBackWrites() bool {
	return w.IsWithheld || isServerOp(w.Op) || w.Op.IsListing()
}

// processWrite queues a write for replication, or withholds or answers it if it is large and changes nothing. It returns the
// work of finding that out.
func (s *Server) processWrite(client protocols.NodeID, c *Connection, w PendingRequest, out *protocols.Effects) tree.Work {
	request := w.Request.(Request)
	var trial tree.Outcome
	if w.IsWithheld {
		trial, w.IsWithheld = s.tree().Try(s.replica().Limits, c.Session, request.Operation)
	}
	// Any operation that was queued after the request had arrived serves as its Sync.
	if w.IsWithheld && len(c.Pending) == 0 && s.tree().Sessions[c.Session].Number > w.ArrivedAfter {
		s.Connections[client] = *c
		s.respondWith(client, c, &request, &trial, out)
		return trial.Work
	}
	c.Pending = append(c.Pending, w)
	for i := range c.Pending {
		if w := &c.Pending[i]; w.Number == 0 {
			s.enqueue(c, w)
		}
	}
	s.Connections[client] = *c
	return trial.Work
}
