package txnmanager

import (
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/kv"
)

// idleProtocol has no undecided transactions, and the given number of overdue decisions.
type idleProtocol struct {
	Protocol
	overdue int
}

func (idleProtocol) HandleDuplicate(protocols.Requested, *protocols.Effects) bool { return false }

func (idleProtocol) VisitUndecided(func(resource.ID, *ClientRequest)) {}

func (p idleProtocol) CountOverdue(protocols.NodeID, time.Duration) int { return p.overdue }

// deferRequest returns a site with a full link, and the request that waits for that link.
func deferRequest() (*Site, protocols.Requested) {
	s := &Site{
		Self: 1, Ownership: resource.Ownership{Nodes: []protocols.NodeID{1, 2}, Bounds: []string{"h"}},
		Limits: Limits{Timeout: time.Second, Window: 2048}, Links: map[protocols.NodeID]Link{2: {ProbedLoad: 2048, Silence: 2 * time.Second}},
	}
	r := protocols.Requested{Client: 1, Request: 1, Command: kv.Transfer("a", "z", 1)}
	s.Step(idleProtocol{}, 0, r, new(protocols.Effects))
	return s, r
}

func TestRetryOfDeferredRequestIsNotRefused(t *testing.T) {
	s, r := deferRequest()
	var out protocols.Effects
	s.Step(idleProtocol{overdue: overdueMax}, 0, r, &out)
	if len(out) > 0 || len(s.Deferred) != 1 {
		t.Errorf("the retry causes %v, and %d requests wait", out, len(s.Deferred))
	}
}

func TestFullLinkIsRefusedAsBusy(t *testing.T) {
	s, _ := deferRequest()
	var out protocols.Effects
	s.admit(idleProtocol{}, 2*time.Second, &out)
	if len(out) != 1 || out[0].(protocols.Reply).Refusal != protocols.Busy {
		t.Errorf("the timeout causes %v", out)
	}
}
