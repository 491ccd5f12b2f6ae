package programs

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

func parse(t *testing.T, text string) *spec.Scenario {
	t.Helper()
	scenario, err := newTestLab(t, nil).Parse("x.yaml", strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	return scenario
}

func TestCrashesOfAProgramWithADiskCanBeReadAgain(t *testing.T) {
	text := spec.Render(parse(t, `{name: x, protocol: {program: node.wasm, disk: true}, timeline: [
		{at: 1s, crash: n1}, {at: 2s, crash: n2, keep: 1, torn: true, power: true}, {at: 3s, core: [n1, n2, n3], outside: crash}]}`))
	if again := spec.Render(parse(t, text)); again != text {
		t.Errorf("the scenario\n%s\nhas become\n%s", text, again)
	}
}

func TestOnlyAPowerFailureLosesWrites(t *testing.T) {
	for event, want := range map[string]string{
		"crash: n1, keep: none":                            "2:38: `keep` has no effect without `power`",
		"crash: n1, torn: true":                            "2:38: `torn` has no effect without `power`",
		"core: [n1, n2, n3], outside: crash, keep: random": "2:63: `keep` has no effect without `power`",
	} {
		text := "{name: x, protocol: {program: node.wasm, disk: true},\ntimeline: [{at: 1s, " + event + "}]}"
		if _, err := newTestLab(t, nil).Parse("x.yaml", strings.NewReader(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", event, err)
		}
	}
}

// A Maelstrom program's partitions only drop messages. A program with streams also gets held ones.
func TestOnlyProgramsWithStreamsGetHeldMessages(t *testing.T) {
	isHold := func(e spec.Entry) bool { return e.Action.Kind() == sim.FaultHold }
	lab := newTestLab(t, nil)
	for _, hasStreams := range []bool{false, true} {
		scenario := parse(t, fmt.Sprintf("{name: held, protocol: {program: node.wasm, streams: %t}, swarm: {faults: [partition]}}", hasStreams))
		hasHold := false
		for seed := range uint64(20) {
			hasHold = hasHold || slices.ContainsFunc(lab.Swarm(scenario.Runs[0], seed).Timeline, isHold)
		}
		if hasHold != hasStreams {
			t.Errorf("with streams: %t, holding messages is %t", hasStreams, hasHold)
		}
	}
}
