package stepper

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"

	"quorumlab/checker/nodetrace"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// TraceFile is a trace that a real node has written.
type TraceFile struct {
	// Name is the name of the file, for error messages.
	Name string
	// Data is the content of the file.
	Data []byte
}

// RecordedRun is a run of a real cluster, reconstructed from the traces of its nodes. The user can
// step through it, but cannot change it.
type RecordedRun struct {
	files []TraceFile
	steps []recordedStep
}

// recordedStep is one event from the trace of a real node. The node's outputs, such as messages and
// disk writes, are not stored, because a replay recomputes them.
type recordedStep struct {
	sim.Step
	initialNode protocols.Node // the new node if the step starts one, and otherwise nil
}

// NewRecordedSource prepares the traces of one real cluster's nodes for viewing in the interactive
// debugger. An error wraps the trace reader's error with the name of the file.
func NewRecordedSource(lab *scenarios.Lab, files []TraceFile) (*Source, error) {
	header, err := trace.NewReader(bytes.NewReader(files[0].Data)).Next()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", files[0].Name, err)
	}
	first := header.Live()
	name := "the nodes of " + first.Cluster
	start := first.Started.UTC().Format("2006-01-02 15:04:05 MST")
	title := i18n.New("stepper.source.cluster-title", "Cluster", first.Cluster, "Start", start)
	if len(files) == 1 {
		name = fmt.Sprintf("node %d of %s", first.Self, first.Cluster)
		title = i18n.New("stepper.source.node-title", "Node", first.Self, "Cluster", first.Cluster, "Start", start)
	}
	scenario := &spec.Scenario{Name: name, Runs: []spec.Run{{Name: "recording", Protocol: first.Protocol}}}
	return &Source{Lab: lab, Scenario: scenario, Mutant: header.Mutant, Recorded: &RecordedRun{files: files}, title: title}, nil
}

// execute fills in the steps and verdicts of b, a run shown in the debugger, by replaying and
// checking the traces that real nodes recorded. It returns errRecorded if the user has added an
// action to b, such as a crash, because a recording cannot be changed.
func (r *RecordedRun) execute(ctx context.Context, b *Branch) (*Branch, error) {
	if b.Parent != nil {
		return nil, errRecorded
	}
	sources := make([]nodetrace.Source, len(r.files))
	for i, file := range r.files {
		sources[i] = nodetrace.Source{Name: file.Name, Reader: bytes.NewReader(file.Data)}
	}
	b.Run, b.customReplay = &b.source.Scenario.Runs[0], r.replayStep
	recorder := branchRecorder{branch: b}
	var w *sim.World
	var worldErr error
	report, err := nodetrace.Check(ctx, b.source.Lab.Catalog, b.source.Lab.Monitors, sources, func(run *nodetrace.Run, step *sim.Step) {
		if w == nil {
			if w, worldErr = sim.NewWorld(run.Setup()); worldErr != nil {
				return
			}
			for i := range w.Nodes { // A node without a trace is shown as up, since nothing is known about it.
				w.Nodes[i].Up = !run.HasSource(w.Nodes[i].ID)
			}
			b.snapshots = newSnapshots(w.Clone())
		}
		if worldErr != nil {
			return
		}
		r.steps = append(r.steps, r.newRecordedStep(run, step))
		var result sim.Step
		r.replayStep(w, len(r.steps), &result)
		recorder.Observe(w, &result)
		b.endTime = result.Time
	})
	if err = errors.Join(err, worldErr); err != nil {
		return nil, err
	}
	b.result = &runner.Result{Verdicts: report.Verdicts, Steps: uint64(b.Len())}
	return b, nil
}

// newRecordedStep converts a step from the merged traces of real nodes to the form that the
// debugger stores. A step from the trace of a client program is attributed to no node, because that
// client is not part of the displayed cluster.
func (r *RecordedRun) newRecordedStep(run *nodetrace.Run, step *sim.Step) recordedStep {
	converted := recordedStep{Step: *step}
	converted.Effects = nil
	if step.Node > protocols.MaxNodeID {
		converted.Node, converted.Words = 0, display.PeerName(step.Node)+" hears from the service"
	}
	if _, boots := step.Event.(protocols.Recovered); boots {
		converted.initialNode = run.NewInitialNode(step.Node)
	}
	return converted
}

// replayStep executes the recorded step with the given number in w. It bypasses the simulated
// network and disks, and gives the recorded event directly to the node.
func (r *RecordedRun) replayStep(w *sim.World, number int, result *sim.Step) {
	stored := &r.steps[number-1]
	*result = stored.Step
	w.Now = result.Time
	switch {
	case result.Stopped != 0:
		w.Nodes[result.Stopped-1].Up, w.Nodes[result.Stopped-1].Node = false, nil
	case result.Node != 0:
		cell := &w.Nodes[result.Node-1]
		if stored.initialNode != nil {
			cell.Up, cell.Node = true, w.Setup().Codec.Clone(stored.initialNode).(protocols.Node)
		}
		result.Event = w.Setup().Codec.Clone(result.Event).(protocols.Event) // The node may keep references into the event.
		cell.Node.Step(result.Clock, result.Event, &result.Effects)
	}
}

// save writes to w a copy of the trace file from which this run of a real node was loaded. It
// returns an error if the run was merged from the traces of several nodes.
func (r *RecordedRun) save(w io.Writer) error {
	if len(r.files) > 1 {
		return errors.New("a run of several real nodes cannot be saved as one trace; use the traces in the cluster's folder")
	}
	_, err := w.Write(r.files[0].Data)
	return err
}
