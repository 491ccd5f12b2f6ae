package protocols

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/protocols/support/hint"
)

// Parameter describes a setting of a protocol that scenarios and configuration files can change.
type Parameter struct {
	// Name is the key of the parameter in Config.Parameters.
	Name string `json:"name"`
	// Default is the value that is used if none is given.
	Default string `json:"default"`
	// Help describes the parameter in one line, with its unit.
	Help string `json:"help"`
	// Choices lists the allowed values. It is nil if they are not a fixed set.
	Choices []string `json:"choices,omitempty"`
	// SwarmValues lists values other than the default that randomized test runs (swarm testing) may
	// choose. The protocol must give the same guarantees with each of them.
	SwarmValues []string `json:"swarm_values,omitempty"`
	// WrongValues lists values that stand for an operator's mistakes. Randomized test runs start a node with
	// one of them, and later correct it. The node need not serve meanwhile, but no harm may remain.
	WrongValues []string `json:"wrong_values,omitempty"`
	// Fixed is true if safety requires all nodes to use the same value for the lifetime of the cluster.
	// Other parameters may differ between nodes and between restarts.
	Fixed bool `json:"fixed,omitempty"`
	// TimingDependency lists the values of this parameter with which safety depends on a timeout.
	// It maps each such value to the parameter that sets the timeout: for example, "lease" (reads
	// under a leader's lease) to "electionTimeout". With such a value, all nodes must agree on both
	// parameters and on Config.Tick.
	TimingDependency map[string]string `json:"timing_dependency,omitempty"`
	// OmitsDefault is true if FixedSettings leaves out this Fixed parameter while it has its default. Data folders
	// store those settings, so the ones that are older than the parameter stay readable.
	OmitsDefault bool `json:"-"`
}

// RegionsParameter is the name of the parameter by which a protocol learns the region of each voter, as in
// "east,east,west". If New refuses its default with a ParameterError, a scenario that has regions supplies them,
// and a generated run draws the regions a, b and c.
const RegionsParameter = "regions"

// FixedSettings returns the settings on which all nodes of a cluster must agree, such as "q1=3
// q2=1", or "" if there are none. Parameters that are not given have their defaults. The simulator
// and the server refuse to start a node whose fixed settings differ from those of its cluster.
func (p Protocol) FixedSettings(tick time.Duration, parameters map[string]string) string {
	values := map[string]string{}
	for _, parameter := range p.Parameters {
		values[parameter.Name] = cmp.Or(parameters[parameter.Name], parameter.Default)
	}
	var terms []string
	for _, parameter := range p.Parameters {
		value := values[parameter.Name]
		if parameter.Fixed && (!parameter.OmitsDefault || value != parameter.Default) {
			terms = append(terms, parameter.Name+"="+value)
		}
		if wait, timed := parameter.TimingDependency[value]; timed {
			terms = append(terms, parameter.Name+"="+value, wait+"="+values[wait], "tick="+tick.String())
		}
	}
	return strings.Join(terms, " ")
}

// Config is the configuration of one node. The initial members, and the parameters on which safety
// depends, must be the same on all nodes and at every restart.
type Config struct {
	// Self is the ID of this node.
	Self NodeID
	// Nodes holds the IDs of all nodes, including Self, in increasing order.
	Nodes []NodeID
	// Members holds the initial voters in increasing order. If it is nil, all nodes vote. The other
	// nodes are learners until a Reconfigure makes them voters.
	Members []NodeID
	// Machine is a state machine in its initial state, or nil if the node replicates nothing.
	Machine StateMachine
	// Tick is the unit in which the protocol's timeouts are given.
	Tick time.Duration
	// Parameters holds a value for every Parameter of the protocol, with defaults filled in.
	Parameters map[string]string
}

// Voters returns the IDs of the cluster's initial voters: Members, or all nodes if that is nil.
func (c Config) Voters() []NodeID {
	if c.Members == nil {
		return c.Nodes
	}
	return c.Members
}

// ValidMembers reports whether members is a non-empty subset of nodes, in increasing order. The
// slice nodes must be sorted too. ValidMembers takes linear time, because every node of a large
// simulated cluster calls it at every start.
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
	// Name is the name of the parameter.
	Name string
	// Value is the invalid value.
	Value string
	// Must completes the sentence "must be …", for example with "a whole number from 1".
	Must string
	// With names the other parameters that conflict with the value, if any do.
	With []string
}

// Error implements error.
func (e *ParameterError) Error() string {
	return fmt.Sprintf("parameter %s is %q, must be %s", e.Name, e.Value, e.Must)
}

// ParameterReader parses and validates the parameters of a Config. After an error its methods
// return arbitrary values, so that a constructor can read all parameters and check for an error
// once, by calling Result.
type ParameterReader struct {
	Config
	// Err is the first error that was found, or nil.
	Err error
}

// ReadParameters returns a reader for the values in c.Parameters, whose definitions are in
// parameters. The reader already holds an error if c's node IDs or Tick are invalid, or if a value
// is not among the Choices of its Parameter.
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

// Result returns node and a nil error if all parameters that r has read are valid. Otherwise it
// returns the first error. A protocol's constructor ends with `return r.Result(node)`.
func (r *ParameterReader) Result(node Node) (Node, error) {
	if r.Err != nil {
		return nil, r.Err
	}
	return node, nil
}

// Require records the configuration error fmt.Errorf(format, args...) if ok is false, unless an
// error is already recorded.
func (r *ParameterReader) Require(ok bool, format string, args ...any) {
	if !ok && r.Err == nil {
		r.Err = fmt.Errorf(format, args...)
	}
}

// Fail records the error "parameter <name> must be <requirement>", unless an error is already
// recorded. conflicting names any other parameters that conflict with the parameter's value.
func (r *ParameterReader) Fail(name, requirement string, conflicting ...string) {
	if r.Err == nil {
		r.Err = &ParameterError{Name: name, Value: r.Parameters[name], Must: requirement, With: conflicting}
	}
}

// Number returns the protocol parameter with the given name as an integer. If the value is not
// between minimum and 1<<31 - 1, it stores an error in r for the caller to check later.
func (r *ParameterReader) Number(name string, minimum uint64) uint64 {
	number, err := strconv.ParseUint(r.Parameters[name], 10, 31)
	if err != nil || number < minimum {
		r.Fail(name, fmt.Sprintf("a whole number from %d", minimum))
	}
	return number
}

// Between returns the named parameter as an integer. It records an error unless minimum <= value <=
// maximum.
func (r *ParameterReader) Between(name string, minimum, maximum uint64) uint64 {
	number, err := strconv.ParseUint(r.Parameters[name], 10, 64)
	if err != nil || number < minimum || number > maximum {
		r.Fail(name, fmt.Sprintf("a number from %d to %d", minimum, maximum))
	}
	return number
}

// Ticks reads the named parameter as an integer and returns it multiplied by Config.Tick, the unit
// of timeouts. It records an error if the integer is below minimum.
func (r *ParameterReader) Ticks(name string, minimum uint64) time.Duration {
	return time.Duration(r.Number(name, minimum)) * r.Tick
}

// Percent returns the named parameter as a percentage, such as 0.02 for "0.02%" or "200ppm". It
// records an error unless the value has one of these two units, is not negative and is below 100%.
func (r *ParameterReader) Percent(name string) float64 {
	text, unit := strings.CutSuffix(r.Parameters[name], "%")
	per := 1.0
	if number, ppm := strings.CutSuffix(r.Parameters[name], "ppm"); ppm {
		text = number
		unit = true
		per = 10_000
	}
	share, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	if err != nil || !unit || !(share >= 0 && share < 100*per) {
		r.Fail(name, "a share below 100% such as 1% or 200ppm")
		return 0
	}
	return share / per
}

// ParameterValues returns a value for every parameter of protocol: the one in overrides, or else the
// default. It returns an error if overrides has an unknown name, or a value that is not among the
// parameter's Choices. Other values, such as numbers, are validated later by protocol.New.
func ParameterValues(protocol Protocol, overrides map[string]string) (map[string]string, error) {
	filled := map[string]string{}
	var names []string
	for _, parameter := range protocol.Parameters {
		filled[parameter.Name] = parameter.Default
		names = append(names, parameter.Name)
	}
	for _, name := range slices.Sorted(maps.Keys(overrides)) {
		at := slices.Index(names, name)
		if at < 0 {
			return nil, fmt.Errorf("%s has no parameter %q; %s", protocol.Name, name, hint.For(name, names))
		}
		value, allowed := overrides[name], protocol.Parameters[at].Choices
		if allowed != nil && !slices.Contains(allowed, value) {
			return nil, fmt.Errorf("parameter %s of %s cannot be %q; %s", name, protocol.Name, value, hint.For(value, allowed))
		}
		filled[name] = value
	}
	return filled, nil
}
