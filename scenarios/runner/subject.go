package runner

import (
	"quorumlab/checker"
	"quorumlab/checker/record"
	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// A Subject is a spec.Subject that can be executed.
type Subject interface {
	spec.Subject
	// Command returns what a client sends for an operation.
	Command(*spec.Run, *spec.Operation) protocols.Command
	// Expect adds what the subject's workload demands.
	Expect(*spec.Run, *checker.Expectations)
	// Open returns an error if the subject's code is not at hand.
	Open(*spec.Run) error
	// Host changes setup so that it builds the subject's nodes.
	Host(run *spec.Run, setup *sim.Setup, options Options) (Host, error)
}

// A Host holds what a subject needs during one execution.
type Host interface {
	// Watch adds its observers to a simulated run.
	Watch(*sim.Simulator)
	// Stop frees everything when the run has ended.
	Stop()
	// Report adds its findings to those of the recorder.
	Report(*record.Recording) (transcript any)
}

// SubjectOf returns what a run tests.
func SubjectOf(run *spec.Run) Subject {
	if run.Subject == nil {
		return goProtocol{}
	}
	return run.Subject.(Subject)
}

type goProtocol struct{ spec.GoProtocol }

func (goProtocol) Command(run *spec.Run, o *spec.Operation) protocols.Command {
	if run.Service != nil {
		return serviceRequest(run.Service, o)
	}
	return kvCommand(o)
}

func (goProtocol) Expect(*spec.Run, *checker.Expectations) {}

func (goProtocol) Open(*spec.Run) error { return nil }

func (goProtocol) Host(*spec.Run, *sim.Setup, Options) (Host, error) { return NoHost{}, nil }

// NoHost is the Host of a subject that needs none.
type NoHost struct{}

func (NoHost) Watch(*sim.Simulator)         {}
func (NoHost) Stop()                        {}
func (NoHost) Report(*record.Recording) any { return nil }

// NodeNames returns the names of all nodes of a run, with those that its subject adds.
func NodeNames(run *spec.Run) []string {
	return append(run.Cluster.Names(), run.Capabilities().ExtraNodes...)
}
