package simulation

import (
	"testing"

	"quorumlab/checker/measure/cost"
	"quorumlab/scenarios/labtest/costtest"
)

// A commit takes three round trips, or six messages for each process other than the coordinator
// (Bernstein, Hadzilacos and Goodman, 1987, section 7.5). The client gets its reply after the
// fourth message delay. Each process forces its YES, its precommit and its commit. Without failures
// the quorum protocols cost the same (Keidar and Dolev, 1998: "E3PC does not require more time or
// communication"), and need not wait for the slowest process.
func TestThreePCCosts(t *testing.T) {
	for name, c := range map[string]struct {
		client, work string
		price        costtest.Price
	}{
		"commit":       {"n1", commits, costtest.Price{Messages: 6, Forces: map[string]int64{"n1": 3, "n2": 3}, Delays: 4}},
		"commit apart": {"n3", commits, costtest.Price{Messages: 12, Forces: map[string]int64{"n1": 3, "n2": 3, "n3": 3}, Delays: 4}},
		// An abort skips the precommit round, and the NO voter forces nothing.
		"abort": {"n3", aborts, costtest.Price{Messages: 8, Forces: map[string]int64{"n2": 2, "n3": 2}, Delays: 2}},
		"one participant": {"n3", "transfer: {from: ann, to: bob, amount: 1}", costtest.Price{
			Messages: 2, Forces: map[string]int64{"n1": 1}, Delays: 2,
		}},
		"a read": {"n3", "read: ann", costtest.Price{Messages: 2, Delays: 2}},
	} {
		for _, termination := range []string{"simple", "quorum", "e3pc"} {
			t.Run(name+", "+termination, func(t *testing.T) {
				kind := cost.Write
				if name == "a read" {
					kind = cost.Read
				}
				measured := costtest.Cost(t, costtest.Banking("threepc", c.client, c.work), "parameters.termination="+termination)
				c.price.Check(t, measured.Of(kind), costtest.Transactions)
			})
		}
	}
}
