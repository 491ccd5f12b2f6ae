// Package programs lets the lab test nodes that are external programs, as Maelstrom does. One of them is the real server.
// The folders below it hold Maelstrom's command line, the assignments, and the templates of nodes.
package programs

import (
	"slices"

	"quorumlab/checker/history/workloads"
	"quorumlab/network/server/simulated/realserver"
	"quorumlab/network/wasi"
	"quorumlab/protocols"
	"quorumlab/protocols/external"
	"quorumlab/protocols/support/guest"
	"quorumlab/protocols/support/maelstrom"
	"quorumlab/protocols/support/nodestate"
	"quorumlab/protocols/support/registry"
	"quorumlab/scenarios/internal/plan"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

// Kit returns the kit that hosts programs. It calls open to load one from its path.
func Kit(open func(path string) (external.Program, error)) runner.Kit {
	return runner.Kit{
		Catalog:  registry.Catalog{OtherTypes: realserver.Description().Types},
		Programs: &subject{open: open}, Outliners: []plan.Outliner{serverOutliner()},
	}
}

// NewRuntime returns what loads programs, with a cache of compiled WebAssembly in the user's folder.
func NewRuntime() *wasi.Host {
	return &wasi.Host{Builtins: map[string]string{realserver.Program: realserver.Package}, Cache: wasi.DefaultCache()}
}

// subject implements runner.Subject and spec.ProgramHost.
type subject struct {
	open func(path string) (external.Program, error)
}

func (*subject) Capabilities(run *spec.Run) spec.Capabilities {
	p, isBuiltin := run.Program, guest.IsBuiltin(run.Program.Path)
	can := spec.Capabilities{
		IsOpaque: true, ReportsLog: p.Raft || isBuiltin, IsSlow: true, IsPreemptible: true,
		LacksDisk: !p.Disk, HasFiles: p.Disk, HasFixedMembers: !p.Reconfigure && !isBuiltin,
		NeedsQuietStart: true, NeedsAllNodes: !p.Majority, NeedsSingleDelivery: true, DropsAtPartitions: !p.Streams,
		HasOwnWorkload: true, EndsAtRecovery: p.Raft, ExtraNodes: []string{maelstrom.ServicesName},
	}
	if p.TimeLimit > 0 && workloads.ByName(p.Workload).FinalRequests != nil { // Later gossip would only add to the messages per operation.
		can.FinalRequestLead = p.FinalRequestLead()
	}
	if !isBuiltin {
		can.File = p.Path
	}
	return can
}

// Fit also leaves out the replacement of a disk, which few programs claim to survive.
func (*subject) Fit(run *spec.Run, fault spec.Action) spec.Action {
	if f, isDisk := fault.(spec.DiskFault); isDisk && (f.ReplacesDisk() || !run.Program.Supports(f)) {
		return nil
	}
	return run.Program.EffectiveFault(fault)
}

func (*subject) Builtin(path string) *spec.BuiltinProgram {
	if path != realserver.Program {
		return nil
	}
	return &spec.BuiltinProgram{
		Protocols: realserver.ProtocolNames(),
		Keys:      func(protocol string) []string { return (&realserver.Settings{Protocol: protocol}).Keys() },
		Configure: func(given map[string]string, nodes []protocols.NodeID) (protocols.Protocol, protocols.Config, error) {
			settings, err := realserver.ParseSettings(given)
			if err != nil {
				return protocols.Protocol{}, protocols.Config{}, err
			}
			return settings.NewProtocol(), settings.Config(nodes), nil
		},
	}
}

func (*subject) Describe(p *spec.Program, cluster *spec.Cluster) protocols.Protocol {
	protocol := external.Description()
	if p.Path == realserver.Program {
		protocol = realserver.Description()
	}
	if p.Streams {
		protocol.Links = protocols.Stream
	}
	lab := &protocol.Lab
	if p.Consensus {
		lab.OtherNotes = append(lab.OtherNotes, protocols.Leading, protocols.Delivered, protocols.Restored)
	}
	switch voters := max(1, len(cluster.Nodes)); { // While a file is decoded, the cluster may be still to come.
	case p.Raft:
		if p.Reconfigure {
			voters = 0
		}
		lab.Invariants = slices.Concat(lab.Invariants, []protocols.Invariant{nodestate.ElectionSafety(), external.NodeRules()}, nodestate.RaftInvariants(voters))
		lab.OtherNotes = append(lab.OtherNotes, external.RuleBroken, external.Compacted)
	case p.PresumesLeader(): // It need not report its state, and these then hold without having been exercised.
		lab.Invariants = slices.Concat(lab.Invariants, []protocols.Invariant{nodestate.ElectionSafety(), nodestate.VoteRules(voters)}, nodestate.RaftInvariants(voters))
		lab.Milestones = append(lab.Milestones, protocols.Milestones(guest.PresumedLeader)...)
	case p.Consensus:
		lab.Invariants = append(lab.Invariants, protocols.StandardInvariants("one-leader-an-epoch", "prefix")...)
	}
	if p.Raft { // The course's Raft does not forward commands.
		lab.Guarantees = func(protocols.Config) protocols.Guarantees { return protocols.Guarantees{ServesOnlyAtLeader: true} }
	}
	if p.Majority {
		lab.CanProgress = nil
	}
	if p.Reconfigure {
		protocol.SupportsLearners, protocol.SupportsReconfigure = true, true
		lab.OtherNotes = append(lab.OtherNotes, protocols.MembershipChanged)
	}
	return protocol
}
