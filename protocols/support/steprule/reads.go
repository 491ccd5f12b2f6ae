package steprule

import (
	"slices"

	"quorumlab/protocols"
)

// Reads checks the rule ReadQuorum for one node of a protocol that reads by read index: the leader
// confirms a read by a round of heartbeats or by its lease, and the other nodes send it numbered
// requests for the index. At each step an Observer first reports what has arrived, then calls
// Confirm if the node leads, and then has the answers checked. The zero value is ready for use.
type Reads struct {
	// pending lists the unanswered reads, oldest first. A read that arrives twice is listed twice.
	pending []read
	// lastRequest is the highest number of a request for a read index that the node has sent.
	lastRequest uint64
}

// PeerRead identifies a node's request for a read index.
type PeerRead struct {
	// From is the node that sent the request.
	From protocols.NodeID
	// Disk is the serial number of that node's disk.
	Disk uint64
	// Incarnation counts that node's starts.
	Incarnation uint64
	// Number is the number of the request within the incarnation.
	Number uint64
}

// read is an unanswered read of a client or of another node.
type read struct {
	// client and request identify a client's read. client is 0 for another node's read.
	client  protocols.ClientID
	request uint64
	// peer identifies another node's read.
	peer PeerRead
	// lastRequest is the value of Reads.lastRequest when the read arrived.
	lastRequest uint64
	// reachedLeader is true if this node has been the leader since some time after the read
	// arrived. round and commit are its last round of heartbeats and its commit index at that time.
	reachedLeader bool
	round, commit uint64
	// confirmed is true if the read may be answered, and index is the lowest read index allowed.
	confirmed bool
	index     uint64
}

// confirm allows the read to be answered with the given read index.
func (r *read) confirm(index uint64) {
	if !r.confirmed || index < r.index {
		r.confirmed, r.index = true, index
	}
}

// querier is the part of a protocols.StateMachine that tells reads from other commands.
type querier interface {
	Query(protocols.Command) (result protocols.Result, isRead bool)
}

// OnRequested records the step's event if it is a client's request that machine answers as a read.
func (r *Reads) OnRequested(s *Step, machine querier) {
	if e, ok := s.Event.(protocols.Requested); ok && e.Client != 0 && !s.Withheld {
		if _, isRead := machine.Query(e.Command); isRead {
			r.pending = slices.DeleteFunc(r.pending, func(p read) bool { return p.client == e.Client && p.request < e.Request })
			r.add(read{client: e.Client, request: e.Request, lastRequest: r.lastRequest})
		}
	}
}

// OnPeerRead records that another node has asked this one for a read index.
func (r *Reads) OnPeerRead(peer PeerRead) { r.add(read{peer: peer}) }

// add appends a read to the pending ones. A repeated read began when its first copy arrived.
func (r *Reads) add(added read) {
	if i := slices.IndexFunc(r.pending, func(p read) bool {
		return p.client == added.client && p.request == added.request && p.peer == added.peer
	}); i >= 0 {
		added = r.pending[i]
	}
	r.pending = append(r.pending, added)
}

// OnIndexRequested records that this node has sent the request for a read index with the given number.
func (r *Reads) OnIndexRequested(number uint64) { r.lastRequest = max(r.lastRequest, number) }

// CheckIndexRequest is like OnIndexRequested for a request whose ID includes the node's incarnation.
// It also checks that the disk has that incarnation, so that the node cannot use the ID again after a
// crash. onDisk is the durable incarnation.
func (r *Reads) CheckIndexRequest(s *Step, request PeerRead, onDisk uint64) {
	Require(s, ReadQuorum, onDisk >= request.Incarnation, "steprule.read.incarnation", request.Incarnation, onDisk)
	r.OnIndexRequested(request.Number)
}

// OnIndexReceived records the leader's reply to the request with the given number. The caller must
// leave out replies to earlier incarnations.
func (r *Reads) OnIndexReceived(number, index uint64) {
	for i := range r.pending {
		if p := &r.pending[i]; p.client != 0 && number > p.lastRequest {
			p.confirm(index)
		}
	}
}

// OnClientIndex records a read index that the leader has sent for one request of one client.
func (r *Reads) OnClientIndex(client protocols.ClientID, request, index uint64) {
	for i := range r.pending {
		if p := &r.pending[i]; p.client == client && p.request == request {
			p.confirm(index)
		}
	}
}

// Confirm marks the reads that a leader may answer. round is the last round of heartbeats that it
// sent before this step, and commit the lowest read index that it may give to a new read.
// isConfirmed is called with the values that these two had when a read arrived. It reports whether a
// quorum has answered a later round, or the leader holds a lease.
func (r *Reads) Confirm(round, commit uint64, isConfirmed func(round, commit uint64) bool) {
	for i := range r.pending {
		p := &r.pending[i]
		if !p.reachedLeader {
			p.reachedLeader = true
			p.round = round
			p.commit = commit
		}
		if (!p.confirmed || p.index > p.commit) && isConfirmed(p.round, p.commit) {
			p.confirm(p.commit)
		}
	}
}

// OnNotLeading records that the node is not the leader, and so owes other nodes no read index.
func (r *Reads) OnNotLeading() {
	r.pending = slices.DeleteFunc(r.pending, func(p read) bool { return p.client == 0 })
	for i := range r.pending {
		r.pending[i].reachedLeader = false
	}
}

// CheckReply checks a reply to a client, if it answers a read. applied is the last index that the
// node has applied.
func (r *Reads) CheckReply(s *Step, reply protocols.Reply, applied uint64) {
	p, found := r.remove(func(p read) bool { return p.client != 0 && p.client == reply.Client && p.request == reply.Request })
	if found && reply.Refusal == "" {
		Require(s, ReadQuorum, p.confirmed, "steprule.read.unconfirmed", reply.Request, uint64(reply.Client))
		Require(s, ReadQuorum, applied >= p.index, "steprule.read.index", applied, p.index)
	}
}

// CheckIndex checks the read index that the node sends in reply to another node's request.
func (r *Reads) CheckIndex(s *Step, peer PeerRead, index uint64) {
	if p, found := r.remove(func(p read) bool { return p.client == 0 && p.peer == peer }); found {
		Require(s, ReadQuorum, p.confirmed, "steprule.read.unconfirmed-index", index, p.round)
		Require(s, ReadQuorum, index >= p.index, "steprule.read.index", index, p.index)
	}
}

// remove removes and returns the oldest pending read that matches.
func (r *Reads) remove(matches func(read) bool) (removed read, found bool) {
	if i := slices.IndexFunc(r.pending, matches); i >= 0 {
		removed, found = r.pending[i], true
		r.pending = slices.Delete(r.pending, i, i+1)
	}
	return removed, found
}
