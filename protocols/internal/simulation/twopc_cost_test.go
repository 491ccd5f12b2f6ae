package simulation

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"quorumlab/checker/measure/cost"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/scenarios/labtest/costtest"
)

// The expected costs are those of Mohan, Lindsay and Obermarck, 1986, and of Bernstein and
// Newcomer, Principles of Transaction Processing, 2009, section 8.
func TestTwoPCCosts(t *testing.T) {
	for name, c := range map[string]struct {
		presume, work string
		price         costtest.Price // n3 only coordinates
	}{
		// 4 messages and 2 forces a participant, 1 at the coordinator.
		"presumed abort, commit":   {"abort", commits, costtest.Price{Messages: 8, Forces: map[string]int64{"n1": 2, "n2": 2, "n3": 1}, Delays: 2}},
		"presumed nothing, commit": {"nothing", commits, costtest.Price{Messages: 8, Forces: map[string]int64{"n1": 2, "n2": 2, "n3": 1}, Delays: 2}},
		// 3 messages and 1 force a participant, 2 at the coordinator.
		"presumed commit, commit": {"commit", commits, costtest.Price{Messages: 6, Forces: map[string]int64{"n1": 1, "n2": 1, "n3": 2}, Delays: 2}},
		// The NO voter costs 2 messages and no force, the other participant 3 messages and 1 force.
		"presumed abort, abort": {"abort", aborts, costtest.Price{Messages: 5, Forces: map[string]int64{"n1": 0, "n2": 1, "n3": 0}, Delays: 2}},
		// The YES voter costs 4 messages and 2 forces, the coordinator 1 force.
		"presumed nothing, abort": {"nothing", aborts, costtest.Price{Messages: 6, Forces: map[string]int64{"n1": 0, "n2": 2, "n3": 1}, Delays: 2}},
		// The NO voter has to acknowledge too: see needsDecision.
		"presumed commit, abort": {"commit", aborts, costtest.Price{Messages: 8, Forces: map[string]int64{"n1": 1, "n2": 2, "n3": 2}, Delays: 2}},
		// One phase: 2 messages, 1 force.
		"one participant":         {"abort", "transfer: {from: ann, to: bob, amount: 1}", costtest.Price{Messages: 2, Forces: map[string]int64{"n1": 1}, Delays: 2}},
		"one participant, a read": {"abort", "read: ann", costtest.Price{Messages: 2, Forces: nil, Delays: 2}},
	} {
		t.Run(name, func(t *testing.T) {
			kind := cost.Write
			if name == "one participant, a read" {
				kind = cost.Read
			}
			measured := costtest.Cost(t, costtest.Banking("twopc", "n3", c.work), "parameters.presume="+c.presume)
			c.price.Check(t, measured.Of(kind), costtest.Transactions)
		})
	}
}

// A read-only participant costs 2 messages and no force (Mohan, Lindsay and Obermarck, 1986,
// section 3.3). If all participants are read-only, the coordinator forces nothing either. Execute
// and Executed correspond to the messages that R* sends before it requests votes, which the paper
// does not count.
func TestTwoPCCostOfReading(t *testing.T) {
	get := func(key string) kv.Command { return kv.Command{Op: kv.Get, Key: key} }
	add := func(key string) kv.Command { return kv.Command{Op: kv.Add, Key: key, Value: "1"} }
	const times = 10
	for name, c := range map[string]struct {
		presume  string
		commands []kv.Command
		messages map[string]int64 // of one transaction
		forces   map[string]int64
	}{
		"all read": {
			"abort",
			[]kv.Command{get("ann"), get("kim")},
			map[string]int64{"txnmanager.Execute": 2, "txnmanager.Executed": 2, "twopc.Prepare": 2, "twopc.Vote": 2},
			nil,
		},
		"all read, presumed commit": { // No Collecting record is needed.
			"commit",
			[]kv.Command{get("ann"), get("kim")},
			map[string]int64{"txnmanager.Execute": 2, "txnmanager.Executed": 2, "twopc.Prepare": 2, "twopc.Vote": 2},
			nil,
		},
		"one reads, presumed commit": { // The writer costs 3 messages and 1 force, the coordinator 2 forces.
			"commit",
			[]kv.Command{get("ann"), add("kim")},
			map[string]int64{"txnmanager.Execute": 2, "txnmanager.Executed": 2, "twopc.Prepare": 2, "twopc.Vote": 2, "twopc.Decide": 1},
			map[string]int64{"n2": 1, "n3": 2},
		},
		"one reads": { // Only the writer receives Decide and sends Ack.
			"abort",
			[]kv.Command{get("ann"), add("kim")},
			map[string]int64{
				"txnmanager.Execute": 2, "txnmanager.Executed": 2, "twopc.Prepare": 2, "twopc.Vote": 2, "twopc.Decide": 1, "twopc.Ack": 1,
			},
			map[string]int64{"n2": 2, "n3": 1},
		},
	} {
		t.Run(name, func(t *testing.T) {
			active := slices.Repeat([]protocols.Command{kv.Transaction{Commands: c.commands}}, times)
			spent, _ := costtest.Bench(t, "twopc", "n3", active, "parameters.presume="+c.presume)
			messages, forces, answered := map[string]int64{}, map[string]int64{}, int64(0)
			for _, o := range spent.Operations {
				answered += o.Answered
				for _, m := range o.Messages {
					messages[m.Type] += m.Count
				}
				for _, f := range o.Fsyncs {
					forces[f.Node] += f.Count
				}
			}
			for _, counts := range []map[string]int64{c.messages, c.forces} {
				for key := range counts {
					counts[key] *= times
				}
			}
			if answered != times || !maps.Equal(messages, c.messages) || !maps.Equal(forces, c.forces) {
				t.Errorf("%d answered, messages %v, forces %v", answered, messages, forces)
			}
		})
	}
}

// TestTwoPCCostOfDoubt loses the decision on its way to n2, and measures the cost beyond the usual 8
// messages and 5 forces. Cooperative termination costs 2 messages for each node that is asked, and
// no force (Bernstein, Hadzilacos and Goodman, 1987, section 7.4). A heuristic decision costs two
// forces instead of one: the first before the locks are released, the second when the real decision
// arrives.
func TestTwoPCCostOfDoubt(t *testing.T) {
	const document = `
name: doubt
protocol: twopc
parameters: {ranges: "h,p", retry: 50}
initial: {ann: 1000, kim: 1000}
cluster: {tick: 100ms, disk: {latency: {constant: 1ms}}}
links: {delay: {constant: 2ms}, client-delay: {constant: 100us}}
clients: [{at: n3}]
workload: {script: [{at: 1s, transfer: {from: ann, to: kim, amount: 1}}]}
timeline: [{at: 1007ms, partition: {cut: [n3 -> n2]}, for: 10ms}]
until: 5s
expect: {all: {linearizable: any, conservation: any, ac1: any, heuristic-damage: any}}
`
	for name, c := range map[string]struct {
		set      []string
		messages map[string]int64 // beside Prepare and Vote, 2 each
		forced   int64            // by n2
	}{
		"asks the coordinator": {nil, map[string]int64{"Inquire": 1, "Decide": 3, "Ack": 2}, 2},
		"asks all":             {[]string{"parameters.inquiry=cooperative"}, map[string]int64{"Inquire": 2, "Decide": 4, "Ack": 2}, 2},
		"decides alone, and rightly": {
			[]string{"parameters.heuristic=commit", "parameters.heuristic_after=2"},
			map[string]int64{"Inquire": 2, "Decide": 4, "Ack": 2}, // After its guess it asks all.
			3,
		},
		"decides alone, and wrongly": {
			[]string{"parameters.heuristic=abort", "parameters.heuristic_after=2"},
			map[string]int64{"Inquire": 2, "Decide": 4, "Ack": 2}, // After its guess it asks all.
			3,
		},
	} {
		t.Run(name, func(t *testing.T) {
			measured := costtest.Cost(t, document, c.set...)
			// Each node forces one reservation of transaction IDs when it starts.
			messages, forces := map[string]int64{}, map[string]int64{"n1": -1, "n2": -1, "n3": -1}
			for _, spent := range []cost.Usage{measured.Of(cost.Write).Usage, measured.Background} {
				for _, m := range spent.Messages {
					messages[strings.TrimPrefix(m.Type, "twopc.")] += m.Count
				}
				for _, f := range spent.Fsyncs {
					forces[f.Node] += f.Count
				}
			}
			c.messages["Prepare"], c.messages["Vote"] = 2, 2
			if !maps.Equal(messages, c.messages) || !maps.Equal(forces, map[string]int64{"n1": 2, "n2": c.forced, "n3": 1}) {
				t.Errorf("messages %v, want %v; forces %v, want %d by n2", messages, c.messages, forces, c.forced)
			}
		})
	}
}
