package liveness_test

import (
	"context"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/checker/liveness"
	"quorumlab/checker/measure"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
	"quorumlab/scenarios"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/runner"
	"quorumlab/sim"
	"quorumlab/sim/render"
)

// seedsMax limits the search for a run that needs a row. Any new message of a protocol shifts the random delays.
const seedsMax = 50

// Each row has a scenario of a correct protocol, whose verdict is worse without that row.
func TestEveryExcuseIsNeeded(t *testing.T) {
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	texts, rows := readScenarios(t), liveness.Excuses()
	if got, want := slices.Sorted(maps.Keys(texts)), slices.Sorted(maps.Keys(rows)); !slices.Equal(got, want) {
		t.Errorf("there are scenarios for %v, but the rows are %v", got, want)
	}
	severity := map[verdict.Status]int{verdict.Holds: 0, verdict.Unknown: 1, verdict.Violated: 2}
	for name, text := range texts {
		t.Run(name, func(t *testing.T) {
			if id := "check.liveness.excuse." + name; rows[name] && strings.Contains(render.English(i18n.New(id)), id) {
				t.Errorf("%s is not in the catalogue", id)
			}
			for seed := uint64(1); seed <= seedsMax; seed++ {
				var without verdict.Verdict
				liveness.WithoutExcuse(name, func() { without = verdictOf(t, lab, text, seed) })
				if with := verdictOf(t, lab, text, seed); severity[with.Status] < severity[without.Status] {
					return
				}
			}
			t.Error("the row makes no difference to its scenario")
		})
	}
}

// readScenarios returns the documents of testdata/excuses.yaml by their names.
func readScenarios(t *testing.T) map[string]string {
	file, err := os.ReadFile("testdata/excuses.yaml")
	if err != nil {
		t.Fatal(err)
	}
	texts := map[string]string{}
	for _, text := range strings.Split(string(file), "\n---\n")[1:] {
		name, _, _ := strings.Cut(strings.TrimPrefix(text, "name: "), "\n")
		texts[name] = text
	}
	return texts
}

func verdictOf(t *testing.T, lab *scenarios.Lab, text string, seed uint64) verdict.Verdict {
	scenario, err := lab.Parse("excuses.yaml", strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	options := runner.Options{Seed: seed, SkipHash: true, SkipEvents: true}
	if refusal, isReal := map[string]string{"client-starting": measure.ClientStarting, "real-retry": protocols.NoQuorum}[scenario.Name]; isReal {
		options.NewBackend = func(config runner.BackendConfig) (runner.Backend, error) {
			return &realCluster{config: config, refusal: refusal}, nil
		}
	}
	report, err := lab.Run(t.Context(), scenario, options)
	if err != nil {
		t.Fatal(err)
	}
	return report.Verdicts[slices.IndexFunc(report.Verdicts, func(v verdict.Verdict) bool { return v.Property == property.Liveness })]
}

// realCluster reports its one client's requests after the run, as real processes do. From 5 s to 9 s they fail at every node.
type realCluster struct {
	runner.Backend
	config  runner.BackendConfig
	refusal string
}

func (c *realCluster) InjectFault(f sim.Fault) error {
	c.config.Table.Record(f)
	return nil
}

func (c *realCluster) RunUntil(until time.Duration, _ func() bool) (bool, error) {
	c.config.Table.World.Now = until
	return false, nil
}

func (c *realCluster) Conditions(from, to protocols.NodeID) network.Conditions {
	return c.config.Table.Conditions(from, to)
}

func (c *realCluster) Finish(context.Context) (runner.BackendReport, error) {
	client := c.config.Clients[0]
	for _, operation := range client.Script {
		at := operation.At
		step := sim.ClientStep{Client: client.ID, Operation: operation.Number, Node: client.Contacts[0], Command: operation.Command, Invoked: true}
		publish := func() {
			c.config.Table.Publish(&sim.Step{Time: at, Client: step, Done: true})
			at, step.Invoked = at+time.Microsecond, false
		}
		publish()
		if 5*time.Second <= at && at < 9*time.Second {
			step.Reason = c.refusal
			for _, step.Node = range client.Contacts[1:] {
				publish()
			}
			step.Outcome = sim.Fail
		} else {
			step.Outcome, step.Result = sim.OK, kv.Result{}
		}
		step.Returned = true
		publish()
	}
	return runner.BackendReport{}, nil
}
