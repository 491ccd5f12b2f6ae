package checker

import (
	"context"
	"fmt"
	"slices"

	"quorumlab/checker/history"
	"quorumlab/checker/property"
	"quorumlab/protocols"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// CheckService returns the verdict on the linearizability of ops, for a protocol that has a protocols.Service.
func CheckService(ctx context.Context, setup *sim.Setup, ops history.History, options history.Options) Verdict {
	return verdictOf(property.Linearizable, checkService(ctx, setup, ops, options))
}

func checkService(ctx context.Context, setup *sim.Setup, ops history.History, options history.Options) history.Result {
	newModel := func() protocols.Model {
		config := protocols.Config{Members: slices.Clone(setup.Members), Tick: setup.Tick, Parameters: setup.Parameters}
		for i := range setup.Names {
			config.Nodes = append(config.Nodes, protocols.NodeID(i+1))
		}
		return setup.Protocol.Lab.Service.NewModel(config)
	}
	return history.CheckService(ctx, ops, newModel, describeValue, options)
}

// describeValue formats a request to a protocols.Service, or its result. Nodes and clients have their default names.
func describeValue(value any) string {
	narrator := narrate.Narrator{
		NodeName:   func(id protocols.NodeID) string { return fmt.Sprint("n", id) },
		ClientName: func(id protocols.ClientID) string { return fmt.Sprint("c", id) },
	}
	return narrator.Value(value)
}
