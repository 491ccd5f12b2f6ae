package admin

import (
	"testing"

	"quorumlab/network/internal/realnode"
	"quorumlab/network/tcp"
)

// CheckIdle fails the test unless every permit and every client ID has been returned exactly once.
func (s *Service) CheckIdle(t *testing.T) {
	t.Helper()
	if s.node.Driver() == nil {
		return
	}
	idle := 0
	var takeAll func(realnode.Session) tcp.Response
	takeAll = func(realnode.Session) tcp.Response {
		idle++
		return s.node.WithSession(t.Context(), takeAll)
	}
	s.node.WithSession(t.Context(), takeAll)
	if len(s.largeSlots)+len(s.operatorSlots) != 0 || idle != realnode.SessionsPerNode {
		t.Errorf("%d permits for large requests and %d client IDs are still in use", len(s.largeSlots), realnode.SessionsPerNode-idle)
	}
}
