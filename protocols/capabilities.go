package protocols

import (
	"slices"
	"time"
)

// Capabilities is the lab's one account of what a configuration of a protocol can do. Sweeps, property tests, the model
// checker and runs on real processes ask for nothing beyond it. It follows from the Protocol, and assumes the least: a
// protocol that declares nothing has none of the capabilities below, and must tolerate only the faults of the
// asynchronous model in which nodes crash and recover with their disks.
type Capabilities struct {
	// Sessions is true if a request is executed at most once, however often its client sends it. Otherwise a client
	// repeats only a request that a node has refused. It needs a node that is a ResultCache, or Protocol.SupportsRetries.
	Sessions bool
	// Transactions is true if clients may send commands on several keys. It needs a ResultCache, or Protocol.Sharded.
	Transactions bool
	// InitialValues is true if the nodes start from Config.Machine. It needs a node that is a Replica, or Protocol.SupportsInitialValues.
	InitialValues bool
	// Forwarding is true if every node serves requests, also one without a vote. Otherwise a node may answer NotLeader, and
	// one without a vote owes nothing. It needs Guarantees.ForwardsRequests.
	Forwarding bool
	// SilentReferrals is true if a node other than the leader may ignore a request, so that a client must try the others by
	// itself. It needs Guarantees.ServesOnlyAtLeader.
	SilentReferrals bool
	// Convergence is true if idle replicas become equal. It needs a Replica, and a leader or "convergence" in Guarantees.Extra.
	Convergence bool
	// MemberChanges is true if clients may send Reconfigure. It needs Protocol.SupportsReconfigure. Progress after a change
	// is checked only with the note MembershipChanged.
	MemberChanges bool
	// DiskRepair is true if a node recovers what its disk has lost. It needs a node that is Repairable.
	DiskRepair bool
	// DiskLoss is true if disks may be damaged or replaced. It needs DiskRepair, or the note Halted.
	DiskLoss bool
	// Notes lists the kinds of note that the nodes emit. They are those of Protocol.Notes.
	Notes []NoteKind

	guarantees Guarantees
}

// Capabilities returns what a cluster with the given configuration can do. It looks for the optional interfaces among
// p.Types, and creates no node.
func (p Protocol) Capabilities(config Config) Capabilities {
	c := Capabilities{Notes: p.Notes(), MemberChanges: p.SupportsReconfigure}
	if p.Lab.Guarantees != nil {
		c.guarantees = p.Lab.Guarantees(config)
	}
	values := p.Types.Values()
	hasCache, isReplica := slices.ContainsFunc(values, is[ResultCache]), slices.ContainsFunc(values, is[Replica])
	c.Sessions = hasCache || p.SupportsRetries
	c.Transactions = hasCache || p.Sharded
	c.InitialValues = isReplica || p.SupportsInitialValues
	c.Forwarding = c.guarantees.ForwardsRequests
	c.SilentReferrals = c.guarantees.ServesOnlyAtLeader
	c.Convergence = isReplica && !p.Sharded && (c.Emits(Leading) || slices.Contains(c.guarantees.Extra, "convergence"))
	c.DiskRepair = slices.ContainsFunc(values, is[Repairable])
	c.DiskLoss = c.DiskRepair || c.Emits(Halted)
	return c
}

func is[T any](value any) bool {
	_, ok := value.(T)
	return ok
}

// DefaultConfig describes the first of three nodes with the default parameters, and without a state machine.
func (p Protocol) DefaultConfig() Config {
	parameters, _ := ParameterValues(p, nil) // Only a given value can be wrong.
	return Config{Self: 1, Nodes: []NodeID{1, 2, 3}, Tick: time.Second, Parameters: parameters}
}

// DefaultCapabilities returns the Capabilities of the DefaultConfig.
func (p Protocol) DefaultCapabilities() Capabilities { return p.Capabilities(p.DefaultConfig()) }

// Emits reports whether the nodes emit all the given kinds of note.
func (c Capabilities) Emits(kinds ...NoteKind) bool {
	return !slices.ContainsFunc(kinds, func(kind NoteKind) bool { return !slices.Contains(c.Notes, kind) })
}

// Tolerates reports whether the lab may inject a kind of fault without being asked to. The kind has the name that scenarios use.
func (c Capabilities) Tolerates(fault string) bool {
	switch {
	case c.guarantees.LimitsFaults() && !slices.Contains(c.guarantees.ToleratedFaults, fault):
		return false
	case fault == "membership", fault == "handover":
		return c.MemberChanges
	case fault == "clock":
		return !c.guarantees.NeedsClocks
	}
	return true
}

// Waives reports whether the configuration does not promise the named property.
func (c Capabilities) Waives(property string) bool {
	return slices.Contains(c.guarantees.Waived, property)
}
