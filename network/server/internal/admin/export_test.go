package admin

import (
	"context"
	"testing"
)

// CheckIdle fails the test unless every permit and every client ID has been returned exactly once.
func (s *Service) CheckIdle(t *testing.T) {
	t.Helper()
	if len(s.largeSlots) != 0 || len(s.idleClients) != localClientsPerNode {
		t.Errorf("%d permits for large requests and %d client IDs are still in use", len(s.largeSlots), localClientsPerNode-len(s.idleClients))
	}
}

// SetEpochContext replaces the context that stands for the current epoch.
func (s *Service) SetEpochContext(ctx context.Context) { s.roles.current.epochCtx = ctx }
