package stepper

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"

	"quorumlab/checker/recorded"
	"quorumlab/protocols"
	"quorumlab/protocols/display"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// TraceFile is the trace that a real node left.
type TraceFile struct {
	Name string // for errors
	Data []byte
}

// RecordedRun is what the nodes of a real cluster did: it cannot be changed.
type RecordedRun struct {
	files []TraceFile
	steps []lived
}

// lived is a step as it came about.
type lived struct {
	sim.Step
	fresh protocols.Node // that begins with it; nil if none does
}

var errLived = errors.New("this is a recording of real nodes, so it cannot be changed")

// NewRecordedSource returns the subject for what one cluster's nodes did, from the traces that they
// left. The error is a *trace.Problem, prefixed with the file's name.
func NewRecordedSource(lab *scenarios.Lab, files []TraceFile) (*Source, error) {
	header, err := trace.NewReader(bytes.NewReader(files[0].Data)).Next()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", files[0].Name, err)
	}
	first := header.Live()
	title := "the nodes of " + first.Cluster
	if len(files) == 1 {
		title = fmt.Sprintf("node %d of %s", first.Self, first.Cluster)
	}
	heading := spec.Heading{Name: title, Title: "what " + title + " did from " + first.Started.UTC().Format("2006-01-02 15:04:05 MST") + " on"}
	scenario := &spec.Scenario{Heading: heading, Runs: []spec.Run{{Name: "life", Title: heading.Title, Protocol: first.Protocol}}}
	return &Source{Lab: lab, Scenario: scenario, Mutant: header.Mutant, Recorded: &RecordedRun{files: files}}, nil
}

// execute re-executes what the nodes did, and judges it.
func (v *RecordedRun) execute(ctx context.Context, l *Branch) (*Branch, error) {
	if l.Parent != nil {
		return nil, errLived
	}
	sources := make([]recorded.Source, len(v.files))
	for i, file := range v.files {
		sources[i] = recorded.Source{Name: file.Name, Reader: bytes.NewReader(file.Data)}
	}
	l.Run, l.again = &l.subject.Scenario.Runs[0], v.again
	watch := recording{line: l}
	var w *sim.World
	var broken error
	report, err := recorded.Check(ctx, l.subject.Lab.Catalog, sources, func(run *recorded.Run, step *sim.Step) {
		if w == nil {
			if w, broken = sim.NewWorld(run.Setup()); broken != nil {
				return
			}
			for i := range w.Nodes { // of those that left nothing nobody knows that they are down
				w.Nodes[i].Up = !run.HasSource(w.Nodes[i].ID)
			}
			l.snapshots = newSnapshots(w.Clone())
		}
		if broken != nil {
			return
		}
		v.steps = append(v.steps, v.step(run, step))
		var made sim.Step
		v.again(w, len(v.steps), &made)
		watch.Observe(w, &made)
		l.until = made.Time
	})
	if err = errors.Join(err, broken); err != nil {
		return nil, err
	}
	l.result = &runner.Result{Verdicts: report.Verdicts, Steps: uint64(l.Len())}
	return l, nil
}

// step records a step. What a client of the service noticed is put into words.
func (v *RecordedRun) step(run *recorded.Run, step *sim.Step) lived {
	kept := lived{Step: *step}
	kept.Effects = nil
	if step.Node > protocols.MaxNodeID {
		kept.Node, kept.Words = 0, display.PeerName(step.Node)+" hears from the service"
	}
	if _, boots := step.Event.(protocols.Recovered); boots {
		kept.fresh = run.NewInitialNode(step.Node)
	}
	return kept
}

// again replays a step, in a world in which only nodes act.
func (v *RecordedRun) again(w *sim.World, number int, made *sim.Step) {
	kept := &v.steps[number-1]
	*made = kept.Step
	w.Now = made.Time
	switch {
	case made.Stopped != 0:
		w.Nodes[made.Stopped-1].Up, w.Nodes[made.Stopped-1].Node = false, nil
	case made.Node != 0:
		cell := &w.Nodes[made.Node-1]
		if kept.fresh != nil {
			cell.Up, cell.Node = true, w.Setup().Codec.Clone(kept.fresh).(protocols.Node)
		}
		made.Event = w.Setup().Codec.Clone(made.Event).(protocols.Event) // the node may keep parts of it
		cell.Node.Step(made.Clock, made.Event, &made.Effects)
	}
}

// save rewrites the trace, if there is just one.
func (v *RecordedRun) save(w io.Writer) error {
	if len(v.files) > 1 {
		return errors.New("each node has its trace already")
	}
	_, err := w.Write(v.files[0].Data)
	return err
}
