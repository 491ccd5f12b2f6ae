package paxoscommit

import (
	"testing"

	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/support/steprule"
)

// A restarted acceptor may have forgotten a promise only if one of its node's open transactions shows
// that the promise's transaction has finished.
func TestAcceptorMayForgetOnlyFinishedTransactions(t *testing.T) {
	previous := &Node{Acceptors: []Acceptor{{Transaction: resource.NewID(1, 5), Promised: 7}}}
	for _, test := range []struct {
		name                string
		open                resource.ID
		firstSeq, watermark uint64
		mayForget           bool
	}{
		{"below the watermark", resource.NewID(1, 9), 1, 6, true},
		{"at the watermark", resource.NewID(1, 9), 1, 5, false},
		{"before the coordinator's restart", resource.NewID(1, 9), 6, 8, false},
		{"of another coordinator", resource.NewID(2, 9), 1, 6, false},
	} {
		open := Process{
			FirstSeq: test.firstSeq, Watermark: test.watermark,
			Transaction: test.open,
		}
		var step steprule.Step
		if checkRecovery(&step, &Node{Processes: []Process{open}}, previous); (len(step.Violations) == 0) != test.mayForget {
			t.Errorf("a transaction %s: found the violations %+v", test.name, step.Violations)
		}
	}
}
