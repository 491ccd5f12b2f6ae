package wasi

import (
	"os/exec"
	"testing"
	"time"

	"quorumlab/protocols/external"
)

func TestASimulationThatLagsPollsInsteadOfWaiting(t *testing.T) {
	silent, err := exec.LookPath("sort") // It writes nothing before the end of its input.
	if err != nil {
		t.Skip(err)
	}
	p := nativeProgram(silent).Start(external.Machine{}).(*nativeProcess)
	defer p.Stop()
	p.started = p.started.Add(-time.Hour)
	if out := p.Step(external.Input{Stdin: "{}\n"}); out.Wake != quickPollInterval || out.Failure != "" {
		t.Errorf("an input gives %+v, want a poll after %v", out, quickPollInterval)
	}
	if out := p.Step(external.Input{Uptime: reactionTime}); out.Wake != pollInterval {
		t.Errorf("a later step gives %+v, want a poll at %v", out, pollInterval)
	}
}
