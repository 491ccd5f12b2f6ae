package zookeeper

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// OperatorTimeout is the time without a command after which the leader takes the operator of a procedure for gone. Each
// new leader waits that long again.
const OperatorTimeout = 20 * time.Second

// Procedure returns the procedure that is in progress. Only the leader knows of a change of members. A takeover and a
// withdrawn export are followed by the replacement of passwords, until no session has one that anybody can compute.
func (s *Server) Procedure() tree.Procedure {
	if procedure := s.tree().Procedure(); procedure != tree.NoProcedure {
		return procedure
	}
	switch {
	case len(s.ExposedSessions) > 0:
		return tree.ReplacingPasswords
	case s.IsChangingMembers, s.Reconfig.Request != 0:
		return tree.ChangingMembers
	}
	return tree.NoProcedure
}

// superviseProcedure runs at each tick. The leader withdraws a procedure whose operator is gone, and completes a graft
// that needs none.
func (s *Server) superviseProcedure(now time.Duration, out *protocols.Effects) {
	r := s.replica()
	isApplying := r.Staged.Phase == tree.GraftApplying
	if s.Leader != s.Self || !isApplying && !r.AwaitsOperator() {
		r.ProcedureIdleTicks = 0
		return
	}
	idleTicks := r.ProcedureIdleTicks
	r.ProcedureIdleTicks++
	switch {
	case idleTicks%retryTicks != 0:
	case isApplying:
		s.advanceGraft(now, out)
	case time.Duration(idleTicks)*s.Options.Tick >= s.Options.OperatorTimeout:
		s.stepReplicator(now, protocols.Requested{Request: s.nextRequestID(), Command: tree.Withdraw{}}, out)
	}
}

// hurryUndo lets the leader propose a step of an undo whenever a request has had to wait. Its server submits that request again at
// once, which then happens no more often than the undo has steps.
func (s *Server) hurryUndo(now time.Duration, out *protocols.Effects) {
	if s.IsUndoAwaited && s.Leader == s.Self {
		s.advanceGraft(now, out)
	}
	s.IsUndoAwaited = false
}

func (s *Server) advanceGraft(now time.Duration, out *protocols.Effects) {
	s.stepReplicator(now, protocols.Requested{Request: s.nextRequestID(), Command: tree.AdvanceGraft{Time: s.wallMillis(now)}}, out)
}
