package protocols

import (
	"cmp"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Protocol describes one protocol to the drivers, which know none by name.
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
	// NewMachine creates the state machine, with initial values for some keys, if the protocol
	// can replicate only its own kind. If it is nil, the caller chooses the state machine.
	NewMachine func(initial map[string]string) StateMachine
	// SupportsLearners is true if the nodes obey Config.Members, so that some may have no vote.
	SupportsLearners bool
	// SupportsReconfigure is true if clients can change the voters with Reconfigure.
	SupportsReconfigure bool
	// Sharded is true if each key is stored on one node only, so that every node is needed.
	Sharded bool
	// Timeouts names the parameters that set how long nodes wait for each other.
	Timeouts Timeouts
	// ServerDefaults holds, by name, the timeouts that are longer on a real cluster, where an fsync
	// can take half a second. All other parameters have the same defaults in the simulator and on a
	// server.
	ServerDefaults map[string]string
	// LabOnly explains why the protocol cannot run on a real cluster. It is "" if it can.
	LabOnly string
	// Lab holds what only the simulator, the checkers and the reports read.
	Lab Lab
}

// Lab describes how a protocol is tested and shown. A real server reads none of it, and every
// field is optional.
type Lab struct {
	// Invariants are the properties that every run of the protocol must have.
	Invariants []Invariant
	// Milestones are the notes that at least one run of a sweep must emit. If one is missing,
	// the sweep has left a phase or a recovery path of the protocol untested.
	Milestones []Milestone
	// OtherNotes are the kinds of note that nodes emit besides those in Milestones.
	OtherNotes []NoteKind
	// Mutants are known bugs that the lab must be able to find. See package mutant.
	Mutants []Mutant
	// Scenarios holds files called NAME.yaml, which are added to the library of scenarios.
	Scenarios fs.FS
	// CheckBounds holds the default bounds of `check NAME`, by the names that --set takes.
	// They should cover most of the protocol within about a minute.
	CheckBounds map[string]string
	// Variants are the configurations that `report` compares with other protocols. If it is
	// nil, the report uses the default parameters.
	Variants []Variant
	// SummaryFields selects the fields of a node that the stepper shows first. Each entry is a
	// label and the path of a field or method: "epoch=CurrentEpoch", "last zxid=History.Last()".
	SummaryFields []string
	// Applications is the number of nodes, counted from the last, that are applications and
	// use the other nodes as a service.
	Applications int
	// CanProgress reports whether clients are served when only the members in healthy, which
	// are a majority, are up and connected. If it is nil, every majority suffices.
	CanProgress func(parameters map[string]string, members, healthy []NodeID) bool
	// CanRepair reports whether the connected members in up can recover the data that their
	// disks lost, if only those in intact have lost nothing. If it is nil, they can whenever
	// the intact members suffice for progress.
	CanRepair func(parameters map[string]string, members, up, intact []NodeID) bool
	// SettleTicks returns the number of ticks within which the nodes finish all pending work
	// after the last fault has ended. If it is nil, the checker uses its default.
	SettleTicks func(parameters map[string]string) int
}

// Variant is a configuration of a protocol that takes part in the report.
type Variant struct {
	ID, Title string
	// Parameters are written as in a scenario: "n: 3, r: 2".
	Parameters string
	// Description says in a sentence or two how it works in this configuration.
	Description string
	// Placement says which of five nodes hold a key; "": one if the protocol is Sharded, else all.
	Placement string
}

// Notes returns the kinds of note that nodes make.
func (p Protocol) Notes() []NoteKind {
	var kinds []NoteKind
	for _, m := range p.Lab.Milestones {
		if !slices.Contains(kinds, m.Kind) {
			kinds = append(kinds, m.Kind)
		}
	}
	return append(kinds, p.Lab.OtherNotes...)
}

// HasLeader reports whether the protocol has a leader, and notes it.
func (p Protocol) HasLeader() bool { return slices.Contains(p.Notes(), Leading) }

// GuaranteesProgress reports whether the protocol guarantees progress, with given parameters,
// when only some of its members are healthy: up, undamaged and connected. It never does
// with less than a majority, even if some requests are served; with fewer than it needs
// it waits by design, which is not a failure.
func (p Protocol) GuaranteesProgress(parameters map[string]string, members, nodes []NodeID) bool {
	whole := among(members, nodes)
	switch {
	case p.Sharded:
		return len(whole) == len(members)
	case len(whole) <= len(members)/2:
		return false
	}
	return p.Lab.CanProgress == nil || p.Lab.CanProgress(parameters, members, whole)
}

// among returns the members that are among some nodes.
func among(members, nodes []NodeID) []NodeID {
	return slices.DeleteFunc(slices.Clone(members), func(id NodeID) bool { return !slices.Contains(nodes, id) })
}

// GuaranteesRepair reports whether the protocol guarantees, with given parameters, that some
// members which are up and connected recover completely (Repairable), if only some of
// them are whole now.
func (p Protocol) GuaranteesRepair(parameters map[string]string, members, nodes, whole []NodeID) bool {
	if p.Lab.CanRepair == nil {
		return p.GuaranteesProgress(parameters, members, whole)
	}
	return p.Lab.CanRepair(parameters, members, among(members, nodes), among(members, whole))
}

// Milestone matches the notes of a kind with a text; "" matches any.
type Milestone struct {
	Kind NoteKind
	Text string
}

// Milestones returns one for each kind of note, with any text.
func Milestones(kinds ...NoteKind) []Milestone {
	list := make([]Milestone, len(kinds))
	for i, kind := range kinds {
		list[i].Kind = kind
	}
	return list
}

// Milestones returns the milestones of a kind of note with the given texts.
func (k NoteKind) Milestones(texts ...string) []Milestone {
	list := make([]Milestone, len(texts))
	for i, text := range texts {
		list[i] = Milestone{Kind: k, Text: text}
	}
	return list
}

// String returns kind and text.
func (m Milestone) String() string {
	if m.Text == "" {
		return string(m.Kind)
	}
	return string(m.Kind) + " " + m.Text
}

// LinkKind is the kind of link that a protocol requires between its nodes.
type LinkKind string

// The kinds of link.
const (
	// Datagram links drop, duplicate and reorder.
	Datagram LinkKind = "datagram"
	// Stream links are FIFO without gaps; a break loses a suffix and both
	// ends learn of it (Disconnected).
	Stream LinkKind = "stream"
)

// Parameter describes one parameter of a protocol.
type Parameter struct {
	Name    string `json:"name"`
	Default string `json:"default"`
	Help    string `json:"help"` // one line
	// Choices lists the allowed values; nil if they are not a fixed set.
	Choices []string `json:"choices,omitempty"`
	// SwarmValues holds other values that a swarm may draw: the protocol's guarantees are the
	// same with them.
	SwarmValues []string `json:"varied,omitempty"`
	// Fixed says that safety depends on all nodes having the same value, for as long as
	// their cluster exists. Any other parameter may differ between nodes and between starts.
	Fixed bool `json:"fixed,omitempty"`
	// TimingDependency lists the values with which one node relies on how long another waits, as with
	// leases. For each it names the parameter that sets this time: that parameter and the
	// length of a tick are then fixed as well.
	TimingDependency map[string]string `json:"timed,omitempty"`
}

// FixedSettings returns the settings on which all nodes of a cluster must agree, such as "q1=3
// q2=1", and "" if there are none. Parameters that are not given have their defaults.
// Drivers reject a node whose terms differ from those its cluster began with.
func (p Protocol) FixedSettings(tick time.Duration, parameters map[string]string) string {
	values := map[string]string{}
	for _, parameter := range p.Parameters {
		values[parameter.Name] = cmp.Or(parameters[parameter.Name], parameter.Default)
	}
	var terms []string
	for _, parameter := range p.Parameters {
		value := values[parameter.Name]
		if parameter.Fixed {
			terms = append(terms, parameter.Name+"="+value)
		}
		if wait, timed := parameter.TimingDependency[value]; timed {
			terms = append(terms, parameter.Name+"="+value, wait+"="+values[wait], "tick="+tick.String())
		}
	}
	return strings.Join(terms, " ")
}

// Config is a node's configuration. Members and the Terms are the same at all nodes and at
// every boot.
type Config struct {
	Self NodeID
	// Nodes holds all participants, including Self, in increasing order.
	Nodes []NodeID
	// Members holds the Nodes that vote at the start, in increasing order; nil means all.
	// The others follow without a vote until a Reconfigure names them.
	Members []NodeID
	// Machine is a fresh state machine, nil where nothing is replicated.
	Machine StateMachine
	// Tick is the unit of the protocol's timeouts.
	Tick time.Duration
	// Parameters holds a value for every Parameter, defaults filled in.
	Parameters map[string]string
}

// Voters returns Members, or all nodes if that is nil.
func (c Config) Voters() []NodeID {
	if c.Members == nil {
		return c.Nodes
	}
	return c.Members
}

// ValidMembers reports whether members is a non-empty subset of nodes; both must be in increasing order.
// It takes linear time: each of two thousand nodes asks at every boot.
func ValidMembers(members, nodes []NodeID) bool {
	last := NodeID(0)
	for _, id := range members {
		at := slices.Index(nodes, id)
		if id <= last || at < 0 {
			return false
		}
		last, nodes = id, nodes[at+1:]
	}
	return last != 0
}

// ParameterError reports that a parameter has an invalid value.
type ParameterError struct {
	Name, Value string
	Must        string // completes "must be …"
	// With names the parameters that conflict with the value.
	With []string
}

// Error implements error.
func (e *ParameterError) Error() string {
	return fmt.Sprintf("parameter %s is %q, must be %s", e.Name, e.Value, e.Must)
}

// ParameterReader reads parameters. Err describes the first invalid one.
type ParameterReader struct {
	Config
	Err error
}

// ReadParameters begins to read parameters. It checks that the node is one of the nodes, and that
// parameters with choices have one of them.
func (c Config) ReadParameters(parameters []Parameter) *ParameterReader {
	r := &ParameterReader{Config: c}
	r.Require(slices.Contains(c.Nodes, c.Self), "node %d is not among the nodes %v", c.Self, c.Nodes)
	r.Require(ValidMembers(c.Nodes, c.Nodes), "the nodes %v are not in increasing order from 1", c.Nodes)
	r.Require(c.Tick > 0, "tick is %v, must be more than 0", c.Tick)
	for _, p := range parameters {
		if p.Choices != nil && !slices.Contains(p.Choices, c.Parameters[p.Name]) {
			r.Fail(p.Name, fmt.Sprintf("one of %v", p.Choices))
		}
	}
	return r
}

// Result returns what Protocol.New does: the node, unless something was invalid.
func (r *ParameterReader) Result(node Node) (Node, error) {
	if r.Err != nil {
		return nil, r.Err
	}
	return node, nil
}

// Require records an error in the configuration, unless ok.
func (r *ParameterReader) Require(ok bool, format string, about ...any) {
	if !ok && r.Err == nil {
		r.Err = fmt.Errorf(format, about...)
	}
}

// Fail records a ParameterError: what a parameter must be but is not.
func (r *ParameterReader) Fail(name, must string, with ...string) {
	if r.Err == nil {
		r.Err = &ParameterError{Name: name, Value: r.Parameters[name], Must: must, With: with}
	}
}

// Number reads a whole number, from lowest to 1<<31 - 1.
func (r *ParameterReader) Number(name string, lowest uint64) uint64 {
	number, err := strconv.ParseUint(r.Parameters[name], 10, 31)
	if err != nil || number < lowest {
		r.Fail(name, fmt.Sprintf("a whole number from %d", lowest))
	}
	return number
}

// Between reads a number that has an upper bound of its own.
func (r *ParameterReader) Between(name string, least, most uint64) uint64 {
	number, err := strconv.ParseUint(r.Parameters[name], 10, 64)
	if err != nil || number < least || number > most {
		r.Fail(name, fmt.Sprintf("a number from %d to %d", least, most))
	}
	return number
}

// Ticks reads a time that is given as a number of ticks.
func (r *ParameterReader) Ticks(name string, lowest uint64) time.Duration {
	return time.Duration(r.Number(name, lowest)) * r.Tick
}

// Percent reads a share below 100%, such as 1%, 0.02% or 200ppm, in percent.
func (r *ParameterReader) Percent(name string) float64 {
	text, unit := strings.CutSuffix(r.Parameters[name], "%")
	per := 1.0
	if number, ppm := strings.CutSuffix(r.Parameters[name], "ppm"); ppm {
		text, unit, per = number, true, 10_000
	}
	share, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	if err != nil || !unit || !(share >= 0 && share < 100*per) {
		r.Fail(name, "a share below 100% such as 1% or 200ppm")
		return 0
	}
	return share / per
}
