package runner

import (
	"context"
	"fmt"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
)

// Exhibit is the result of exploring a mutant's world, with and without the mutant.
type Exhibit struct {
	Mutant     string            `json:"mutant"`
	Protocol   string            `json:"protocol"`
	Parameters map[string]string `json:"parameters,omitempty"` // that differ from the defaults
	Breaks     string            `json:"breaks,omitempty"`
	// Bound ended the search before anything broke.
	Bound string `json:"bound,omitempty"`
	// Length is that of the run, from where exploration begins.
	Length    int     `json:"length,omitempty"`
	Distinct  uint64  `json:"distinct,omitempty"`
	Generated uint64  `json:"generated,omitempty"`
	Seconds   float64 `json:"seconds,omitempty"`
	Twin      *Twin   `json:"twin,omitempty"`
}

// Twin is the same world without the mutant.
type Twin struct {
	Distinct  uint64   `json:"distinct"`
	Generated uint64   `json:"generated"`
	Depth     int      `json:"depth"`
	Seconds   float64  `json:"seconds"`
	Complete  bool     `json:"complete"`
	Broken    []string `json:"broken"`
}

// Verdict judges whether the mutant is found and its twin is sound; it is unknown if only a
// bound was in the way.
func (e *Exhibit) Verdict() verdict.Status {
	switch {
	case e.Breaks != "" && len(e.Twin.Broken) == 0:
		return verdict.Holds
	case e.Bound == "" || len(e.Twin.Broken) > 0:
		return verdict.Violated
	}
	return verdict.Unknown
}

// twinStatesMax bounds the states of a twin, unless the options do.
const twinStatesMax = 5_000_000

// Exhibit explores a mutant's world until the mutant breaks something, then the same world
// without it, unless that result is cached in twins, which it updates. The error is the
// context's, or an internal one: a run that the simulator cannot reproduce.
func (l *Runner) Exhibit(ctx context.Context, m *protocols.Mutant, options explore.Options, twins map[string]*Twin) (*Exhibit, error) {
	e := &Exhibit{Mutant: m.Name, Protocol: m.CheckedProtocol(), Parameters: m.Check.Bounds}
	options.Stop = true
	model, result, err := l.exploreMutant(ctx, m, m.Wrap, options)
	if err != nil {
		return nil, err
	}
	e.Distinct, e.Generated, e.Seconds = result.Distinct, result.Generated, result.Elapsed.Seconds()
	for _, f := range result.Findings {
		if f.Verdict == verdict.Violated && (e.Breaks == "" || f.Property.Name == m.Check.Violates) {
			e.Breaks, e.Length = f.Property.Name, len(f.Path.Steps)
		}
	}
	if e.Breaks == "" {
		e.Bound = string(result.Bound)
	}
	if err := Remake(model, result); err != nil {
		return nil, err
	}
	same := fmt.Sprint(m.CheckedProtocol(), m.Check.Bounds, m.Check.Scenario)
	if e.Twin = twins[same]; e.Twin != nil {
		return e, nil
	}
	if options.Stop = false; options.StatesMax == 0 {
		options.StatesMax = twinStatesMax
	}
	if _, result, err = l.exploreMutant(ctx, m, nil, options); err != nil {
		return nil, err
	}
	e.Twin = &Twin{
		Distinct: result.Distinct, Generated: result.Generated, Depth: result.Depth, Seconds: result.Elapsed.Seconds(),
		Complete: result.Complete(), Broken: result.BrokenNames(),
	}
	twins[same] = e.Twin
	return e, nil
}

// exploreMutant explores the world that shows a mutant, with all nodes wrapped or not.
func (l *Runner) exploreMutant(
	ctx context.Context, m *protocols.Mutant, wrap func(protocols.Node) protocols.Node, options explore.Options,
) (explore.Model, *explore.Result, error) {
	protocol, err := l.Catalog.Lookup(m.CheckedProtocol())
	if err != nil {
		return nil, nil, err
	}
	planted := *m
planted.Wrap = wrap
	entry, err := l.protocolModel(protocol, planted)
	if err != nil {
		return nil, nil, err
	}
	model, _, err := entry.Make(nil)
	if err != nil {
		return nil, nil, err
	}
	result, err := explore.Run(ctx, model, options)
	if err == nil && result.Bound == explore.Interrupted {
		err = ctx.Err()
	}
	return model, result, err
}

// Remake has the simulator reproduce the runs found in a model of real nodes: it must show
// whatever a world shows.
func Remake(model explore.Model, r *explore.Result) error {
	w, ok := model.(*nodes.Model)
	if !ok {
		return nil
	}
	for _, f := range r.Findings {
		if f.Path == nil {
			continue
		}
		if err := w.Replay(f.Path); err != nil {
			return fmt.Errorf("the run that shows %s: %w", f.Property.Name, err)
		}
	}
	return nil
}
