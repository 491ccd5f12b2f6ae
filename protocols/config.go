package protocols

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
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
	// Fixed is true if safety requires all nodes to use the same value for the lifetime of the cluster.
	// Other parameters may differ between nodes and between restarts.
	Fixed bool `json:"fixed,omitempty"`
	// TimingDependency lists the values of this parameter that make safety depend on how long other
	// nodes wait, as reads under a lease do. It maps each such value to the name of the parameter
	// that sets the wait. With such a value, all nodes must agree on both parameters and on the
	// length of a tick.
	TimingDependency map[string]string `json:"timing_dependency,omitempty"`
}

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
		if parameter.Fixed {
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
// nodes must be in increasing order too. It takes linear time, because every node of a large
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

// ReadParameters returns a reader that parses the configuration's parameters and keeps the first
// error. It has already checked the node IDs and the tick, and that each parameter with a fixed set
// of allowed values has one of them.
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

// Result returns the given node, or else the first error found while reading the protocol's
// configuration parameters. A protocol's constructor calls it in its return statement.
func (r *ParameterReader) Result(node Node) (Node, error) {
	if r.Err != nil {
		return nil, r.Err
	}
	return node, nil
}

// Require records a configuration error if ok is false. The error's text is built from the
// remaining arguments, as by fmt.Errorf.
func (r *ParameterReader) Require(ok bool, format string, about ...any) {
	if !ok && r.Err == nil {
		r.Err = fmt.Errorf(format, about...)
	}
}

// Fail records that the named parameter is invalid, unless an error is already recorded. The second
// argument completes the sentence "must be …". Any further arguments name other parameters that
// conflict with the value.
func (r *ParameterReader) Fail(name, must string, with ...string) {
	if r.Err == nil {
		r.Err = &ParameterError{Name: name, Value: r.Parameters[name], Must: must, With: with}
	}
}

// Number returns the named parameter as an integer. It records an error unless the value is between
// the given minimum and 1<<31 - 1.
func (r *ParameterReader) Number(name string, lowest uint64) uint64 {
	number, err := strconv.ParseUint(r.Parameters[name], 10, 31)
	if err != nil || number < lowest {
		r.Fail(name, fmt.Sprintf("a whole number from %d", lowest))
	}
	return number
}

// Between returns the named parameter as an integer. It records an error unless the value is within
// the given bounds, inclusive.
func (r *ParameterReader) Between(name string, least, most uint64) uint64 {
	number, err := strconv.ParseUint(r.Parameters[name], 10, 64)
	if err != nil || number < least || number > most {
		r.Fail(name, fmt.Sprintf("a number from %d to %d", least, most))
	}
	return number
}

// Ticks reads the named parameter as a number of ticks, the configured unit of timeouts, and
// returns it as a duration. It records an error if the number is below the given minimum.
func (r *ParameterReader) Ticks(name string, lowest uint64) time.Duration {
	return time.Duration(r.Number(name, lowest)) * r.Tick
}

// Percent returns the named parameter in percent. The value must be below 100% and have a unit, as
// in "1%", "0.02%" or "200ppm".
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
