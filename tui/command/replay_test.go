package command

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"quorumlab/checker/nodetrace"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/kv"
	"quorumlab/sim"
	"quorumlab/sim/render/rendertest"
	"quorumlab/sim/trace"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcmd"
)

// singleNode is a node that is a cluster by itself.
var singleNode = trace.Live{
	Cluster: "test", Protocol: "zab", Self: 1, Nodes: []protocols.NodeID{1}, Machine: "kv", Tick: 10 * time.Millisecond,
}

// recordIncarnation starts a node on a simulated disk, drives it until it answers one write, and
// appends its steps to the named trace.
func recordIncarnation(t *testing.T, name, mutant string, disk *sim.Disk, request uint64) {
	t.Helper()
	codec, err := nodetrace.NewCodec(catalog.All())
	if err != nil {
		t.Fatal(err)
	}
	recording, err := nodetrace.StartRecording(name, codec, singleNode, mutant)
	if err != nil {
		t.Fatal(err)
	}
	node, err := nodetrace.NewNode(catalog.All(), &singleNode, mutant)
	if err != nil {
		t.Fatal(err)
	}
	now, answered := time.Duration(0), false
	events := []protocols.Event{protocols.Recovered{Disk: disk.Image()}}
	var timers []protocols.SetTimer
	for steps := 0; steps < 1000 && !answered; steps++ {
		if len(events) == 0 {
			now += timers[0].Min
			events = append(events, protocols.TimerFired{Timer: timers[0].Timer})
			timers = timers[1:]
		}
		event := events[0]
		events = events[1:]
		var effects protocols.Effects
		node.Step(now, event, &effects)
		recording.Observe(time.Now(), now, event, effects)
		for _, effect := range effects {
			switch e := effect.(type) {
			case protocols.SetTimer:
				timers = append(timers, e)
			case protocols.Persist:
				disk.Pending = append(disk.Pending, e)
				disk.StartSync()
				events = append(events, protocols.Persisted{Mark: disk.CompleteSync()})
			case protocols.Note:
				if e.Kind == protocols.Leading {
					events = append(events, protocols.Requested{Client: 1, Request: request, Command: kv.Command{Op: kv.Put, Key: "a", Value: "<1>"}})
				}
			case protocols.Reply:
				answered = answered || e.Refusal == ""
			}
		}
	}
	if !answered {
		t.Fatal("the node answers nothing")
	}
	if err := recording.Close(); err != nil {
		t.Fatal(err)
	}
}

func replayFile(t *testing.T, name string, flags ...string) (code int, out, hints string) {
	t.Helper()
	var stdout, stderr bytes.Buffer
	code = execute(context.Background(), append([]string{"replay", name}, flags...), cli.Streams{In: strings.NewReader(""), Out: &stdout, Err: &stderr})
	return code, stdout.String(), stderr.String()
}

func TestReplayOfIncarnations(t *testing.T) {
	name := filepath.Join(t.TempDir(), "node.trace.jsonl")
	disk := &sim.Disk{}
	for incarnation := range uint64(3) {
		recordIncarnation(t, name, "", disk, incarnation+1)
		if incarnation == 1 { // Killing a node can leave half a line.
			file, err := os.OpenFile(name, os.O_APPEND|os.O_WRONLY, 0)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := file.WriteString(strings.Repeat(`{"n":1000,"t":`, 9000)); err != nil {
				t.Fatal(err)
			}
			if err := file.Close(); err != nil {
				t.Fatal(err)
			}
		}
	}
	code, out, hints := replayFile(t, name, "--verbose")
	if code != cli.ExitOK || !rendertest.Says(out, `<command.replay.same-effects Count=3>`) {
		t.Errorf("code %d: %s%s", code, out, hints)
	}
	if !rendertest.Says(out, `✓ <command.verdicts.hold>: refines-zab-spec, zab-integrity`) {
		t.Errorf("the invariants were not checked: %s%s", out, hints)
	}
	checkStepAndExport(t, name)
}

// Replay compares the steps of a real node with the protocol's specification.
func TestReplayDetectsARealMutant(t *testing.T) {
	name := filepath.Join(t.TempDir(), "node.trace.jsonl")
	recordIncarnation(t, name, "zab-accepted-epoch-forgotten", &sim.Disk{}, 1)
	code, out, hints := replayFile(t, name)
	if code != cli.ExitViolated || !rendertest.Says(out, `<verdict.line Symbol=✗ Property=refines-zab-spec Text=.*<verdict.status.violated>.*>`) {
		t.Errorf("code %d: %s%s", code, out, hints)
	}
	if code, out, hints = replayFile(t, name, "--json"); code != cli.ExitViolated || !strings.Contains(out, `"status": "violated"`) {
		t.Errorf("code %d: %s%s", code, out, hints)
	}
}

// checkStepAndExport checks that `step` and `export` show the named trace of a real node.
func checkStepAndExport(t *testing.T, name string) {
	t.Helper()
	stdout, stderr, code := quorumlab(t, "step", name)
	for _, want := range []string{
		`<stepper.source.node-title Node=1 Cluster=test Start=2.*>`,
		`<narrate.event.receives Node=n1 From=client 1 Content=write a=\x3c1\x3e>; `,
		`<narrate.event.receives Node=client 1 From=n1 Content=<narrate.result.ok>>`,
		`<narrate.fault.crash Node=n1>`,
	} {
		if code != cli.ExitOK || !rendertest.Says(stdout, want) {
			t.Errorf("code %d: no %q: %s%s", code, want, stdout, stderr)
		}
	}
	for _, format := range labcmd.FormatNames() {
		stdout, stderr, code := quorumlab(t, "export", name, "--format", format)
		if code != cli.ExitOK || !rendertest.Says(stdout, `<narrate.event.receives From=client 1>`) {
			t.Errorf("%s: code %d: %s", format, code, stderr)
		}
	}
	if _, stderr, code := quorumlab(t, "export", name, "--run", "other"); code != cli.ExitUsage || !strings.Contains(stderr, "has no run") {
		t.Errorf("code %d: %s", code, stderr)
	}
}

// A trace that names an unknown protocol or state machine is a usage error.
func TestReplayRejectsUnknownNames(t *testing.T) {
	name := filepath.Join(t.TempDir(), "node.trace.jsonl")
	recordIncarnation(t, name, "", &sim.Disk{}, 1)
	content, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	for change, want := range map[string]int{
		`"machine":"kv"`: cli.ExitOK, `"machine":"vk"`: cli.ExitUsage, `"protocol":"zba"`: cli.ExitUsage,
	} {
		key, _, _ := strings.Cut(change, ":")
		line := string(content)
		from := strings.Index(line, key)
		to := from + strings.IndexByte(line[from:], ',')
		if err := os.WriteFile(name, []byte(line[:from]+change+line[to:]), 0o600); err != nil {
			t.Fatal(err)
		}
		if code, out, hints := replayFile(t, name); code != want || want == cli.ExitUsage && !strings.Contains(hints, "did you mean") {
			t.Errorf("%s: code %d, want %d: %s%s", change, code, want, out, hints)
		}
	}
}
