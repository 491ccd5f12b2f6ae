package spec

import (
	"time"

	"quorumlab/protocols"
)

// A Subject is what a run tests: a protocol in Go, an external program, or a foreign server. The engine
// asks it, and never which of them it is. runner.Subject adds what an execution needs.
type Subject interface {
	Capabilities(*Run) Capabilities
	// Fit returns the form in which the subject takes a drawn fault, or nil if it has no such fault.
	Fit(*Run, Action) Action
	// Requests turns drawn operations, which are sorted by client, into those that the subject serves.
	Requests(run *Run, drawn []Operation, seed uint64) []Operation
}

// Capabilities says how a subject differs from a protocol in Go, which has the zero value. What a
// protocol declares of itself is in protocols.Capabilities.
type Capabilities struct {
	// IsOpaque is true if the lab sees no types of messages, timers, parameters or records, and cannot copy a node.
	IsOpaque bool
	// ReportsLog is true for an opaque subject that shows at each step what its nodes keep.
	ReportsLog bool
	// IsSlow is true if a run takes about a second, so that there can be only few.
	IsSlow bool
	// IsPreemptible is true if the nodes have goroutines that a fault can pause.
	IsPreemptible bool

	// IsRemote is true if only its clients observe the subject. It is disturbed from outside, and takes seconds to notice that.
	IsRemote bool
	// FindsLeader is true if faults can aim at the leader of a remote subject.
	FindsLeader bool
	// DrawsCrashes is true if the faults of a remote subject are drawn from kinds that include crashes.
	DrawsCrashes bool

	LacksDisk bool
	// HasFiles is true if only a power failure makes a node lose what it has written.
	HasFiles        bool
	HasFixedMembers bool
	// NeedsQuietStart is true if the nodes may rely on a start without faults.
	NeedsQuietStart bool
	// NeedsAllNodes is true if the subject need not serve unless all faults are healed.
	NeedsAllNodes bool
	// NeedsSingleDelivery is true if no message may be duplicated, and none of a client lost.
	NeedsSingleDelivery bool
	// DropsAtPartitions is true if a partition must not deliver messages late.
	DropsAtPartitions bool

	// HasOwnWorkload is true if the clients send other requests than those of a key-value store.
	HasOwnWorkload bool
	// FinalRequestLead, if not 0, is the time before the planned end at which final requests begin. The run ends once they are answered.
	FinalRequestLead time.Duration
	// EndsAtRecovery is true if a run ends as soon as the subject has recovered from the last fault.
	EndsAtRecovery bool
	// ExtraNodes names the nodes that the subject adds. No scenario can name them, so no fault affects them.
	ExtraNodes []string
	// File is the path of the subject's code, or "".
	File string
}

// GoProtocol is the Subject of a run that names a protocol.
type GoProtocol struct{}

func (GoProtocol) Capabilities(*Run) Capabilities                           { return Capabilities{} }
func (GoProtocol) Fit(_ *Run, fault Action) Action                          { return fault }
func (GoProtocol) Requests(_ *Run, drawn []Operation, _ uint64) []Operation { return drawn }

func (r *Run) subject() Subject {
	if r.Subject == nil {
		return GoProtocol{}
	}
	return r.Subject
}

// Capabilities returns those of the run's subject.
func (r *Run) Capabilities() Capabilities { return r.subject().Capabilities(r) }

// Fit is Subject.Fit for the run's subject.
func (r *Run) Fit(fault Action) Action { return r.subject().Fit(r, fault) }

// Requests is Subject.Requests for the run's subject.
func (r *Run) Requests(drawn []Operation, seed uint64) []Operation {
	return r.subject().Requests(r, drawn, seed)
}

// ProgramHost is the Subject of the runs that have a Program.
type ProgramHost interface {
	Subject
	// Describe returns the name, the kind of links and the invariants under which a program runs on a cluster.
	Describe(*Program, *Cluster) protocols.Protocol
	// Builtin returns nil unless path names a program that the lab compiles itself.
	Builtin(path string) *BuiltinProgram
}

// A BuiltinProgram runs one of several protocols, which its setting "protocol" selects. Its other settings may be parameters of that.
type BuiltinProgram struct {
	// Protocols lists the values of the setting "protocol", the default first.
	Protocols []string
	// Keys returns the names of all settings that go with one of the Protocols.
	Keys func(protocol string) []string
	// Configure returns the protocol that the given nodes run with the given settings, and its configuration
	// without Self and Machine. For an invalid value the error is a *protocols.ParameterError.
	Configure func(settings map[string]string, nodes []protocols.NodeID) (protocols.Protocol, protocols.Config, error)
}
