package external

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/external/files"
	"quorumlab/protocols/external/streams"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/guest"
	"quorumlab/protocols/support/maelstrom"
	"quorumlab/protocols/support/nodestate"
)

// Program is an executable that can be started any number of times to act as a node.
type Program interface {
	// Start returns a new process, which begins to run at its first Step.
	Start(Machine) Process
}

// Process is one running instance of an external program that acts as a simulated node.
type Process interface {
	// Step advances the clocks, appends to standard input, and runs the process until it waits.
	// Step is not called again after it has returned an Output with a Failure.
	Step(Input) Output
	// Stop ends the process and releases its resources.
	Stop()
}

// suspender is a Process that goes on running between its steps, as a native executable does.
type suspender interface {
	// Suspend keeps the process from running until its next Step.
	Suspend()
}

// Input is what an external program's process receives each time the simulator lets it run: the
// current time, and at most one line of standard input.
type Input struct {
	// Clock is the node's wall clock, which may jump.
	Clock time.Duration
	// Uptime is the time since the process started. It never decreases.
	Uptime time.Duration
	// Stdin is one line with its newline, or "" if only time has passed.
	Stdin string
	// Preemption says where goroutines pause; see Machine.PauseLength.
	Preemption protocols.Preemption
}

// Output is what an external program's process has produced in response to one input, up to the
// moment when it waits again.
type Output struct {
	// Stdout is the text written to standard output, at most MaxOutput bytes.
	Stdout string
	// Stderr is the text written to standard error. The middle of a long text may be omitted.
	Stderr string
	// Wake is the Input.Uptime at which the process wants to run again, or 0 if it waits only for
	// input.
	Wake time.Duration
	// Work is the number of function calls and loop iterations executed, or 0 if it is unknown.
	Work int
	// Pauses lists the pauses that have begun because of Input.Preemption.
	Pauses []guest.Pause
	// Failure says why the process cannot continue, or is "" if it can. The text completes the
	// sentence "The program …", as in "exits with code 1".
	Failure string
}

// These are the resource limits of an external program's process.
const (
	// MaxWork limits how much a process may compute, as counted in Output.Work, in one step.
	// A real processor needs up to a few seconds for that much.
	MaxWork = 100_000_000
)

// logNote is the kind of event by which a node reports a line that its external program wrote on
// standard error. The event's Text field holds the line.
const logNote protocols.NoteKind = "log"

// Cluster configures the nodes that run an external program in one simulation, and owns their
// processes.
type Cluster struct {
	// Program is the program that every node runs.
	Program Program
	// Names holds the names of the nodes that run the program, in order of ID. One more node, with
	// the next ID, hosts Maelstrom's built-in services, such as the key-value store lin-kv.
	Names []string
	// Homes holds the node to which each client sends its requests: client i+1 uses Homes[i].
	// It is 0 for a client that may use any node, and takes a reply only from that node.
	Homes []protocols.NodeID
	// Members, if not nil, holds the initial voters, which the program receives as the field
	// `members` of `init`.
	Members []protocols.NodeID
	// Topology is one of maelstrom.Topologies if the nodes should receive a `topology`
	// message after `init`, and otherwise "".
	Topology string
	// Logs makes the nodes add each line that their program writes on standard error to the trace,
	// as a protocols.Note.
	Logs bool
	// Settings, if not empty, is passed to the program as the field `settings` of `init`.
	Settings map[string]string
	// Disk gives each node a file system in DataFolder, which outlasts its crashes.
	Disk bool
	// Streams lets the programs connect to each other. The links must then be streams.
	Streams bool
	// Folder is an empty folder for the files of a NativeProgram with a Disk.
	Folder string
	// MemoryMax limits the memory of each process in bytes, or is 0 for the default.
	MemoryMax int
	// NoServices halts a node that sends a message to one of Maelstrom's services.
	NoServices bool
	// PresumesLeader makes the nodes report the note PresumedLeader.
	PresumesLeader bool
	// Transcript, if not nil, records what the processes do.
	Transcript *Transcript
	// Seed determines the random numbers of programs and services.
	Seed uint64
	// StartTogether makes all nodes answer `init` and `topology` before time 0, as in Maelstrom.
	// Otherwise each node starts by itself, at time 0. It cannot be combined with Streams.
	StartTogether bool
	// BootClocks holds the reading at time 0 of each node's clock that is not exact. A node that
	// starts together with the others tells its first boot from a restart by it.
	BootClocks map[protocols.NodeID]time.Duration
	// Stderr, if not nil, receives what the programs write on standard error.
	Stderr func(node, text string)
	// OnMessage, if not nil, is called for each message that a program writes or reads. For a message
	// between a program and a client of its node, it is called for the client's end too.
	OnMessage func(maelstrom.EventKind, maelstrom.Message)

	// startup is nil unless StartTogether is set and a node has been created.
	startup *startup
	// trees holds, at index ID-1, the process that runs a node's program and the inputs that the
	// process has been given.
	trees []inputTree
}

// Description returns the name, types and invariants of the protocol under which external Maelstrom
// programs run. Its constructor New is nil; use Cluster.Protocol to create nodes.
func Description() protocols.Protocol {
	return protocols.Protocol{
		Name:    "maelstrom",
		Summary: "a program that speaks Maelstrom's protocol",
		Links:   protocols.Datagram,
		Types: nodestate.Types().With(protocols.Types{
			"external.Node":        &programNode{},
			"external.Services":    &servicesNode{},
			"external.Message":     maelstrom.Message{},
			"external.Request":     guest.Request(""),
			"external.Answer":      guest.Answer{},
			"external.Ignored":     maelstrom.IgnoredReply{},
			"external.Value":       noteValue(""),
			"external.Segment":     streams.Segment{},
			"external.Fsync":       fsyncRecord{},
			"external.Files":       diskImage{},
			"external.Pause":       guest.Pause{},
			"external.haltWatcher": &haltWatcher{},
		}),
		Lab: protocols.Lab{
			SummaryFields: []string{"phase=Phase", "inputs=Inputs", "sent=Sent"},
			// Only the program knows which nodes without a vote are members. The host of the services is none.
			MayDropNonVoters: func(map[string]string) bool { return true },
			// The program's quorum size is unknown, so progress is required only if all nodes are healthy.
			CanProgress: func(_ map[string]string, members, healthy []protocols.NodeID) bool {
				return len(healthy) == len(members)
			},
			OtherNotes: []protocols.NoteKind{protocols.Role, protocols.Halted, logNote, ignoredReplyNote, EmptyDisk, ReplacedDisk, guest.Preempted, nodestate.LogChanged, nodestate.VoteChanged},
			Invariants: []protocols.Invariant{{
				Name:       wellBehaved,
				Statement:  "A program answers init, keeps running, waits between events, stays within its memory, and writes only messages, in moderation.",
				Source:     "Kingsbury: Maelstrom, doc/protocol.md",
				Notes:      []protocols.NoteKind{protocols.Role, protocols.Halted},
				NewWatcher: func() protocols.Watcher { return &haltWatcher{} },
			}},
		},
	}
}

// Protocol returns a protocol whose nodes run the cluster's external program. Call it once per
// Cluster, and call Stop when the simulation is over.
func (c *Cluster) Protocol() protocols.Protocol {
	c.trees = make([]inputTree, len(c.Names))
	for i := range c.trees {
		self := protocols.NodeID(i + 1)
		c.trees[i] = inputTree{cluster: c, self: self, seed: splitMix64(splitMix64(c.Seed) + uint64(self))}
		if c.Disk {
			c.trees[i].root.files = files.New()
		}
	}
	p := Description()
	if c.Streams {
		p.Links = protocols.Stream
	}
	p.New = func(config protocols.Config) (protocols.Node, error) {
		c.startUp()
		if int(config.Self) > len(c.Names) {
			return c.newStartedServices(), nil
		}
		return new(c.newNode(config.Self)), nil
	}
	return p
}

// Stop ends the processes of the external program that implements the cluster's nodes. The nodes
// remain usable, and start new processes when they need them.
func (c *Cluster) Stop() {
	for i := range c.trees {
		c.trees[i].stop()
	}
}

// Suspend keeps a node's process from running until the node handles its next event. It calls the
// method Suspend() of a [Process] that has one, because it would go on running between its steps.
func (c *Cluster) Suspend(node protocols.NodeID) {
	if process, is := c.trees[node-1].process.(suspender); is {
		process.Suspend()
	}
}

// wellBehaved is the name of the invariant that a user's own program, running as a node, does not
// crash, write malformed output or flood the network. A program that violates it is halted.
const wellBehaved = "well-behaved"

// haltWatcher checks the invariant that a user-supplied node program never misbehaves so that the
// simulator has to stop it, for example by crashing or by writing malformed output.
type haltWatcher struct{}

// Observe returns a violation, with the reason, if the reported event says that an external program
// was halted.
func (*haltWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	if note.Kind == protocols.Halted {
		return true, i18n.New("external.halted", "Time", note.Time, "Node", note.Name, "Reason", note.Text)
	}
	return true, i18n.Message{}
}

// RuleBroken is the kind of note with which a program reports that a check of its own has failed. The note's Text
// completes a sentence about the node.
const RuleBroken protocols.NoteKind = "rule-broken"

// Compacted is the kind of note with which a program reports that it has dropped its log up to the note's Slot.
const Compacted protocols.NoteKind = "compacted"

// NodeRules returns the invariant that no node reports RuleBroken.
func NodeRules() protocols.Invariant {
	return protocols.Invariant{
		Name:       "node-rules",
		Statement:  "Each node keeps the rules that can be checked inside its process, such as applying entries in order.",
		Source:     "Ongaro and Ousterhout: In Search of an Understandable Consensus Algorithm, 2014, figure 2",
		Notes:      []protocols.NoteKind{RuleBroken},
		NewWatcher: func() protocols.Watcher { return &ruleWatcher{} },
	}
}

// ruleWatcher checks the invariant NodeRules.
type ruleWatcher struct{}

// Observe returns the program's own words as the violation.
func (*ruleWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	return true, i18n.New("external.rule-broken", "Time", note.Time, "Node", note.Name, "Text", note.Text)
}

// splitMix64 is the output function of SplitMix64 (Steele, Lea and Flood, 2014).
func splitMix64(z uint64) uint64 { return codec.Mix(z + 0x9e3779b97f4a7c15) }
