package external

import (
	"bytes"
	"encoding/json"
	"time"
)

// NativeProgram is a Program whose processes are not deterministic, and have no simulated disk.
type NativeProgram interface {
	Program
	// IsNative is a marker method and is never called.
	IsNative()
}

// Transcript holds what the processes of a NativeProgram have done in one run. It is itself a Program, which does the
// same again, so that the run can be replayed.
type Transcript struct {
	// Version is the version of the JSON format. It comes first, so that IsTranscript can find it.
	Version int `json:"quorumlab-transcript"`
	// Processes holds the steps of each process by its Machine.Seed.
	Processes map[uint64][]transcribedStep `json:"processes"`
}

// transcribedStep is an Output, with a hash of the Input that caused it. Its texts are bytes because they need not be UTF-8.
type transcribedStep struct {
	Input   uint64        `json:"input"`
	Stdout  []byte        `json:"stdout,omitempty"`
	Stderr  []byte        `json:"stderr,omitempty"`
	Wake    time.Duration `json:"wake"`
	Failure string        `json:"failure,omitempty"`
}

// NewTranscript returns an empty Transcript.
func NewTranscript() *Transcript {
	return &Transcript{Version: 1, Processes: map[uint64][]transcribedStep{}}
}

// IsTranscript reports whether the content of a file begins like a Transcript in JSON.
func IsTranscript(content []byte) bool {
	return bytes.HasPrefix(content, []byte(`{"quorumlab-transcript":1,`))
}

// ParseTranscript decodes a Transcript from JSON.
func ParseTranscript(content []byte) (*Transcript, error) {
	t := new(Transcript)
	return t, json.Unmarshal(content, t)
}

func hashOfInput(in Input) uint64 { return uint64(hashAfter(0, in.Clock, in.Uptime, in.Stdin)) }

// add records a step of the process that runs on a machine.
func (t *Transcript) add(m Machine, in Input, out Output) {
	step := transcribedStep{Input: hashOfInput(in), Stdout: []byte(out.Stdout), Stderr: []byte(out.Stderr), Wake: out.Wake, Failure: out.Failure}
	t.Processes[m.Seed] = append(t.Processes[m.Seed], step)
}

// Start implements Program.
func (t *Transcript) Start(m Machine) Process { return &transcribedProcess{t.Processes[m.Seed]} }

// transcribedProcess repeats the steps of one process.
type transcribedProcess struct{ steps []transcribedStep }

// Step returns the next output, or a failure if the input is not the one that caused it.
func (p *transcribedProcess) Step(in Input) Output {
	if len(p.steps) == 0 || p.steps[0].Input != hashOfInput(in) {
		return Output{Failure: "is the transcript of a native program, which cannot follow a change of its run"}
	}
	step := p.steps[0]
	p.steps = p.steps[1:]
	return Output{Stdout: string(step.Stdout), Stderr: string(step.Stderr), Wake: step.Wake, Failure: step.Failure}
}

// Stop does nothing.
func (*transcribedProcess) Stop() {}
