package runner

import (
	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// CheckPlan says what `check` explores for one protocol, and which known bugs that finds.
type CheckPlan struct {
	// Models lists the models of the default check.
	Models []PlannedModel
	// DeepModels lists those that --deep adds.
	DeepModels []PlannedModel
	// Mutants lists the protocol's known bugs. Check.DefaultModel names the one of Models that finds a bug,
	// as `check --mutant all` verifies. If it is "", the bug is beyond the default check. If
	// Check.SkipReason is set too, it is beyond the model checker.
	Mutants []protocols.Mutant
}

// PlannedModel describes one model of a CheckPlan.
type PlannedModel struct {
	protocols.CheckModel
	// Settings holds the values of all settings, including the protocol's parameters.
	Settings explore.Values
	// Description says in words which runs the model has, and what is not checked in them.
	Description []i18n.Message
	// Properties lists what is checked.
	Properties []explore.Property
}

// CheckPlan describes the models of the named protocol without searching them.
func (r *Runner) CheckPlan(name string) (*CheckPlan, error) {
	protocol, err := r.Catalog.Lookup(name)
	if err != nil {
		return nil, err
	}
	definition, err := r.protocolModel(protocol, protocols.Mutant{})
	if err != nil {
		return nil, err
	}
	var models []PlannedModel
	for _, planned := range protocol.Lab.AllCheckModels() {
		model, settings, err := definition.Build(protocols.ParseSettings(planned.Bounds))
		if err != nil {
			return nil, err
		}
		models = append(models, PlannedModel{planned, settings, model.(*nodes.Model).Bounds(), model.Properties()})
	}
	count := len(protocol.Lab.CheckModels)
	return &CheckPlan{Models: models[:count:count], DeepModels: models[count:], Mutants: r.MutantsOf(name)}, nil
}
