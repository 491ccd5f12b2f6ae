package labtest

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"quorumlab/checker/measure/cost"
	"quorumlab/protocols"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/render"
)

// parse reads a scenario of a built-in protocol.
func parse(t testing.TB, document string, sets []string) (*scenarios.Lab, *spec.Scenario) {
	t.Helper()
	lab, err := scenarios.NewLab()
	must(t, err)
	scenario, err := lab.Parse(t.Name()+".yaml", strings.NewReader(document), sets...)
	must(t, err)
	return lab, scenario
}

// Run runs a scenario that is given as its document, with seed 1. Each of sets
// is a `path=value` that overrides a place of it.
func Run(t testing.TB, document string, sets ...string) *runner.Report {
	t.Helper()
	lab, scenario := parse(t, document, sets)
	report, err := lab.Run(context.Background(), scenario, runner.Options{Seed: 1, Cost: true})
	must(t, err)
	for _, v := range report.Verdicts {
		if !v.AsExpected {
			t.Fatalf("%s: %s %s: %s", v.Run, v.Property, v.Status, render.English(v.Detail))
		}
	}
	return report
}

// Cost returns what operations cost in a scenario of one run (see Run).
func Cost(t testing.TB, document string, sets ...string) cost.Cost {
	t.Helper()
	report := Run(t, document, sets...)
	if len(report.Cost) != 1 {
		t.Fatalf("the scenario has %d runs, the cost is that of one", len(report.Cost))
	}
	return report.Cost[0].Cost
}

// Transactions is how many Banking asks for.
const Transactions = 10

// Banking is a document in which one client asks for the same work again and again,
// and nothing fails. Ann's account and bob's are on n1, kim's is on n2, zoe's on n3.
func Banking(protocol, client, work string) string {
	text := "name: cost\nprotocol: " + protocol + "\nparameters: {ranges: \"h,p\"}\n" +
		"initial: {ann: 1000, bob: 1000, kim: 1000, zoe: 1000}\n" +
		"cluster: {disk: {latency: {constant: 1ms}}}\nlinks: {delay: {constant: 2ms}}\n" +
		"clients: [{at: " + client + "}]\nuntil: 30s\nworkload:\n  script:\n"
	for i := range Transactions {
		text += fmt.Sprintf("    - {at: %dms, %s}\n", 1000+500*i, work)
	}
	return text
}

// Price is what one operation costs.
type Price struct {
	Messages int64
	Forces   map[string]int64 // at each node
	// Delays are the message delays until the client is answered.
	Delays int
}

// Check checks the cost of a number of equal operations. Delays are unknown for refused
// ones.
func (p Price) Check(t testing.TB, o cost.Operations, operations int64) {
	t.Helper()
	if sent := o.MessageCount(); sent != p.Messages*operations {
		t.Errorf("%d messages for %d operations, want %d each: %+v", sent, operations, p.Messages, o.Messages)
	}
	forced := map[string]int64{}
	for _, f := range o.Fsyncs {
		forced[f.Node] += f.Count
	}
	for _, node := range []string{"n1", "n2", "n3"} {
		if forced[node] != p.Forces[node]*operations {
			t.Errorf("%s forced %d times for %d operations, want %d each", node, forced[node], operations, p.Forces[node])
		}
	}
	if o.Answered == 0 {
		return
	}
	if o.Answered != operations || len(o.Delays) != 1 || o.Delays[0].Delays != p.Delays {
		t.Errorf("%d of %d were answered, with message delays %+v, want %d", o.Answered, operations, o.Delays, p.Delays)
	}
}

// Bench has a client ask for up to Transactions commands in the bank of Banking; they need not be
// expressible in a document. The run ends a second after the last. Bench returns their cost and,
// in order, what was sent and what was forced: "1.002s n1→n2", "1.003s n2".
func Bench(t testing.TB, protocol, client string, commands []protocols.Command, sets ...string) (cost.Cost, []string) {
	t.Helper()
	lab, scenario := parse(t, Banking(protocol, client, "read: ann"), sets)
	run := &scenario.Runs[0]
	s, err := lab.NewSimulator(run, func(c *sim.Client) {
		c.Script = c.Script[:len(commands)]
		for i, command := range commands {
			c.Script[i].Command = command
		}
	})
	must(t, err)
	meter, seen := cost.NewMeter(s.World.Setup().Codec), &footprint{}
	s.Watch(meter)
	s.Watch(seen)
	_, err = s.RunUntil(run.Script[len(commands)-1].At+time.Second, nil)
	must(t, err)
	return meter.Cost(), seen.steps
}

// footprint is an observer of what is sent and forced from the first request on.
type footprint struct {
	asked bool
	steps []string
}

func (f *footprint) Observe(w *sim.World, step *sim.Step) {
	f.asked = f.asked || step.Client.Invoked
	if !f.asked {
		return
	}
	if step.Choice.Kind == sim.Sync {
		f.steps = append(f.steps, fmt.Sprintf("%v %s", step.Time, w.Setup().Name(step.Choice.Node)))
	}
	for _, effect := range step.Effects {
		if send, ok := effect.(protocols.Send); ok {
			f.steps = append(f.steps, fmt.Sprintf("%v %s→%s", step.Time, w.Setup().Name(step.Node), w.Setup().Name(send.To)))
		}
	}
}
