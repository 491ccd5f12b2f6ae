package runner

import (
	"cmp"
	"io/fs"
	"slices"
	"time"

	"quorumlab/checker/record"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/registry"
	"quorumlab/scenarios/internal/plan"
	"quorumlab/scenarios/internal/search"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// A Kit is what one product adds to the engine, which knows no protocol itself. Every field is optional.
type Kit struct {
	Catalog registry.Catalog
	// IsBuiltin is true if tests call Runner.Validate for the protocols, and their step rules catch the first wrong step.
	IsBuiltin bool
	// Scenarios holds files NAME.yaml.
	Scenarios fs.FS
	Monitors  []record.MonitorDefinition
	Outliners []plan.Outliner

	// Of the following, a runner takes those of the last kit that has them.

	Specification *search.Specification
	Applications  *Applications
	// Programs must be a Subject too.
	Programs spec.ProgramHost
}

// Applications are nodes that use a cluster as a service, such as the users of a lock.
type Applications struct {
	// Names holds the keys of a scenario's section `applications`.
	Names []string
	// Properties names those that applications can violate without any client.
	Properties []string
	Invariants []protocols.Invariant
	Types      protocols.Types
	// Add returns a protocol with the nodes of service, and the given number of nodes of each application.
	Add func(service protocols.Protocol, counts map[string]int) protocols.Protocol
	// Standalone holds the applications that a scenario may name as its protocol. All of its nodes then run them.
	Standalone []protocols.Protocol
	// Users gives the applications of a model of a service that does nothing unless it is used.
	Users    map[string]int
	NewMeter func() ApplicationMeter
	// Actions counts what the applications have chosen to do in a run. selecting returns the parameters
	// with which they take only the actions with the given indexes, which are roughly in the order of time.
	Actions func(*sim.World) (count int, selecting func(indexes []int) map[string]string)
}

// An ApplicationMeter adds what the applications of one run do to its log.
type ApplicationMeter interface {
	sim.Observer
	// ObserveNote returns a line for the log, or the zero Message.
	ObserveNote(*sim.World, *sim.Step, *protocols.Note) i18n.Message
	Summary(end time.Duration) []Event
}

// Protocols returns all that a scenario may name as its protocol.
func (k *Kit) Protocols() []protocols.Protocol {
	return slices.Concat(k.Catalog.Protocols, cmp.Or(k.Applications, &Applications{}).Standalone)
}

// ApplicationActions is Applications.Actions for a run that has ended.
func (r *Runner) ApplicationActions(result *Result) (count int, selecting func(indexes []int) map[string]string) {
	if len(result.Run.Applications) == 0 {
		return 0, nil
	}
	return r.Applications.Actions(result.World)
}
