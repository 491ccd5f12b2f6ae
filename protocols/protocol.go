package protocols

import (
	"fmt"
	"io/fs"
	"slices"
	"time"
)

// Protocol describes a protocol to the simulator, the model checker and the server, none of which
// knows any protocol by name.
type Protocol struct {
	// Name identifies the protocol in scenarios and on the command line, such as "raft".
	Name string
	// Summary describes the protocol in one line.
	Summary string
	// Links is the kind of link that the protocol requires between its nodes.
	Links LinkKind
	// Types names every type that the protocol uses as a Node, Message, Record or Note.Value.
	Types Types
	// New creates a node, whose first event will be Recovered. If a parameter is invalid, the
	// error is a *ParameterError. The error does not name the protocol.
	New func(Config) (Node, error)

	// The remaining fields are optional.

	// Parameters lists the parameters that Config.Parameters may hold.
	Parameters []Parameter
	// NewMachine creates the state machine, with initial values for some keys. It is set only by a
	// protocol that needs a particular kind of state machine. If it is nil, the caller chooses one.
	NewMachine func(initial map[string]string) StateMachine
	// SupportsRetries is true if the nodes execute a request only once, however often its client sends it. A protocol
	// whose node is a ResultCache need not say so.
	SupportsRetries bool
	// SupportsInitialValues is true if the nodes start from the keys in Config.Machine. A protocol whose node is a Replica
	// need not say so.
	SupportsInitialValues bool
	// SupportsLearners is true if the nodes obey Config.Members, so that some may have no vote.
	SupportsLearners bool
	// SupportsReconfigure is true if clients can change the voters with Reconfigure.
	SupportsReconfigure bool
	// SupportsNewNodes is true if a node also works with peers that are not in Config.Nodes, and
	// replicates Reconfigure.Addresses and Reconfigure.Context together with the members.
	SupportsNewNodes bool
	// Sharded is true if each key is stored on one node only, so that every node is needed.
	Sharded bool
	// ComparesClocks is true if nodes compare readings of each other's clocks. A real node's clock is then set
	// to the wall-clock time at its start. Otherwise it counts from an arbitrary moment.
	ComparesClocks bool
	// Timeouts names the parameters that set how long nodes wait for each other.
	Timeouts Timeouts
	// ServerDefaults overrides, by parameter name, the defaults of timeouts and limits on a real
	// cluster, where an fsync can take half a second and a client may be hostile. It also replaces a default
	// that is unsafe on a real network. All other
	// parameters have the same defaults in the simulator and on a server.
	ServerDefaults map[string]string
	// LabOnly explains why the protocol can only be simulated and model-checked, and cannot run on
	// a real cluster. It is "" if it can.
	LabOnly string
	// Lab holds the information about the protocol that is needed only for simulating, checking and
	// comparing it, and not by a real server.
	Lab Lab
}

// Lab holds what the simulator, the model checker and the reports need in order to test and present
// a protocol, such as its invariants. A real server reads none of it, and every field is optional.
type Lab struct {
	// Invariants are the properties that every run of the protocol must have.
	Invariants []Invariant
	// Goals are states of the cluster that some runs should reach.
	Goals []Goal
	// Service, if not nil, replaces the key-value store as that which the clients use. Such a protocol is only
	// simulated and model-checked.
	Service *Service
	// Milestones are the protocol events that must each occur at least once when a scenario is run
	// with many random seeds. If one is missing, those runs have left a phase or a recovery path of
	// the protocol untested.
	Milestones []Milestone
	// OtherNotes are the kinds of event that nodes report besides those in Milestones.
	OtherNotes []NoteKind
	// Mutants are known bugs that can be planted in the protocol, and that the checkers must be
	// able to find. See package mutant.
	Mutants []Mutant
	// Scenarios holds files called NAME.yaml, which are added to the library of scenarios.
	Scenarios fs.FS
	// CheckBounds holds the model checker's default limits for this protocol, such as the number of
	// crashes, by the names that `check --set` takes. If it is nil, `check` raises its own as far as it can.
	CheckBounds map[string]string
	// CheckModels are small models that differ in kind, such as one with crashes and one with
	// membership changes. If there are any, `check PROTOCOL` explores each of them instead of one
	// model with all of CheckBounds, whose size is the product of theirs. Together they should
	// take less than a minute.
	CheckModels []CheckModel
	// DeepCheckModels are larger models, which `check PROTOCOL --deep` explores after CheckModels.
	DeepCheckModels []CheckModel
	// Variants are the configurations that `report` compares with other protocols. If it is
	// nil, the report uses the default parameters.
	Variants []Variant
	// Settings names the parameters that the playground's menus offer. One without Choices is a number of nodes.
	Settings []string
	// LacksTransfers is true if the nodes refuse commands on several keys, so that the playground does not offer them.
	LacksTransfers bool
	// Resize changes the parameters that depend on the number of nodes, so that they suit a playground of that size.
	Resize func(parameters map[string]string, nodes int)
	// SummaryFields selects the fields of a node that the interactive debugger shows first. Each
	// entry is a caption and the path of a field or method: "epoch=CurrentEpoch", "last
	// zxid=History.Last()".
	SummaryFields []string
	// Blackboard says how students ask questions about the protocol. If it is nil, they cannot.
	Blackboard *Blackboard
	// Applications is the number of nodes that simulate client applications, such as lock users,
	// instead of running the protocol. They have the highest node IDs.
	Applications int
	// CanProgress reports whether the protocol serves clients when only the nodes in healthy are up
	// and connected. Those are always a majority of members. If CanProgress is nil, every majority
	// suffices.
	CanProgress func(parameters map[string]string, members, healthy []NodeID) bool
	// LeadsWithoutQuorum is true if a node can become the leader, or stay it, without a majority.
	LeadsWithoutQuorum bool
	// NeedsAllToStart is true if progress needs all servers, also those without a vote, until each has
	// reported the note Started once.
	NeedsAllToStart bool
	// MaxWaitingRequests, if not 0, is the number of clients' requests that may wait at a server. It refuses
	// further ones with Busy, except those of an operator.
	MaxWaitingRequests int
	// MayDropNonVoters reports whether a node without a vote may be no member at all, and so need make no
	// progress. If it is nil, such a node is a learner, provided that the protocol forwards requests.
	MayDropNonVoters func(parameters map[string]string) bool
	// CanRepair reports whether the nodes can recover the data that their disks lost. running lists
	// the members that are up and connected, and intact those that have lost nothing. If CanRepair
	// is nil, recovery is possible whenever the intact members could serve clients by themselves.
	CanRepair func(parameters map[string]string, members, running, intact []NodeID) bool
	// SettleTicks returns the number of ticks within which the nodes finish all pending work
	// after the last fault has ended. If it is nil, the checker uses its default.
	SettleTicks func(parameters map[string]string) int

	// The remaining fields guide the runs that `sweep PROTOCOL` generates.

	// Combinations is for a protocol that wraps another one, and holds the same wrapper around further protocols
	// of the catalog. Scenarios can name them, and a sweep of the protocol includes them, but no list shows them.
	Combinations []Protocol
	// SweepValues lists, by parameter name, the values that generated runs draw from, separated by
	// spaces. A value that is listed twice is drawn twice as often. The values may change the
	// Guarantees, and need not fit each other: a combination that New rejects is drawn again. Any
	// other parameter has its default or one of its SwarmValues.
	SweepValues map[string]string
	// SweepTransferValues replaces some of those lists in the runs that send a snapshot over slow links. Its
	// values should make the transfer take a round trip for every key or two, and let nothing interrupt it.
	SweepTransferValues map[string]string
	// SweepLightValues replaces some of those lists in the long runs and in those with a rollout, which are not about
	// the requests. Its values should make the applications send few.
	SweepLightValues map[string]string
	// SweepApplications lists the sets of applications that generated runs draw from, if clients
	// reach the protocol only through applications. A set maps each kind of application to its
	// largest number of nodes. The clients use the applications of the kind "web".
	SweepApplications []map[string]int
	// Guarantees returns what a cluster with the given configuration promises. If it is nil, every
	// configuration promises what the zero Guarantees do.
	Guarantees func(Config) Guarantees
	// Messages holds a value of each type of message that the nodes send to each other. A sweep
	// reports the types that no run has sent. Unless it is empty, a scenario without applications may
	// name no others.
	Messages []Message
	// Commands holds a value of each type of command that the protocol itself defines and replicates. A sweep
	// reports the types that no run has committed.
	Commands []Command
	// SweepRollouts draw the parameters that differ between nodes and must fit each other. A few generated
	// runs have one. A function that is listed twice is drawn twice as often.
	SweepRollouts []DrawRollout
	// NeverGenerated says why no generated run has something that the protocol declares. A key is the name of a
	// milestone, or has the form "message Name", "command Name", "note kind" or "parameter name=value". A sweep reports whatever
	// else it misses.
	NeverGenerated map[string]string
	// WantedVoters, if not nil, returns the voters that the nodes' own parameters call for, or nil if they call
	// for none. nodes holds all servers, with nil for those that are down. healthy lists those that are connected
	// to a healthy quorum of the current voters.
	WantedVoters func(nodes []Node, healthy, voters []NodeID) []NodeID
	// ActiveSteps, if not nil, returns the steps that nodes are taking at this moment, so that the lab
	// can report one that blocks. Any goroutine may call it. A step has the same comparable value for as
	// long as it lasts, and its String method says which call it is and where that call is now.
	ActiveSteps func() []fmt.Stringer
	// RunStep, if not nil, must be used to call Node.Step, so that ActiveSteps lists the call. The lab sets it for a
	// user's protocol.
	RunStep func(id NodeID, now time.Duration, step func())
}

// Guarantees says what one configuration of a protocol promises, so that a generated run expects
// neither more nor less. The zero value promises linearizability, the protocol's invariants
// and liveness, within its Capabilities, under every kind of fault except gray failures, overload and lasting partial partitions.
// Properties and kinds of fault have the names that scenarios use.
type Guarantees struct {
	// Waived lists the properties that the configuration does not promise.
	Waived []string
	// Extra lists further properties that it promises, such as "monotonic-reads" or "convergence".
	Extra []string
	// Conditional lists the properties that it promises only if all faults are of the kinds in
	// ToleratedFaults, and links and disks are fast compared with a tick.
	Conditional []string
	// ToleratedFaults lists the kinds of fault under which the Conditional properties hold, such as "crash" and
	// "partition". If there are no such properties, a list that is not empty names the only faults that generated runs get.
	ToleratedFaults []string
	// NeedsClocks is true if safety depends on clocks, as it does with leases. Clocks then never
	// jump, and drift by at most DriftMax.
	NeedsClocks bool
	// DriftMax is the largest tolerated error in the rate of a clock, in percent.
	DriftMax float64
	// ToleratesGrayFailures is true if a majority makes progress while the other nodes have hung
	// disks or links that lose large messages.
	ToleratesGrayFailures bool
	// ToleratesPartialPartitions is true if a connected quorum makes progress while the links of the other nodes are
	// cut in any way, also in one direction only.
	ToleratesPartialPartitions bool
	// ToleratesOverload is true if the nodes go on serving while clients offer more than the links and disks carry.
	ToleratesOverload bool
	// KeepsWrites is true if no acknowledged write is lost while the disks are intact, even if reads may be stale.
	// A protocol that has the invariant "durability" or is linearizable need not say so.
	KeepsWrites bool
	// WaitsForAllNodes is true if a write is acknowledged only once every node has it on disk. Any one node that is left
	// then has all acknowledged writes.
	WaitsForAllNodes bool
	// TombstoneAge, if positive, is the time after which a delete may be forgotten. Safety assumes that no replica is away for so long.
	TombstoneAge time.Duration
	// ElectsWithoutFault is true if the settings make the leader change although nothing fails.
	ElectsWithoutFault bool
	// ServesOnlyAtLeader is true if the other nodes may refuse or ignore requests without saying NotLeader.
	ServesOnlyAtLeader bool
	// ForwardsRequests is true if every node serves reads and writes, so that NotLeader is a failure like any other.
	ForwardsRequests bool
	// Owner, if not nil, returns the node of a Sharded protocol that stores a key. Healthy nodes must then
	// serve their own keys while others are away, unless an interrupted transaction has locked those.
	Owner func(key string) NodeID
	// CanDecide, if not nil, reports whether the given healthy nodes of a Sharded protocol suffice to decide
	// any transaction, even one whose coordinator has failed. If they do not, they need serve nothing.
	CanDecide func(healthy []NodeID) bool
	// IsSilentWhenIdle is true if healthy nodes send no messages once all requests are finished.
	IsSilentWhenIdle bool
	// DetectsDivergence is true if the replicas converge again after disks were rolled back without
	// the nodes' knowledge, although acknowledged writes are then lost.
	DetectsDivergence bool
	// HaltsOnDivergence is true if, after such a rollback, a node may halt but does not panic.
	HaltsOnDivergence bool
	// CopiesMin is the least number of disks that hold an acknowledged write. If that many lose data
	// between two repairs, the nodes serve again without the write, so linearizability is not
	// promised. It is 0 if the nodes would wait for the lost data instead.
	CopiesMin int
	// KeptAfterRollback is for nodes that may fail to notice that a disk was replaced by an older copy. It lists the
	// invariants that hold nevertheless. If it is not empty, no other invariant is promised after such a fault, not even
	// an application's, and neither are linearizability, strict serializability, the models in Extra, and convergence.
	KeptAfterRollback []string
	// LengthsMax is for a protocol that lists "bounded-cost" in Extra. It says how long the settings let a
	// node's logs grow between two snapshots. They may be longer while the node lacks a quorum, or a peer catches
	// up, or its snapshot exceeds a megabyte. A key has the form Type.Field, and "Disk.Log" stands for the records on disk.
	LengthsMax map[string]int
	// Capacities is like LengthsMax, for lists and maps that the settings limit even then. A list that is in
	// neither must not grow with the length of a run.
	Capacities map[string]int
	// ServingTicks is the time for which the settings may make a request wait for a node that has failed,
	// although a quorum is healthy. A client that gives up sooner does not count for "liveness".
	ServingTicks int
}

// Rollout describes how an operator changes the nodes' parameters, one node after another.
type Rollout struct {
	// Shared holds the parameters that every node has unless its own differ.
	Shared map[string]string
	// Versions holds the successive versions of the nodes' own parameters, each in the order of Config.Nodes.
	// The nodes first start with version 0, which may be nil.
	Versions [][]map[string]string
	// Replaced is a node that the rollout does without, so that it may fail for good, or 0.
	Replaced NodeID
	// Waived lists the properties that are not promised during the rollout.
	Waived []string
}

// DrawRollout returns a random Rollout for a cluster. below returns a random number from 0 to n-1.
type DrawRollout func(config Config, below func(n int) int) Rollout

// Find returns the protocol with the given name from a list, or from the Lab.Combinations of its protocols.
func Find(list []Protocol, name string) (Protocol, bool) {
	if at := slices.IndexFunc(list, func(p Protocol) bool { return p.Name == name }); at >= 0 {
		return list[at], true
	}
	for i := range list {
		if combination, ok := Find(list[i].Lab.Combinations, name); ok {
			return combination, true
		}
	}
	return Protocol{}, false
}

// LimitsFaults reports whether the protocol promises nothing under other faults than g.ToleratedFaults.
func (g *Guarantees) LimitsFaults() bool {
	return len(g.ToleratedFaults) > 0 && len(g.Conditional) == 0
}

// AllCheckModels returns l.CheckModels, followed by l.DeepCheckModels.
func (l *Lab) AllCheckModels() []CheckModel { return slices.Concat(l.CheckModels, l.DeepCheckModels) }

// CheckModel is one of the models that the model checker explores for a protocol.
type CheckModel struct {
	// Name says what the model is about, such as "crashes". `check --run` selects a model by it.
	Name string
	// Bounds holds the limits and parameters that differ from Lab.CheckBounds, as in "crashes=0 timers=2".
	Bounds string
	// Situations lists what the model exists for, by the names that `check --coverage` prints, such as the
	// note "leading". The result is undecided unless each occurs in the search. Whatever happens before the
	// search starts does not count, so after start=leader that note means a second leader.
	Situations []string
}

// Variant is one configuration of a protocol that the command `quorumlab report` includes in its
// comparison of protocols.
type Variant struct {
	// ID identifies the variant on the command line, such as "async-primary-backup".
	ID string
	// Title is the name that the report shows.
	Title string
	// CAP is "AP" if both sides of a partition serve reads and writes, "CP" if the clients see one copy of the data
	// instead, and "" if neither is so. The playground shows it, and its tests try it.
	CAP string
	// Parameters holds the protocol's parameters in YAML, such as "n: 3, r: 2".
	Parameters string
	// Description explains in one or two sentences how the protocol works in this configuration.
	Description string
	// Placement says in English which nodes of a five-node cluster store a key. If it is "", the
	// report says one node for a Sharded protocol, and all nodes otherwise.
	Placement string
}

// Step lets a node, which has the given ID, handle an event. It goes through RunStep if there is one.
func (l *Lab) Step(id NodeID, node Node, now time.Duration, event Event, out *Effects) {
	if l.RunStep == nil {
		node.Step(now, event, out)
	} else {
		l.RunStep(id, now, func() { node.Step(now, event, out) })
	}
}

// Notes returns the kinds of event, such as an election won, that the protocol's nodes report to
// the checkers.
func (p Protocol) Notes() []NoteKind {
	var kinds []NoteKind
	for _, m := range p.Lab.Milestones {
		if !slices.Contains(kinds, m.Kind) {
			kinds = append(kinds, m.Kind)
		}
	}
	return append(kinds, p.Lab.OtherNotes...)
}

// HasLeader reports whether the protocol is leader-based, that is, whether its nodes can report
// that they have become the leader.
func (p Protocol) HasLeader() bool {
	return slices.Contains(p.Lab.OtherNotes, Leading) || slices.ContainsFunc(p.Lab.Milestones, func(m Milestone) bool { return m.Kind == Leading })
}

// GuaranteesProgress reports whether the protocol promises to serve clients when only some nodes
// work. The argument `healthy` lists the nodes that are up, undamaged and connected, and `members`
// lists the voters. The result is false if the healthy nodes are not a majority of the voters, even
// though some protocols then serve some requests.
func (p Protocol) GuaranteesProgress(parameters map[string]string, members, healthy []NodeID) bool {
	healthy = intersect(members, healthy)
	switch {
	case p.Sharded:
		return len(healthy) == len(members)
	case len(healthy) <= len(members)/2:
		return false
	}
	return p.Lab.CanProgress == nil || p.Lab.CanProgress(parameters, members, healthy)
}

// intersect returns the IDs in members that are also in nodes.
func intersect(members, nodes []NodeID) []NodeID {
	return slices.DeleteFunc(slices.Clone(members), func(id NodeID) bool { return !slices.Contains(nodes, id) })
}

// GuaranteesRepair reports whether the protocol, with the given parameters and voting members, must
// recover the data that nodes have lost from their disks. running lists the nodes that are up and
// connected, and intact those that have lost nothing.
func (p Protocol) GuaranteesRepair(parameters map[string]string, members, running, intact []NodeID) bool {
	if p.Lab.CanRepair == nil {
		return p.GuaranteesProgress(parameters, members, intact)
	}
	return p.Lab.CanRepair(parameters, members, intersect(members, running), intersect(members, intact))
}

// LinkKind is the kind of link that a protocol requires between its nodes.
type LinkKind string

// The kinds of link.
const (
	// Datagram links drop, duplicate and reorder messages, like UDP.
	Datagram LinkKind = "datagram"
	// Stream links deliver messages in order and without gaps, like TCP. When a link breaks, the
	// last messages may be lost, and both ends receive Disconnected.
	Stream LinkKind = "stream"
)
