// Package builtin assembles the lab of the built-in protocols, and says where each of its properties can be checked.
package builtin

import (
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/record"
	"quorumlab/checker/refine"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/support/registry"
	"quorumlab/scenarios"
	"quorumlab/scenarios/applications"
	"quorumlab/scenarios/internal/search"
	"quorumlab/scenarios/library"
	"quorumlab/scenarios/runner"
)

// Kit returns the catalogue of protocols, with its scenarios and Zab's specification.
func Kit() runner.Kit {
	return runner.Kit{
		Catalog: catalog.All(), IsBuiltin: true, Scenarios: library.Files, Monitors: []record.MonitorDefinition{refine.Specification()},
		Specification: &search.Specification{
			Property: refine.Property, Protocols: refine.Protocols(), Types: refine.Types(),
			New: func(id protocols.NodeID, config *nodes.Config) nodes.Spec {
				return refine.NewServer(id, len(config.Names), config.Members)
			},
		},
	}
}

// Kits returns those of the catalogue, of the applications, and of a user's protocols.
func Kits(own ...protocols.Protocol) []runner.Kit {
	return []runner.Kit{Kit(), applications.Kit(), {Catalog: registry.Of(own...)}}
}

// NewLab returns a lab with Kits. It returns an error if the description of a user's protocol is incomplete, or its name is taken.
func NewLab(own ...protocols.Protocol) (*scenarios.Lab, error) { return scenarios.New(Kits(own...)...) }
