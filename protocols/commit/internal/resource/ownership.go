package resource

import (
	"fmt"
	"hash/fnv"
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Ownership says which node owns which keys.
type Ownership struct {
	Nodes []protocols.NodeID // in growing order
	// Bounds holds the first key of every node but the first, in growing
	// order; nil: keys are spread by their hash.
	Bounds []string
}

// RangesHash is the value of the parameter that spreads keys by their hash.
const RangesHash = "hash"

// RangesParameter describes the parameter that ReadOwnership reads.
func RangesParameter() protocols.Parameter {
	return protocols.Parameter{
		Name: "ranges", Default: RangesHash, Fixed: true,
		Help: `which node owns a key: "hash" spreads them; "h,p" gives the second node those from h, the third those from p`,
	}
}

// ReadOwnership reads the parameter.
func ReadOwnership(r *protocols.ParameterReader) Ownership {
	o, ranges := Ownership{Nodes: slices.Clone(r.Nodes)}, r.Parameters["ranges"]
	if ranges == RangesHash {
		return o
	}
	o.Bounds = []string{}
	if ranges != "" {
		o.Bounds = strings.Split(ranges, ",")
	}
	for i, bound := range o.Bounds {
		if bound == "" || i > 0 && bound <= o.Bounds[i-1] {
			r.Fail("ranges", fmt.Sprintf("%q, or first keys in increasing order, such as h,p", RangesHash))
		}
	}
	if nodes := len(o.Nodes); len(o.Bounds) != nodes-1 {
		r.Fail("ranges", fmt.Sprintf("%q, or %d first keys for %d nodes (one for each node but the first)", RangesHash, nodes-1, nodes))
	}
	return o
}

// Owner returns the node that owns a key.
func (o Ownership) Owner(key string) protocols.NodeID {
	if o.Bounds == nil {
		hash := fnv.New32a()
		hash.Write([]byte(key))
		return o.Nodes[hash.Sum32()%uint32(len(o.Nodes))]
	}
	at, found := slices.BinarySearch(o.Bounds, key)
	if found {
		at++ // a bound is the first key of the range after it
	}
	return o.Nodes[at]
}

// Part is what one participant is to execute of a client's command.
type Part struct {
	Node     protocols.NodeID
	Commands []kv.Command
	// Places are the indices of Commands among all commands.
	Places []int
}

// ReadsOnly reports whether the part changes nothing.
func (p *Part) ReadsOnly() bool { return readsOnly(p.Commands) }

// Split divides a client's command among the keys' owners, in increasing node order.
// Conditional is as in Request. It reports what is wrong with a command that cannot be
// executed.
func (o Ownership) Split(command protocols.Command) (parts []Part, conditional bool, err error) {
	var commands []kv.Command
	switch c := command.(type) {
	case kv.Command:
		commands = []kv.Command{c}
	case kv.Transaction:
		commands, conditional = c.Commands, true
	default:
		return nil, false, fmt.Errorf("command is a %T, not a kv.Command or kv.Transaction", command)
	}
	if len(commands) == 0 {
		return nil, false, fmt.Errorf("the transaction has no commands")
	}
	for place, c := range commands {
		owner := o.Owner(c.Key)
		at, found := slices.BinarySearchFunc(parts, owner, func(p Part, node protocols.NodeID) int { return int(p.Node) - int(node) })
		if !found {
			parts = slices.Insert(parts, at, Part{Node: owner})
		}
		parts[at].Commands = append(parts[at].Commands, c)
		parts[at].Places = append(parts[at].Places, place)
	}
	return parts, conditional, nil
}

// Nodes returns the participants, in increasing order.
func Nodes(parts []Part) []protocols.NodeID {
	nodes := make([]protocols.NodeID, len(parts))
	for i := range parts {
		nodes[i] = parts[i].Node
	}
	return nodes
}

// Voters returns those of them that may vote YES, in increasing order.
func Voters(parts []Part) []protocols.NodeID {
	var voters []protocols.NodeID
	for i := range parts {
		if !parts[i].ReadsOnly() {
			voters = append(voters, parts[i].Node)
		}
	}
	return voters
}

// Join combines the results of all parts, in the order of the parts, into the client's
// answer to an executed command.
func Join(parts []Part, conditional bool, results [][]kv.Result) protocols.Result {
	if !conditional {
		return results[0][0]
	}
	count := 0
	for i := range parts {
		count += len(parts[i].Places)
	}
	joined := make([]kv.Result, count)
	for i := range parts {
		for k, place := range parts[i].Places {
			joined[place] = results[i][k]
		}
	}
	return kv.TransactionResult{Results: joined}
}

// Impossible is the client's answer to a command that Split cannot divide.
func Impossible(command protocols.Command, err error) protocols.Result {
	if _, transaction := command.(kv.Transaction); transaction {
		return kv.TransactionResult{Aborted: true, Error: err.Error()}
	}
	return kv.Result{Error: err.Error()}
}
