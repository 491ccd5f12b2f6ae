package external

import (
	"fmt"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/i18n"
)

// Program is something that can be run as a node.
type Program interface {
	// Start returns a process that begins to run with its first Step. The seed decides its
	// random numbers.
	Start(seed uint64) Process
}

// Process is a running Program.
type Process interface {
	// Step moves the clocks, adds to standard input, and lets the process run until it waits.
	// It is not called again after a Failure.
	Step(Input) Output
	// Stop ends the process and frees what it holds.
	Stop()
}

// Input is what a process is given in one step.
type Input struct {
	// Clock is the node's clock, which may jump. Uptime is the time since the process started,
	// and never decreases.
	Clock, Uptime time.Duration
	// Stdin is one line with its newline, or "" if only time has passed.
	Stdin string
}

// Output is what a process did in one step.
type Output struct {
	// Stdout has at most OutputMost bytes. Stderr may lack its middle.
	Stdout, Stderr string
	// Wake is the Uptime at which it wants to run again, 0 if it waits only for input.
	Wake time.Duration
	// Work is how much it computed, in calls and turns of loops; 0 if that is not known.
	Work int
	// Failure says why it cannot go on, with the program as subject: "exits with code 1".
	Failure string
}

// Limits of a process, in bytes: what it writes in one step, and its memory.
const (
	OutputMost = 16 << 20
	MemoryMost = 256 << 20
)

// WorkMost is the Work that a process may do in one step, and in one second of virtual time. It
// takes a processor up to a few seconds.
const WorkMost = 100_000_000

// The failures of a process that exceeds them.
const (
	TooMuchOutput = "floods its output: it writes more than 16 MiB at once"
	TooMuchMemory = "grows without bound: it needs more than 256 MiB of memory"
)

// Name is what the protocol is called, and ServicesName the node that hosts the services.
const (
	Name         = "maelstrom"
	ServicesName = "services"
)

// Logged is the kind of note whose Text is a line that a program wrote on standard error.
const Logged protocols.NoteKind = "log"

// Cluster is the nodes of one run.
type Cluster struct {
	Program Program
	// Names are those of the nodes that run the program; the services follow as the last node.
	Names []string
	// Homes holds the node that each client asks: client i+1 asks Homes[i].
	Homes []protocols.NodeID
	// Topology, if not "", is one of Topologies, which nodes are sent after `init`.
	Topology string
	// Logs has nodes note what their programs log.
	Logs bool
	// Seed decides the random numbers of programs and services.
	Seed uint64

	histories []history // by node
}

// Description returns the protocol without a way to make nodes.
func Description() protocols.Protocol {
	return protocols.Protocol{
		Name:    Name,
		Summary: "a program that speaks Maelstrom's protocol",
		Links:   protocols.Datagram,
		Types: protocols.Types{
			"external.Node":     &Node{},
			"external.Services": &Services{},
			"external.Message":  Message{},
			"external.Request":  Request(""),
			"external.Answer":   Answer{},
			"external.conduct":  &conduct{},
		},
		Lab: protocols.Lab{
			SummaryFields: []string{"phase=Phase", "inputs=Inputs", "sent=Sent"},
			// Nothing is known of how many nodes a program needs.
			CanProgress: func(_ map[string]string, members, whole []protocols.NodeID) bool { return len(whole) == len(members) },
			OtherNotes:  []protocols.NoteKind{protocols.Role, protocols.Halted, Logged},
			Invariants: []protocols.Invariant{{
				Name:       WellBehaved,
				Statement:  "A program answers init, keeps running, waits between events, stays within its memory, and writes only messages, in moderation.",
				Source:     "Kingsbury: Maelstrom, doc/protocol.md",
				Notes:      []protocols.NoteKind{protocols.Role, protocols.Halted},
				NewWatcher: func() protocols.Watcher { return &conduct{} },
			}},
		},
	}
}

// Protocol returns the protocol whose nodes are those of the cluster.
func (c *Cluster) Protocol() protocols.Protocol {
	c.histories = make([]history, len(c.Names))
	p := Description()
	p.New = func(config protocols.Config) (protocols.Node, error) {
		if int(config.Self) > len(c.Names) {
			return newServices(c.Seed), nil
		}
		h := &c.histories[config.Self-1]
		h.program, h.seed = c.Program, scramble(scramble(c.Seed)+uint64(config.Self))
		return &Node{Self: config.Self, Phase: starting, Place: codec.HandleOf(place{c, &h.root})}, nil
	}
	return p
}

// Stop ends all processes. The nodes can still step: they start new ones if they have to.
func (c *Cluster) Stop() {
	for i := range c.histories {
		c.histories[i].stop()
	}
}

// WellBehaved is the invariant that a bad program violates.
const WellBehaved = "well-behaved"

// conduct watches WellBehaved.
type conduct struct{}

// Observe implements protocols.Watcher.
func (*conduct) Observe(said protocols.NoteEvent) (tested bool, violation i18n.Message) {
	if said.Kind == protocols.Halted {
		return true, i18n.Plain(fmt.Sprintf("at %v, on %s, %s", said.Time, said.Name, said.Text))
	}
	return true, i18n.Message{}
}

// scramble is the output function of SplitMix64 (Steele, Lea and Flood, 2014).
func scramble(z uint64) uint64 {
	z += 0x9e3779b97f4a7c15
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}
