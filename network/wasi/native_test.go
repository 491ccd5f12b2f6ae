package wasi

import (
	"errors"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/prometheus/procfs"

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

func TestASuspendedProcessGoesOnAtItsNextStep(t *testing.T) {
	echo, err := exec.LookPath("cat")
	if err != nil {
		t.Skip(err)
	}
	p := nativeProgram(echo).Start(external.Machine{}).(*nativeProcess)
	defer p.Stop()
	p.Suspend()
	deadline := time.Now().Add(time.Minute)
	for isStopped := false; !isStopped; {
		process, err := procfs.NewProc(p.command.Process.Pid)
		if err != nil {
			t.Skip(err) // The system has no /proc.
		}
		stat, _ := process.Stat()
		if isStopped = stat.State == "T"; time.Now().After(deadline) {
			t.Fatalf("the process is in the state %q, want it stopped", stat.State)
		}
	}
	for in := (external.Input{Stdin: "{}\n"}); p.Step(in).Stdout == ""; in = (external.Input{Uptime: in.Uptime + pollInterval}) {
		if time.Now().After(deadline) {
			t.Fatal("the process does not go on")
		}
	}
}

func TestAConfinedNodeReachesOnlyItsOwnFiles(t *testing.T) {
	if !canConfine() {
		t.Skip("this system has no Landlock")
	}
	cluster, shared := t.TempDir(), t.TempDir()
	if err := errors.Join(os.Mkdir(cluster+"/n1", 0o777), os.Mkdir(cluster+"/n2", 0o777), os.WriteFile(cluster+"/n2/log", nil, 0o666)); err != nil {
		t.Fatal(err)
	}
	for script, isAllowed := range map[string]bool{
		"mkdir d && echo x >d/f && mv d/f g && cat g >/dev/null": true,
		"echo x >" + shared + "/f":                               false,
		"echo x >../n2/log":                                      false,
		"cat ../n2/log":                                          false,
	} {
		command := exec.Command("sh", "-c", script)
		command.Dir = cluster + "/n1"
		if err := startConfined(command); err != nil {
			t.Fatal(err)
		}
		if err := command.Wait(); (err == nil) != isAllowed {
			t.Errorf("%s ends with %v", script, err)
		}
	}
}
