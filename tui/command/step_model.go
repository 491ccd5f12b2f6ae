package command

import (
	"fmt"
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/scenarios/timeline"
)

// This file holds the parts of `step` for models and real nodes.

// stepByName opens a scenario or, if none has that name, a model.
func (l *lab) stepByName(argument string, flags stepFlags) (*stepped, error) {
	if !slices.Contains(l.Names(), argument) && slices.Contains(l.checkedNames(), argument) {
		set, err := parameters(flags.sets)
		if err != nil {
			return nil, err
		}
		return l.stepModel(argument, &explore.Trace{
			Check: explore.TraceVersion, Model: argument, Parameters: set, Mutant: flags.mutant, Steps: []string{},
		})
	}
	scenario, err := l.single(argument, &flags.played)
	if err != nil {
		return nil, err
	}
	return &stepped{subject: &timeline.Subject{Lab: l.Lab, Scenario: scenario, Seed: flags.seed, Mutant: flags.mutant}}, nil
}

// stepModel opens a run of a model.
func (l *lab) stepModel(name string, t *explore.Trace) (*stepped, error) {
	model, err := l.modelOf(name, t)
	if err != nil {
		return nil, err
	}
	subject, err := timeline.NewChecked(l.Lab, model, t)
	if err != nil {
		return nil, internal(fmt.Errorf("%s: %w", name, err))
	}
	return &stepped{subject: subject}, nil
}

// modelOf builds a trace's model, and completes the trace's parameters.
func (l *lab) modelOf(name string, t *explore.Trace) (explore.Model, error) {
	var entry *explore.Entry
	var err error
	if document := t.Parameters["scenario"]; document != "" {
		entry, err = l.AroundDocument(document, t.Parameters["run"], t.Mutant)
	} else {
		entry, err = l.checkedEntry(t.Model, t.Mutant)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	model, values, err := entry.Make(t.Parameters)
	if err != nil {
		return nil, wrongModel(name+":", err)
	}
	t.Parameters = values
	return model, nil
}

// openLives opens what the nodes of one cluster did.
func (l *lab) openLives(files ...timeline.File) (*stepped, error) {
	subject, err := timeline.NewLived(l.Lab, files)
	if err != nil {
		return nil, err
	}
	return &stepped{subject: subject}, nil
}
