package display

import "quorumlab/protocols"

// StatusReporter is a node that can say what it waits for. The checkers use that to explain why a
// cluster makes no progress.
type StatusReporter interface {
	protocols.Node
	// ReportStatus returns the node's own view. It must not change the node.
	ReportStatus() Status
}

// Status is a node's view of its configuration and of its unfinished work.
type Status struct {
	// Voters holds the nodes whose votes the node counts. It is nil in a protocol without voters.
	Voters []protocols.NodeID
	// NextVoters holds the voters of a change that has begun and not ended, or is nil.
	NextVoters []protocols.NodeID
	// Waits lists what the node waits for.
	Waits []Wait
}

// Wait is something that a node waits for.
type Wait struct {
	// For says what that is.
	For Awaited
	// From holds the nodes that must provide it. It may be empty.
	From []protocols.NodeID
}

// Awaited is a kind of thing that a node waits for.
type Awaited string

// These are the things that a node may wait for.
const (
	AwaitsLeader          Awaited = "leader"
	AwaitsVotes           Awaited = "votes"
	AwaitsAcknowledgments Awaited = "acknowledgments"
	AwaitsSynchronization Awaited = "synchronization"
	AwaitsSnapshot        Awaited = "snapshot"
	AwaitsRepair          Awaited = "repair"
	AwaitsDisk            Awaited = "disk"
	AwaitsSuccessor       Awaited = "successor"
	AwaitsReadIndex       Awaited = "read-index"
	AwaitsCommit          Awaited = "commit"
)

// AddWait adds a Wait to s if isWaiting is true. It leaves out the ID 0, which stands for no node.
func (s *Status) AddWait(isWaiting bool, what Awaited, from ...protocols.NodeID) {
	if !isWaiting {
		return
	}
	wait := Wait{For: what}
	for _, id := range from {
		if id != 0 {
			wait.From = append(wait.From, id)
		}
	}
	s.Waits = append(s.Waits, wait)
}
