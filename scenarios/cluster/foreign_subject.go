package cluster

import (
	"quorumlab/protocols"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// foreignSubject is a server that is tested from outside. The subject that its scenario names gives only the workload.
type foreignSubject struct {
	runner.Subject
	findsLeader, drawsCrashes bool
}

func (s foreignSubject) Capabilities(run *spec.Run) spec.Capabilities {
	can := s.Subject.Capabilities(run)
	can.IsRemote, can.FindsLeader, can.DrawsCrashes = true, s.findsLeader, s.drawsCrashes
	can.NeedsAllNodes = true // It need not fail over.
	can.HasFiles, can.EndsAtRecovery = false, false
	return can
}

// Fit makes a crash a plain kill. A disk can only be lost, and the leadership cannot be transferred.
func (foreignSubject) Fit(_ *spec.Run, fault spec.Action) spec.Action {
	switch f := fault.(type) {
	case spec.DiskFault:
		if !f.Lost {
			return nil
		}
	case spec.Handover:
		return nil
	case spec.Crash:
		return spec.Crash{Node: f.Node, Keep: spec.KeepAll, For: f.For}
	}
	return fault
}

// Host starts no program, because the backend has a client program for the requests.
func (s foreignSubject) Host(run *spec.Run, setup *sim.Setup, _ runner.Options) (runner.Host, error) {
	if run.Capabilities().IsOpaque {
		setup.Protocol.New = func(protocols.Config) (protocols.Node, error) { return runner.RemoteNode{}, nil }
	}
	return runner.NoHost{}, nil
}
