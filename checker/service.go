package checker

import (
	"context"
	"slices"

	"quorumlab/checker/history"
	"quorumlab/checker/property"
	"quorumlab/checker/record"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// CheckService returns the verdict on the linearizability of ops, for a protocol that has a protocols.Service.
func CheckService(ctx context.Context, setup *sim.Setup, ops history.History, options history.Options) Verdict {
	return verdictOf(property.Linearizable, checkService(ctx, setup, ops, options))
}

func checkService(ctx context.Context, setup *sim.Setup, ops history.History, options history.Options) history.Result {
	newModel := func() protocols.Model {
		config := protocols.Config{Nodes: setup.NodeIDs(), Members: slices.Clone(setup.Members), Tick: setup.Tick, Parameters: setup.Parameters}
		return setup.Protocol.Lab.Service.NewModel(config)
	}
	return history.CheckService(ctx, ops, newModel, record.DescribeValue, options)
}
