package simulation

import (
	"reflect"
	"slices"
	"testing"

	"quorumlab/checker/measure/cost"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/scenarios/labtest/costtest"
)

// For N resource managers and F failures, with the acceptors and the coordinator on the managers'
// nodes, Gray and Lamport (2006, section 5) count N·F+3N-3 messages and N+F+1 forces up to the
// decision. The paper never forgets a transaction; doing so adds N-1 Done messages and N forces. A
// coordinator on a separate node adds its own messages and forces.
func TestPaxosCommitCosts(t *testing.T) {
	for name, c := range map[string]struct {
		client, work, faults, variant string
		price                         costtest.Price
	}{
		// N=2 including the coordinator, and F=1: 2·1+3·2-3 = 5 messages, and 1 Done. The proposal
		// of n1 reaches n2 before n2 is prepared, so n2 accepts at once.
		"one failure": {"n1", commits, "1", "plain", costtest.Price{Messages: 6, Forces: map[string]int64{"n1": 3, "n2": 3}, Delays: 2}},
		// N=2, F=0, the coordinator one of them: 3, and 1 Done, as in 2PC.
		"none": {"n1", commits, "0", "plain", costtest.Price{Messages: 4, Forces: map[string]int64{"n1": 3, "n2": 2}, Delays: 2}},
		// The coordinator owns nothing. F=0: 4 messages and 2 forces a manager,
		// and 1 force at the coordinator: two-phase commit.
		"none, apart": {"n3", commits, "0", "plain", costtest.Price{Messages: 8, Forces: map[string]int64{"n1": 2, "n2": 2, "n3": 1}, Delays: 2}},
		// F=1: n3 and n1 are asked to accept. 2 Prepare, 2 and 1 Offered, 1
		// Phase2b, 2 Decide, 2 Done.
		"one failure, apart": {"n3", commits, "1", "plain", costtest.Price{Messages: 10, Forces: map[string]int64{"n1": 3, "n2": 2, "n3": 1}, Delays: 3}},
		// In Faster Paxos Commit n1 sends n2 its Phase2b instead of the decision.
		"one failure, faster": {"n1", commits, "1", "faster", costtest.Price{Messages: 6, Forces: map[string]int64{"n1": 3, "n2": 3}, Delays: 2}},
		"faster, apart":       {"n3", commits, "1", "faster", costtest.Price{Messages: 11, Forces: map[string]int64{"n1": 3, "n2": 2, "n3": 1}, Delays: 3}},
		// The NO voter costs 2 messages and 1 force. The other manager costs Prepare, 2 proposals
		// and Decide, and forces only its YES.
		"one failure, abort": {"n3", aborts, "1", "plain", costtest.Price{Messages: 6, Forces: map[string]int64{"n1": 1, "n2": 1}, Delays: 1}},
		// As in presumed abort, there are 5 messages, and only the YES is forced.
		"none, abort":     {"n3", aborts, "0", "plain", costtest.Price{Messages: 5, Forces: map[string]int64{"n2": 1}, Delays: 2}},
		"one participant": {"n3", "transfer: {from: ann, to: bob, amount: 1}", "1", "plain", costtest.Price{Messages: 2, Forces: map[string]int64{"n1": 1}, Delays: 2}},
		"a read":          {"n3", "read: ann", "1", "plain", costtest.Price{Messages: 2, Forces: nil, Delays: 2}},
	} {
		t.Run(name, func(t *testing.T) {
			measured := costtest.Cost(t, costtest.Banking("paxoscommit", c.client, c.work), "parameters.faults="+c.faults, "parameters.variant="+c.variant)
			kind := cost.Write
			if name == "a read" {
				kind = cost.Read
			}
			c.price.Check(t, measured.Of(kind), costtest.Transactions)
		})
	}
}

// With F=0, Paxos Commit sends as many messages, and forces as many writes at each node, as
// two-phase commit with presumed abort.
func TestPaxosCommitNoFailureCostsWhatTwoPhaseCommitCosts(t *testing.T) {
	for _, work := range []string{commits, aborts, "transfer: {from: ann, to: bob, amount: 1}"} {
		for _, client := range []string{"n1", "n2", "n3"} {
			paxos := costtest.Cost(t, costtest.Banking("paxoscommit", client, work), "parameters.faults=0").Of(cost.Write)
			twophase := costtest.Cost(t, costtest.Banking("paxoscommit", client, work), "protocol=twopc").Of(cost.Write)
			if paxos.MessageCount() != twophase.MessageCount() || paxos.MessageCount() == 0 && client != "n1" {
				t.Errorf("%s at %s: %d messages, two-phase commit %d", work, client, paxos.MessageCount(), twophase.MessageCount())
			}
			if !reflect.DeepEqual(paxos.Fsyncs, twophase.Fsyncs) {
				t.Errorf("%s at %s: forces %+v, two-phase commit %+v", work, client, paxos.Fsyncs, twophase.Fsyncs)
			}
			if !reflect.DeepEqual(paxos.Delays, twophase.Delays) {
				t.Errorf("%s at %s: delays %+v, two-phase commit %+v", work, client, paxos.Delays, twophase.Delays)
			}
		}
	}
}

// With F=0, the trace equals that of two-phase commit with presumed abort (Gray and Lamport, 2006,
// section 6): the same nodes send and force at the same times. The trace ends before an acceptor
// sends AskFinished, which the paper does not have.
func TestPaxosCommitNoFailureIsTwoPhaseCommitStepByStep(t *testing.T) {
	for _, at := range []string{"n1", "n2", "n3"} {
		for name, command := range map[string]protocols.Command{
			"commit": kv.Transfer("ann", "kim", 1),
			"three":  kv.Transaction{Commands: append(kv.Transfer("ann", "kim", 1).Commands, kv.Transfer("kim", "zoe", 1).Commands...)},
			"abort":  kv.Transfer("ann", "kim", 5000),
			"alone":  kv.Transfer("ann", "bob", 1),
		} {
			commands := []protocols.Command{command, command}
			_, paxos := costtest.Bench(t, "paxoscommit", at, commands, "parameters.faults=0")
			_, twophase := costtest.Bench(t, "twopc", at, commands)
			if !slices.Equal(paxos, twophase) || len(paxos) == 0 {
				t.Errorf("%s at %s:\n%v\ntwo-phase commit\n%v", name, at, paxos, twophase)
			}
		}
	}
}
