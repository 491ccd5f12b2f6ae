package commit

import (
	"fmt"
	"hash/fnv"
	"slices"
	"strings"

	"quorumlab/protocols"
)

// Ranges maps each key to the node that owns it.
type Ranges struct {
	// Nodes lists all nodes in increasing order.
	Nodes []protocols.NodeID
	// Bounds splits the key space into one range per node: Bounds[i] is the lowest key that
	// Nodes[i+1] owns. If Bounds is nil, keys are assigned by their hash.
	Bounds []string
}

// RangesHash is the value of the parameter "ranges" that assigns keys to nodes by their hash.
const RangesHash = "hash"

// RangesParameter describes the protocol parameter "ranges", which says how keys are assigned to
// nodes.
func RangesParameter() protocols.Parameter {
	return protocols.Parameter{
		Name: "ranges", Default: RangesHash, Fixed: true,
		Help: `how keys are assigned to nodes: "hash", or the first keys of ranges ("h,p" gives keys from h to the second node, and from p to the third)`,
	}
}

// AssignRanges gives the keys that begin with a to the first node, those with b to the second, and so on. The
// last node gets the rest of the alphabet.
func AssignRanges(parameters map[string]string, nodes int) {
	var bounds []string
	for i := 1; i < nodes; i++ {
		bounds = append(bounds, string(rune('a'+i)))
	}
	parameters["ranges"] = strings.Join(bounds, ",")
}

// ReadRanges returns the assignment of keys to nodes that the parameter "ranges" specifies. It
// reports an invalid value through r.
func ReadRanges(r *protocols.ParameterReader) Ranges {
	o := Ranges{Nodes: slices.Clone(r.Nodes)}
	ranges := r.Parameters["ranges"]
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
func (o Ranges) Owner(key string) protocols.NodeID {
	if o.Bounds == nil {
		hash := fnv.New32a()
		hash.Write([]byte(key))
		return o.Nodes[hash.Sum32()%uint32(len(o.Nodes))]
	}
	at, found := slices.BinarySearch(o.Bounds, key)
	if found {
		at++ // A bound is the first key of the next range.
	}
	return o.Nodes[at]
}
