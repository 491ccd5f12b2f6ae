// Package costtest helps the tests of the built-in protocols to compare the messages, fsyncs and
// message delays of an operation with the numbers in the literature.
package costtest

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"quorumlab/checker/measure/cost"
	"quorumlab/protocols"
	"quorumlab/scenarios"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/render"
)

// parse parses document, a YAML scenario for a built-in protocol, with the given overrides of its
// settings. It returns a scenarios.Lab, which runs scenarios, and the parsed scenario.
func parse(t testing.TB, document string, overrides []string) (*scenarios.Lab, *spec.Scenario) {
	t.Helper()
	lab, err := builtin.NewLab()
	must(t, err)
	scenario, err := lab.Parse(t.Name()+".yaml", strings.NewReader(document), overrides...)
	must(t, err)
	return lab, scenario
}

// Run executes the scenario in a YAML document with seed 1, and measures the messages and fsyncs
// that its operations cost. It fails the test if a verdict is unexpected. Each override has the
// form path=value.
func Run(t testing.TB, document string, overrides ...string) *runner.Report {
	t.Helper()
	lab, scenario := parse(t, document, overrides)
	report, err := lab.Run(context.Background(), scenario, runner.Options{Seed: 1, Cost: true})
	must(t, err)
	for _, v := range report.Verdicts {
		if !v.AsExpected {
			t.Fatalf("%s: %s %s: %s", v.Run, v.Property, v.Status, render.English(v.Detail))
		}
	}
	return report
}

// Cost executes a YAML scenario that has one run, with seed 1, and returns the messages and fsyncs
// that its operations cost. It fails the test if a verdict is unexpected.
func Cost(t testing.TB, document string, overrides ...string) cost.Cost {
	t.Helper()
	report := Run(t, document, overrides...)
	if len(report.Cost) != 1 {
		t.Fatalf("the scenario has %d runs, the cost is that of one", len(report.Cost))
	}
	return report.Cost[0].Cost
}

// Transactions is the number of client operations in each of the bank-transfer test scenarios that
// the function Banking returns.
const Transactions = 10

// Banking returns a YAML scenario without faults, in which one client repeats one operation on bank
// accounts. clientNode names the node at which the client is located, and operation is written as
// in YAML, such as "read: ann". The accounts ann and bob are on n1, kim is on n2, and zoe is on n3.
func Banking(protocol, clientNode, operation string) string {
	text := "name: cost\nprotocol: " + protocol + "\nparameters: {ranges: \"h,p\"}\n" +
		"initial: {ann: 1000, bob: 1000, kim: 1000, zoe: 1000}\n" +
		"cluster: {disk: {latency: {constant: 1ms}}}\nlinks: {delay: {constant: 2ms}}\n" +
		"clients: [{at: " + clientNode + "}]\nuntil: 30s\nworkload:\n  script:\n"
	for i := range Transactions {
		text += fmt.Sprintf("    - {at: %dms, %s}\n", 1000+500*i, operation)
	}
	return text
}

// Price is the expected cost of one operation.
type Price struct {
	// Messages is the number of messages between nodes.
	Messages int64
	// Forces is the number of forced writes (fsyncs) at each node, by name.
	Forces map[string]int64
	// Delays is the number of message delays until the client gets its reply.
	Delays int
}

// Check fails the test unless the measured costs o match p, the expected cost of one operation. The
// argument `operations` says how many operations were measured. Check compares the numbers of
// messages and fsyncs and, if any operation was answered, of message delays.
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

// Bench measures what the given commands cost in a simulated three-node cluster that stores bank
// accounts (see Banking). One client, located at the node clientNode, sends the commands, of which
// there may be at most ten. Use Bench for commands that a YAML scenario cannot express. The run
// ends one second after the last command.
//
// The results are the total cost in messages and fsyncs, and a log with one line for each message
// ("1.002s n1→n2") and each fsync ("1.003s n2").
func Bench(t testing.TB, protocol, clientNode string, commands []protocols.Command, overrides ...string) (cost.Cost, []string) {
	t.Helper()
	lab, scenario := parse(t, Banking(protocol, clientNode, "read: ann"), overrides)
	run := &scenario.Runs[0]
	s, err := lab.NewSimulator(run, func(c *sim.Client) {
		c.Script = c.Script[:len(commands)]
		for i, command := range commands {
			c.Script[i].Command = command
		}
	})
	must(t, err)
	meter, log := cost.NewMeter(s.World.Setup().Codec), &ioLog{}
	s.Watch(meter)
	s.Watch(log)
	_, err = s.RunUntil(run.Script[len(commands)-1].At+time.Second, nil)
	must(t, err)
	return meter.Cost(), log.steps
}

// ioLog is an observer that lists the messages and fsyncs from the first client request on.
type ioLog struct {
	started bool
	steps   []string
}

// Observe logs a line for each message and fsync in the given simulator step, once the first client
// request has been made.
func (l *ioLog) Observe(w *sim.World, step *sim.Step) {
	l.started = l.started || step.Client.Invoked
	if !l.started {
		return
	}
	if step.Choice.Kind == sim.Sync {
		l.steps = append(l.steps, fmt.Sprintf("%v %s", step.Time, w.Setup().Name(step.Choice.Node)))
	}
	for _, effect := range step.Effects {
		if send, ok := effect.(protocols.Send); ok {
			l.steps = append(l.steps, fmt.Sprintf("%v %s→%s", step.Time, w.Setup().Name(step.Node), w.Setup().Name(send.To)))
		}
	}
}

// must stops the test if err is not nil.
func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
