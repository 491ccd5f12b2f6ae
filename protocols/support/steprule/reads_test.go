package steprule_test

import (
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/steprule"
)

// A follower may answer a read only with the reply to a request that it sent after the read arrived,
// and only once it has applied that reply's index.
func TestFollowerReadNeedsALaterRequest(t *testing.T) {
	const index = 10
	for _, test := range []struct {
		name              string
		answered, applied uint64
		want              string
	}{
		{"later request", 2, index, ""},
		{"earlier request", 1, index, "steprule.read.unconfirmed"},
		{"index not applied", 2, index - 1, "steprule.read.index"},
	} {
		var reads steprule.Reads
		step := &steprule.Step{Event: protocols.Requested{Client: 1, Request: 1, Command: kv.Command{Op: kv.Get, Key: "k"}}}
		reads.OnIndexRequested(1)
		reads.OnRequested(step, kv.NewKV())
		reads.OnIndexRequested(2)
		reads.OnIndexReceived(test.answered, index)
		reads.CheckReply(step, protocols.Reply{Client: 1, Request: 1}, test.applied)
		got := ""
		if len(step.Violations) > 0 {
			got = step.Violations[0].Detail.ID
		}
		if got != test.want || step.Exercised[steprule.ReadQuorum] == 0 {
			t.Errorf("%s: the violation is %q after %d checks, want %q", test.name, got, step.Exercised[steprule.ReadQuorum], test.want)
		}
	}
}
